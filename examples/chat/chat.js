// @ts-check
// The page. It reads the user's inbox and all rooms from the nodes with one poll, and writes through the backend.
import { BEGINNING, Client, LoggedOutError } from "replog";

/** @typedef {import("./backend.js").Invitation} Invitation */
/** @typedef {import("./backend.js").Message} Message */

const byId = (/** @type {string} */ id) => /** @type {HTMLElement} */ (document.getElementById(id));
const report = (/** @type {Error} */ error) => void (byId("error").textContent = error.message);
const element = (/** @type {string} */ tag, textContent = "") => Object.assign(document.createElement(tag), { textContent });

/** @type {Map<string, {heading: string, button: HTMLElement, lines: HTMLElement}>} */
const rooms = new Map();
let current = "";
/** @type {Promise<unknown>} */
let submitted = Promise.resolve();

/**
 * @param {string} path
 * @param {object} fields
 */
async function backend(path, fields = {}) {
  const response = await fetch(path, { method: "POST", body: new URLSearchParams({ ...fields, session: sessionStorage.session }) });
  if (response.status === 400 && path === "/token") throw new LoggedOutError(await response.text());
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

async function follow() {
  const { name, inbox, masters } = await backend("/token");
  const client = new Client({
    urls: masters,
    token: async () => (await backend("/token")).token, // called again when the token has expired, or lacks a new room
    onWarning: (text) => (byId("status").textContent = `${name}, ${text}`),
  });
  byId("login").hidden = true;
  byId("chat").hidden = false;
  /** @type {Record<string, string>} */
  let offsets = { [inbox]: BEGINNING };
  // All tabs share six connections to a node, so a hidden tab pauses.
  const visibilityChange = () => new Promise((resume) => document.addEventListener("visibilitychange", resume, { once: true }));
  while (Object.keys(offsets).length > 0) {
    while (document.hidden) await visibilityChange();
    const hidden = new AbortController();
    visibilityChange().then(() => hidden.abort());
    const follower = client.follow(offsets, { signal: hidden.signal, onError: report });
    for await (const { stream, values } of follower) {
      byId("status").textContent = `${name}, connected to ${client.url}`;
      if (stream !== inbox) show(stream, /** @type {Message[]} */ (values));
      else {
        for (const invitation of /** @type {Invitation[]} */ (values)) {
          follower.add(invitation.room);
          addRoom(invitation);
        }
      }
    }
    offsets = follower.offsets;
  }
}

/** @param {Invitation} invitation */
function addRoom({ room, title, members }) {
  const button = element("button", title);
  button.dataset.room = room;
  button.onclick = () => choose(room);
  byId("rooms").append(button);
  rooms.set(room, { heading: `${title} · ${members.join(", ")}`, button, lines: element("div") });
  choose(current || room);
}

/** @param {string} chosen */
function choose(chosen) {
  current = chosen;
  for (const [room, { heading, button, lines }] of rooms) {
    button.ariaCurrent = String(room === chosen);
    if (room !== chosen) continue;
    button.classList.remove("unread");
    byId("heading").textContent = heading;
    if (!lines.isConnected) byId("lines").replaceChildren(lines);
    byId("lines").scrollTop = byId("lines").scrollHeight;
  }
}

/**
 * @param {string} room
 * @param {Message[]} messages
 */
function show(room, messages) {
  for (const { author, text } of messages) rooms.get(room)?.lines.appendChild(element("p")).append(element("bdi", author), text);
  if (room === current) choose(room);
  else rooms.get(room)?.button.classList.add("unread");
}

/**
 * Sends one form after the other, so that messages keep their order during a takeover.
 * @param {string} id
 * @param {(fields: object) => Promise<unknown>} send
 */
function onSubmit(id, send) {
  const form = /** @type {HTMLFormElement} */ (byId(id));
  form.onsubmit = (event) => {
    event.preventDefault();
    const fields = { ...Object.fromEntries(new FormData(form)), room: current };
    form.reset();
    byId("error").textContent = "";
    submitted = submitted.then(() => send(fields)).catch(report);
  };
}

onSubmit("say", (fields) => backend("/messages", fields));
onSubmit("open", async (fields) => choose((await backend("/rooms", fields)).room));
onSubmit("login", async (fields) => {
  sessionStorage.session = (await backend("/login", fields)).session;
  location.reload();
});
if (sessionStorage.session) {
  follow().catch((error) => {
    byId("status").textContent = "Not connected";
    report(error);
  });
}
