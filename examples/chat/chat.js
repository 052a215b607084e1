// @ts-check
// The page. It reads the user's inbox and all rooms from the nodes with one poll, and writes through the backend.
import { BEGINNING, Client, LoggedOutError } from "replog";
import { Outbox } from "./outbox.js";

/** @typedef {import("./backend.js").Invitation} Invitation */
/** @typedef {import("./backend.js").Message} Message */

const byId = (/** @type {string} */ id) => /** @type {HTMLElement} */ (document.getElementById(id));
const report = (/** @type {Error} */ error) => void (byId("error").textContent = error.message);
const element = (/** @type {string} */ tag, textContent = "") => Object.assign(document.createElement(tag), { textContent });
const scrollToEnd = () => byId("lines").scrollTo(0, byId("lines").scrollHeight);

/** @type {Map<string, {title: string, heading: string, button: HTMLElement, lines: HTMLElement}>} */
const rooms = new Map();
const outbox = new Outbox((draft) => backend("/messages", draft), showProgress);
/** @type {string} */
let current = sessionStorage.room ?? "";
let [connection, isConnected] = ["connecting", false];

/**
 * @param {string} path
 * @param {object} fields
 */
async function backend(path, fields = {}) {
  const response = await fetch(path, { method: "POST", body: new URLSearchParams({ ...fields, session: sessionStorage.session }) });
  if (response.status === 400 && path === "/token") throw new LoggedOutError(await response.text());
  if (!response.ok) throw Object.assign(new Error(await response.text()), { isRefusal: response.status === 400 });
  return response.json();
}

/**
 * Asks the backend where to read, until it answers or the session has ended.
 * @returns {Promise<{inbox: string, masters: string[]}>}
 */
async function locate() {
  for (;;) {
    try {
      return await backend("/token");
    } catch (error) {
      if (error instanceof LoggedOutError) throw error;
      showConnection(`connecting: ${/** @type {Error} */ (error).message}`);
      await new Promise((wake) => setTimeout(wake, 1000));
    }
  }
}

/**
 * Sends a poll, and shows whether its node serves. After a failure, the poll waits for no news, so an idle page recovers at once.
 * @param {string} address
 * @param {RequestInit} options
 */
async function poll(address, options) {
  const url = new URL(address);
  if (!isConnected) url.searchParams.set("wait", "0");
  const response = await fetch(url, options).catch((error) => {
    if (error.name !== "AbortError") showConnection("connecting");
    throw error;
  });
  if (response.ok) showConnection(`connected to ${url.origin}`, true);
  else if (response.status !== 401) showConnection("connecting");
  return response;
}

async function follow() {
  showLogin(false);
  outbox.resume();
  const { inbox, masters } = await locate();
  const client = new Client({
    urls: masters,
    token: async () => (await backend("/token")).token, // called again when the token has expired, or lacks a new room
    fetch: poll,
    onWarning: () => {}, // poll shows each outage
  });
  const onError = (/** @type {import("replog").ReplogError} */ error) => (error.stream ? report(error) : showConnection(`connecting: ${error.message}`));
  /** @type {Record<string, string>} */
  let offsets = { [inbox]: BEGINNING };
  // All tabs share six connections to a node, so a hidden tab pauses.
  const visibilityChange = () => new Promise((resume) => document.addEventListener("visibilitychange", resume, { once: true }));
  while (Object.keys(offsets).length > 0) {
    while (document.hidden) await visibilityChange();
    const hidden = new AbortController();
    visibilityChange().then(() => hidden.abort());
    const follower = client.follow(offsets, { signal: hidden.signal, onError });
    for await (const { stream, values } of follower) {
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
  rooms.set(room, { title, heading: `${title} · ${members.join(", ")}`, button, lines: element("div") });
  choose(current || room);
}

/** @param {string} chosen */
function choose(chosen) {
  sessionStorage.room = current = chosen;
  showProgress();
  for (const [room, { heading, button, lines }] of rooms) {
    button.ariaCurrent = String(room === chosen);
    if (room !== chosen) continue;
    byId("heading").textContent = heading;
    if (lines.isConnected) continue;
    byId("lines").replaceChildren(lines);
    scrollToEnd();
  }
  showUnread();
}

/** The tab stores how many messages of each room it has shown, because a reload reads all of them again. */
function showUnread() {
  for (const [room, { button, lines }] of rooms) {
    const hasNews = lines.childElementCount > Number(sessionStorage[room] ?? 0);
    if (hasNews && room === current) sessionStorage[room] = lines.childElementCount;
    button.classList.toggle("unread", hasNews && room !== current);
  }
}

/**
 * @param {string} room
 * @param {Message[]} messages
 */
function show(room, messages) {
  for (const { id, author, text } of messages) {
    rooms.get(room)?.lines.appendChild(element("p")).append(element("bdi", author), text);
    outbox.remove(id);
  }
  showUnread();
}

/** @param {boolean} isShown */
function showLogin(isShown) {
  byId("login").hidden = !isShown;
  byId("chat").hidden = isShown;
}

/** @param {string} text */
function showConnection(text, isServed = false) {
  [connection, isConnected] = [text, isServed];
  showStatus();
}

function showStatus() {
  const count = outbox.entries.length;
  byId("status").textContent = `${sessionStorage.user}, ${count === 0 ? connection : count === 1 ? "1 message is waiting" : `${count} messages are waiting`}`;
}

/** Shows the messages that wait, each with its failure. */
function showProgress() {
  showStatus();
  const items = outbox.entries.map((entry) => {
    const { draft, failure } = entry;
    const place = draft.room === current ? "" : ` in ${rooms.get(draft.room)?.title ?? "another room"}`;
    const item = element("li");
    item.append(element("bdi", draft.text), element("small", failure === undefined ? `waiting${place}` : `not confirmed${place}: ${failure}`));
    if (failure === undefined) return item;
    item.className = "failed";
    item.appendChild(element("button", "Try again")).onclick = () => outbox.retry(entry);
    item.appendChild(element("button", "Discard")).onclick = () => outbox.remove(draft.id);
    return item;
  });
  byId("waiting").replaceChildren(...items);
}

/**
 * @param {string} id
 * @param {(fields: Record<string, FormDataEntryValue>) => Promise<unknown>} send
 */
function onSubmit(id, send) {
  const form = /** @type {HTMLFormElement} */ (byId(id));
  form.onsubmit = (event) => {
    event.preventDefault();
    const fields = Object.fromEntries(new FormData(form));
    form.reset();
    byId("error").textContent = "";
    send(fields).catch((error) => {
      for (const input of form.querySelectorAll("input")) input.value ||= String(fields[input.name]);
      report(error);
    });
  };
}

onSubmit("say", async ({ text }) => {
  outbox.add(current, String(text));
  scrollToEnd();
});
onSubmit("open", async (fields) => choose((await backend("/rooms", fields)).room));
onSubmit("login", async (fields) => {
  const { session, name } = await backend("/login", fields);
  if (name !== sessionStorage.user) sessionStorage.clear(); // the room and the messages of another user
  Object.assign(sessionStorage, { session, user: name });
  location.reload();
});
if (sessionStorage.session) {
  follow().catch((error) => {
    showConnection("not connected");
    showLogin(error instanceof LoggedOutError);
    report(error);
  });
}
