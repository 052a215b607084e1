// Appends to replog exactly once and follows its log, also over a failover. Node.js 26 or later, or a browser.
//
//   export REPLOG_URL=http://localhost:8080,http://localhost:8081   # the master and its standbys
//   node replog.mjs append MESSAGE...
//   node replog.mjs follow [CURSOR]

/** @typedef {{sequence: number, timestamp: number, message: string, cursor: string}} LogRecord */

/** The request was rejected, nothing of it is stored, and a repetition would not help. */
export class Refused extends Error {}

export class Replog {
  /**
   * @param {string[]} urls
   * @param {string} [token]
   * @param {number} [patienceMs] after this time of failures, a call throws
   */
  constructor(urls, token, patienceMs = 120_000) {
    this.urls = urls.map((url) => url.trim().replace(/\/$/, ''));
    this.patienceMs = patienceMs;
    this.headers = { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) };
  }

  /**
   * Appends a message. After an error other than Refused, the log may have it.
   * @param {string} message
   * @param {string} key
   * @returns {Promise<number>} the sequence of the committed message
   */
  async append(message, key) {
    const body = { message, key, w: 'majority', j: true, timeoutMs: 10_000 };
    const isLate = this.#startPatience();
    let entry = JSON.parse(await this.#send('/messages', 'application/json', JSON.stringify(body)));
    let { sequence } = entry;
    while (!entry.satisfied && !isLate()) {
      this.#nextNode();
      // a master that has forgotten the key refuses this repetition
      const guarded = JSON.stringify({ ...body, expectedSequence: sequence });
      const again = await this.#send('/messages', 'application/json', guarded, isLate).then(JSON.parse, () => ({}));
      if (again.nextSequence < sequence) sequence = again.nextSequence; // the log ends before the message
      else if (again.sequence !== sequence) break; // the read below decides
      entry = again;
    }
    if (entry.satisfied) return sequence;
    const path = `/messages?show=entries&concern=majority&from=${sequence}&atLeast=${sequence}&limit=1&wait=10000`;
    try {
      const committed = JSON.parse(await this.#send(path, 'application/x-ndjson', undefined, isLate));
      if (committed.epoch === entry.epoch) return sequence;
      if (committed.key === key) throw new Error('an entry with its key has replaced it');
      return await this.append(message, key); // a new master has removed the message
    } catch (failure) {
      throw new Error(`the message had got the sequence ${sequence}, and may be stored: ${failure}`, { cause: failure });
    }
  }

  /**
   * Yields each committed message after the cursor, once and in order, and waits for new ones.
   * @param {string} [cursor]
   * @returns {AsyncGenerator<LogRecord>}
   */
  async *follow(cursor) {
    for (;;) {
      const after = cursor ? `&after=${cursor}` : '';
      const lines = await this.#send(`/messages?concern=majority&limit=100&wait=10000${after}`, 'application/x-ndjson');
      if (!lines) {
        // the cursor of an empty list stays ahead of retention
        const page = JSON.parse(await this.#send(`/messages?concern=majority&limit=1${after}`, 'application/json'));
        if (page.messages.length === 0) cursor = page.cursor ?? cursor;
        this.#nextNode(); // this one may be cut off from the others
      }
      const whole = lines.slice(0, lines.lastIndexOf('\n') + 1); // Node.js may not notice that a response was cut
      for (const line of whole.split('\n').filter(Boolean)) {
        const record = JSON.parse(line);
        cursor = record.cursor;
        yield record;
      }
    }
  }

  /**
   * @param {string} path
   * @param {string} accept
   * @param {string} [body]
   * @param {() => boolean} [isLate]
   * @returns {Promise<string>}
   */
  async #send(path, accept, body, isLate = this.#startPatience()) {
    for (let isInDoubt = false; ; isInDoubt = Boolean(body)) {
      const url = this.urls[0];
      try {
        const response = await fetch(url + path, {
          method: body ? 'POST' : 'GET',
          headers: { ...this.headers, Accept: accept },
          body,
          signal: AbortSignal.timeout(15_000),
        });
        const { status } = response;
        const text = await response.text();
        if ([200, 201, 202].includes(status)) return text;
        if ([412, 504].includes(status) && /"(sequence|nextSequence)":/.test(text)) return text;
        const mayPass = status >= 500 || [408, 421, 429, 499].includes(status);
        throw mayPass ? new Error(`${status} ${text}`) : new Refused(`${status} ${text}`);
      } catch (failure) {
        if (failure instanceof Refused && isInDoubt) throw new Error(`an earlier attempt may be stored: ${failure.message}`, { cause: failure });
        if (failure instanceof Refused) throw failure;
        if (url === this.urls[0]) this.#nextNode(); // unless a parallel call has moved on
        await new Promise((resume) => setTimeout(resume, 500));
        if (isLate()) throw failure;
      }
    }
  }

  /** @returns {() => boolean} whether the patience is over. The monotonic clock stands still while the machine sleeps */
  #startPatience() {
    const [monotonic, wall] = [performance.now(), Date.now()];
    return () => Math.max(performance.now() - monotonic, Date.now() - wall) > this.patienceMs;
  }

  #nextNode() {
    this.urls = [...this.urls.slice(1), this.urls[0]];
  }
}

if (/[\\/]replog\.mjs$/.test(globalThis.process?.argv?.[1] ?? '')) {
  const log = new Replog((process.env.REPLOG_URL ?? 'http://localhost:8080').split(','), process.env.REPLOG_TOKEN);
  const [command, ...words] = process.argv.slice(2);
  if (command === 'append') {
    const { randomUUID } = await import('node:crypto');
    for (const text of words) console.log(await log.append(text, randomUUID()));
  } else if (command === 'follow') {
    for await (const { cursor, message } of log.follow(words[0])) console.log(cursor, message);
  } else {
    console.error('usage: node replog.mjs append MESSAGE... | follow [CURSOR]');
    process.exitCode = 2;
  }
}
