export const CLUSTER_HEADER = "Replog-Cluster";

/**
 * Keeps a client with the cluster that has answered it, although one of its URLs may lead to another one.
 * The URL that has named the cluster last gets no name, so a new cluster may take its place there.
 */
export class Membership {
  #last: { name: string; url: string } | undefined;

  /** Returns the name that the node at this URL must have, or else refuse the request. */
  nameFor(url: string): string | undefined {
    return this.#last?.url === url ? undefined : this.#last?.name;
  }

  note(url: string, name: string | null): void {
    if (name && (this.nameFor(url) ?? name) === name) this.#last = { name, url };
  }
}
