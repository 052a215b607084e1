// @ts-check
// The page. It reads the user's inbox and all rooms from the nodes with one poll, and writes through the backend.
import { Cluster } from "./replog.js";

/** @typedef {import("./replog.js").Invitation} Invitation */
/** @typedef {import("./replog.js").Message} Message */

const byId = (/** @type {string} */ id) => /** @type {HTMLElement} */ (document.getElementById(id));
const report = (/** @type {Error} */ error) => (byId("error").textContent = error.message);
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
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

/** The page holds all offsets, so it continues on any node without a gap or a repetition. */
async function follow() {
  const { name, inbox, masters, token } = await backend("/token");
  const cluster = new Cluster(masters, token, () => (byId("status").textContent = `${name}, reconnecting…`));
  /** @type {Record<string, string>} */
  const streams = { [inbox]: "-1" };
  byId("login").hidden = true;
  byId("chat").hidden = false;
  for (let refusals = 0; ; ) {
    // All tabs share six connections to a node, so a hidden tab pauses.
    while (document.hidden) await new Promise((resume) => document.addEventListener("visibilitychange", resume, { once: true }));
    const request = { method: "POST", body: JSON.stringify({ streams }) };
    const { status, text } = await cluster.call("/poll?wait=10000", request, 401); // 401: the token has expired
    refusals = status === 401 ? refusals + 1 : 0;
    if (refusals > 5) throw new Error(JSON.parse(text).detail);
    byId("status").textContent = `${name}, connected to ${cluster.masters[0]}`;
    /** @type {import("./replog.js").Page[]} */
    const pages = JSON.parse(text).pages ?? [];
    for (const page of pages) {
      streams[page.name] = page.next;
      if (page.status !== 200 || page.closed) delete streams[page.name];
      if (page.status !== 200) report(new Error(page.detail));
      else if (page.name !== inbox) show(page.name, /** @type {Message[]} */ (page.messages));
      else {
        for (const invitation of /** @type {Invitation[]} */ (page.messages)) {
          streams[invitation.room] = "-1";
          addRoom(invitation);
        }
      }
    }
    if (status === 401 || pages.some((page) => page.name === inbox)) cluster.token = (await backend("/token")).token;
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
