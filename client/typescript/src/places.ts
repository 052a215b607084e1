/** Counts the jobs of a worker. A job frees its place when its handler has ended, unless as many finishes as places are unanswered. */
export class Places {
  readonly #concurrency: number;
  #handlers = 0;
  #finishes = 0;
  #wake = () => {};

  constructor(concurrency: number) {
    this.#concurrency = concurrency;
  }

  get free(): number {
    return this.#finishes < this.#concurrency ? this.#concurrency - this.#handlers : 0;
  }

  get isIdle(): boolean {
    return this.#handlers + this.#finishes === 0;
  }

  /** Resolves when a handler or a finish ends. Only one caller may wait. */
  change(): Promise<void> {
    return new Promise((wake) => (this.#wake = wake));
  }

  /** Runs a job in a free place. `handle` returns the job's finish, and `onFailure` gets what either throws. */
  async run(handle: () => Promise<() => Promise<void>>, onFailure: (cause: unknown) => void): Promise<void> {
    let isHandled = false;
    this.#handlers++;
    try {
      const finish = await handle();
      isHandled = true;
      this.#handlers--;
      this.#finishes++;
      this.#wake();
      await finish();
    } catch (cause) {
      onFailure(cause);
    }
    if (isHandled) this.#finishes--;
    else this.#handlers--;
    this.#wake();
  }
}
