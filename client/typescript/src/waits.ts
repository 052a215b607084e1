// The waits of the client. A signal ends each of them.

const listeners = new WeakMap<AbortSignal, Set<() => void>>();

/**
 * Calls the listener when the signal aborts, or at once if it has. Returns a function that removes the listener.
 * The signal itself gets only one listener, because Node warns if many calls share a signal.
 */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): () => void {
  if (signal?.aborted) listener();
  if (!signal || signal.aborted) return () => {};
  const all = listeners.get(signal) ?? new Set();
  listeners.set(signal, all.add(listener));
  signal.addEventListener("abort", notify);
  return () => {
    if (all.delete(listener) && all.size === 0) signal.removeEventListener("abort", notify);
  };
}

function notify(this: AbortSignal): void {
  for (const listener of listeners.get(this) ?? []) listener();
}

/** Waits for the promise, but throws the signal's reason when the signal aborts. */
export async function until<T>(promise: Promise<T>, signal?: AbortSignal): Promise<T> {
  let forget = () => {};
  try {
    await Promise.race([promise, new Promise<void>((end) => (forget = onAbort(signal, end)))]);
  } finally {
    forget();
  }
  signal?.throwIfAborted();
  return promise;
}

/** Returns a generator whose signal aborts at a call of `return`. A plain generator would first wait for its next item. */
export function interruptible<T>(generate: (left: AbortSignal) => AsyncGenerator<T, void>): AsyncGenerator<T, void> {
  const left = new AbortController();
  const items = generate(left.signal);
  const finish = items.return.bind(items);
  items.return = (value) => {
    left.abort();
    return finish(value);
  };
  return items;
}

/**
 * Returns a function that tells the time since this call. Only the wall clock counts the sleep of the machine, but Next.js
 * refuses to build a page that reads that clock before its first request.
 */
export function stopwatch(countsSleep = true): () => number {
  const wallClock = () => (countsSleep ? Date.now() : 0);
  const [monotonic, wall] = [performance.now(), wallClock()];
  return () => Math.max(performance.now() - monotonic, wallClock() - wall);
}

/** Lets the promises that are ready run for this many steps. Unlike a timer, this adds no delay, and works in a test with fake timers. */
export async function microtasks(count: number): Promise<void> {
  for (let step = 0; step < count; step++) await Promise.resolve();
}

/** Takes a negative time as 0, because Node warns of a negative timeout. */
export async function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  try {
    await until(new Promise((wake) => (timer = setTimeout(wake, Math.max(0, ms)))), signal);
  } finally {
    clearTimeout(timer);
  }
}
