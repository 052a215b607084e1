// Reports the values that a program loses through process.exit(), and makes its exit code a failing one.

type Listener = (code: number) => void;

interface Host {
  on?: (event: "exit", listener: Listener) => void;
  off?: (event: "exit", listener: Listener) => void;
  listeners(event: "exit"): Listener[];
  exit(code: number): void;
  exitCode?: number;
}

const host = (globalThis as { process?: Host }).process;
/** For each producer with unconfirmed values, the function that reports their loss. */
const reports = new Set<() => void>();

/** Adds or removes the function that reports a producer's loss at the exit. */
export function watchExit(report: () => void, isWatched: boolean): void {
  if (isWatched && reports.add(report).size === 1) host?.on?.("exit", onExit);
  if (!isWatched && reports.delete(report) && reports.size === 0) host?.off?.("exit", onExit);
}

function onExit(code: number): void {
  const listeners = host?.listeners("exit") ?? [];
  reports.forEach((report) => report());
  if (!host || code || host.exitCode) return;
  host.exitCode = 1;
  if (!("Bun" in globalThis)) return;
  // Bun ignores a code that a listener sets. A second exit sets it, but would skip the later listeners.
  for (const listener of listeners.slice(listeners.indexOf(onExit) + 1)) listener(1);
  host.exit(1);
}
