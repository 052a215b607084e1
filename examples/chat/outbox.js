// @ts-check
// The user's messages that no room shows yet. They survive a reload, and leave one after the other, so that they keep their order.

/** @typedef {{id: string, room: string, text: string}} Draft */
/** @typedef {{draft: Draft, isStored?: boolean, isRefused?: boolean, failure?: string}} Entry */

export class Outbox {
  /** @type {Entry[]} */
  entries = JSON.parse(sessionStorage.outbox ?? "[]").map((/** @type {Draft} */ draft) => ({ draft }));
  #isSending = false;

  /**
   * @param {(draft: Draft) => Promise<unknown>} store must recognize a repeated id. Its error has `isRefusal` if the backend has refused the message
   * @param {() => void} onChange
   */
  constructor(store, onChange) {
    this.store = store;
    this.onChange = onChange;
  }

  /**
   * @param {string} room
   * @param {string} text
   */
  add(room, text) {
    this.entries.push({ draft: { id: crypto.randomUUID(), room, text } });
    this.resume();
  }

  /** @param {string} id of a message that has appeared in its room, or that the user discards */
  remove(id) {
    if (!this.entries.some(({ draft }) => draft.id === id)) return;
    this.entries = this.entries.filter(({ draft }) => draft.id !== id);
    this.resume();
  }

  /** @param {Entry} entry */
  retry(entry) {
    entry.failure = entry.isRefused = undefined;
    this.resume();
  }

  /** Sends the next message. One that has failed holds up the later ones until the user repeats or discards it, unless the backend has refused it. */
  async resume() {
    sessionStorage.outbox = JSON.stringify(this.entries.map(({ draft }) => draft));
    this.onChange();
    const next = this.entries.find(({ isStored, isRefused }) => !isStored && !isRefused);
    if (this.#isSending || !next || next.failure !== undefined) return;
    this.#isSending = true;
    try {
      await this.store(next.draft);
      next.isStored = true;
    } catch (error) {
      const { message, isRefusal } = /** @type {Error & {isRefusal?: boolean}} */ (error);
      [next.failure, next.isRefused] = [message, isRefusal];
    }
    this.#isSending = false;
    this.resume();
  }
}
