// @ts-check
// The backend knows the users and their rooms, signs read tokens, and writes. It serves no reads.
import { randomUUID, scryptSync, timingSafeEqual } from "node:crypto";
import { signToken } from "replog/sign";

/** @typedef {{name: string, salt: string, hash: Buffer, inbox: string, rooms: Set<string>}} User */
/** @typedef {{id: string, author: string, text: string}} Message */
/** @typedef {{room: string, title: string, members: string[]}} Invitation */

const MAX_ROOMS = 90; // a token holds about 100 names
const TOKEN_SECONDS = Number(process.env.TOKEN_SECONDS ?? 300);

/** A request that the backend refuses. The user sees the message. */
export class Refusal extends Error {}

export class Backend {
  /** @type {Map<string, User>} by name; stands for your database */
  users = new Map();
  /** @type {Map<string, User>} */
  sessions = new Map();

  /**
   * @param {import("replog").Client} client
   * @param {string[]} masters the URLs at which the page reads
   * @param {string} secret the line of the nodes' replog.auth.jwt-secret-file
   */
  constructor(client, masters, secret) {
    this.client = client;
    this.masters = masters;
    this.secret = secret;
  }

  /**
   * @param {string} path
   * @param {URLSearchParams} form
   * @returns {Promise<object>}
   */
  async serve(path, form) {
    const field = (/** @type {string} */ name, /** @type {number} */ most) => {
      const value = form.get(name) ?? "";
      if (!value.trim() || value.length > most) throw new Refusal(`The ${name} must have 1 to ${most} characters`);
      return value;
    };
    if (path === "/login") return this.logIn(field("name", 20).trim().toLowerCase(), field("password", 200));
    const user = this.sessions.get(form.get("session") ?? "");
    if (!user) throw new Refusal("Please sign in");
    if (path === "/token") return { inbox: user.inbox, masters: this.masters, token: await this.sign(user) };
    if (path === "/rooms") return this.openRoom(field("title", 40), [user.name, ...(form.get("guests")?.toLowerCase().match(/[^\s,]+/g) ?? [])]);
    if (path === "/messages") return this.say(user, field("room", 100), field("text", 2000), field("id", 36));
    throw new Refusal("Unknown request");
  }

  /**
   * The first login with a name registers it.
   * @param {string} name
   * @param {string} password
   */
  async logIn(name, password) {
    if (!/^[\p{L}\p{M}\p{N}_-]+$/u.test(name)) throw new Refusal("A name has only letters, digits, _ and -");
    let user = this.users.get(name);
    if (!user) {
      const salt = randomUUID();
      user = { name, salt, hash: scryptSync(password, salt, 32), inbox: `inboxes/${randomUUID()}`, rooms: new Set() };
      this.users.set(name, user);
      await this.openRoom("Notes", [name]);
    } else if (!timingSafeEqual(user.hash, scryptSync(password, user.salt, 32))) {
      throw new Refusal("This name has another password");
    }
    const session = randomUUID();
    this.sessions.set(session, user);
    return { session, name };
  }

  /** @param {User} user */
  sign({ inbox, rooms }) {
    return signToken(this.secret, [inbox, ...rooms], { ttlMs: 1000 * TOKEN_SECONDS });
  }

  /**
   * Creates a room, and announces it in the inbox of each member.
   * @param {string} title
   * @param {string[]} names
   */
  async openRoom(title, names) {
    const members = [...new Set(names)];
    const users = members.map((name) => {
      const user = this.users.get(name);
      if (!user) throw new Refusal(`Nobody has signed in as ${name}`);
      if (user.rooms.size >= MAX_ROOMS) throw new Refusal(`${name} has ${MAX_ROOMS} rooms already`);
      return user;
    });
    const room = `rooms/${randomUUID()}`;
    for (const user of users) user.rooms.add(room);
    await this.client.create(room);
    for (const user of users) await this.client.append(user.inbox, { room, title, members }, { create: true });
    return { room };
  }

  /**
   * The page draws a message's id, and repeats the message after a reload. With the id as its key, the room stores it once.
   * @param {User} user
   * @param {string} room
   * @param {string} text
   * @param {string} id
   */
  async say(user, room, text, id) {
    if (!user.rooms.has(room)) throw new Refusal("You are not a member of this room");
    if (!/^[0-9a-f-]{36}$/.test(id)) throw new Refusal("The id must be a UUID"); // and so is no key of a bot
    await this.client.append(room, { id, author: user.name, text }, { key: id });
    return { id };
  }
}
