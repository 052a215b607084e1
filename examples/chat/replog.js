// @ts-check
// Requests to the cluster, for the page, the backend and the bots.

/** @typedef {{id: string, author: string, text: string}} Message */
/** @typedef {{room: string, title: string, members: string[]}} Invitation */
/**
 * A page of a poll or a claim. Unless its status is 200, it has a detail instead of messages.
 * @typedef {{name: string, status: number, from: string, next: string, closed: boolean, messages: unknown[], detail: string}} Page
 */

export class Cluster {
  /**
   * @param {string[]} masters behind a load balancer or a Kubernetes Service, one URL will do
   * @param {string} token
   * @param {(error: unknown) => void} onRetry
   */
  constructor(masters, token, onRetry) {
    this.masters = masters;
    this.token = token;
    this.onRetry = onRetry;
  }

  /**
   * Sends a request that is safe to repeat, until a master answers it.
   * @param {string} path
   * @param {RequestInit} options
   * @param {number[]} expected the error statuses that the caller handles
   * @returns {Promise<{status: number, text: string}>}
   */
  async call(path, options, ...expected) {
    const headers = { "Content-Type": "application/json", Authorization: `Bearer ${this.token}`, ...options.headers };
    for (;;) {
      const [master, ...others] = this.masters;
      let status, text;
      try {
        const response = await fetch(`${master}/v1${path}`, { ...options, headers, signal: AbortSignal.timeout(30_000) });
        [status, text] = [response.status, await response.text()];
        if ([421, 429, 500, 502, 503, 504].includes(status)) throw new Error(text);
      } catch (error) {
        this.masters = [...others, master];
        this.onRetry(error);
        await new Promise((resume) => setTimeout(resume, 300));
        continue;
      }
      if (status < 300 || expected.includes(status)) return { status, text };
      throw new Error(text);
    }
  }

  /**
   * Appends a value. A stream remembers its latest 1000 producer ids, and stores a repetition only once.
   * @param {string} stream
   * @param {string} id
   * @param {Message | Invitation} value
   */
  async append(stream, id, value) {
    const headers = { "Producer-Id": id, "Producer-Epoch": "0", "Producer-Seq": "0" };
    await this.call(`/stream/${stream}`, { method: "POST", headers, body: JSON.stringify(value) });
  }
}
