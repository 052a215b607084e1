/// <reference lib="esnext.disposable" preserve="true" />
// Starts a real node for a test. This entry is only for Node.
import { urlsOfTestNodes } from "./options.js";

/** A master without secondaries on a free loopback port. It has its own temporary directory, and asks for no token. */
export interface TestNode extends AsyncDisposable {
  readonly url: string;
  /** Stops the node, and waits until it has deleted its data. The end of this process stops the node too, also after `kill -9`. */
  stop(this: void): Promise<void>;
}

/** What this module uses of a child process and of its pipes. A handle without `ref` does not keep this process alive. */
interface Handle {
  ref(): void;
  unref(): void;
}

interface Pipe extends Handle {
  setEncoding(encoding: "utf8"): Pipe;
  on(event: "data", listener: (text: string) => void): void;
  destroy(): void;
}

interface Child extends Handle {
  stdin: Pipe;
  stdout: Pipe;
  stderr: Pipe;
  on(event: "error", listener: (error: Error) => void): void;
  on(event: "close", listener: (code: number | null, signal: string | null) => void): void;
}

declare const process: {
  env: Record<string, string | undefined>;
  stderr: { write(text: string): void };
  getBuiltinModule(name: "node:child_process"): { spawn(file: string, args: string[], options: object): Child };
};

const HOW_TO_INSTALL = "Install replog 0.14.0 or newer as its README says, and put `replog` on the PATH, or set REPLOG_COMMAND to the path of that command or of replog.jar";

/**
 * Starts a node, and waits until it takes appends. The node does not keep this process alive. Its warnings go to the standard error.
 *
 * Runs the executable or the jar in REPLOG_COMMAND, or else `replog` from the PATH.
 */
export async function startNode(): Promise<TestNode> {
  const command = process.env.REPLOG_COMMAND || "replog";
  const [file, args] = command.endsWith(".jar") ? ["java", ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-jar", command]] : [command, []];
  // The node stops when its standard input ends. In a session of its own, it outlives a kill of the test's group, and can delete its data.
  const child = process.getBuiltinModule("node:child_process").spawn(file, [...args, "test-node"], { env: process.env, detached: true, windowsHide: true });
  const end = new Promise<void>((resolve) => child.on("close", () => resolve()));
  const url = await urlOf(child, command);
  const handles = [child, child.stdin, child.stdout, child.stderr];
  for (const handle of handles) handle.unref();
  const restoreProxy = bypassProxy(new URL(url).host);
  urlsOfTestNodes.add(url);
  const stop = () => {
    urlsOfTestNodes.delete(url);
    for (const handle of handles) handle.ref();
    child.stdin.destroy();
    restoreProxy();
    return end;
  };
  return { url, stop, [Symbol.asyncDispose]: stop };
}

/** Waits for the line with the URL. The JVM may print its own warnings before that line. */
function urlOf(child: Child, command: string): Promise<string> {
  return new Promise((resolve, reject) => {
    let [output, log, isReady] = ["", "", false];
    const fail = (why: string, cause?: Error) => reject(new Error(`\`${command} test-node\` has started no node: ${why}. ${HOW_TO_INSTALL}.\n${output}${log}`.trim(), cause && { cause }));
    child.on("error", (error) => fail(error.message, error));
    child.on("close", (code, signal) => fail(`it has ended with ${signal ?? `exit code ${code}`}`));
    child.stderr.setEncoding("utf8").on("data", (text) => (isReady ? process.stderr.write(text) : (log += text)));
    child.stdout.setEncoding("utf8").on("data", (text) => {
      const url = isReady ? undefined : /^(http:\/\/\S+)\r?\n/m.exec((output += text))?.[1];
      if (!url) return;
      isReady = true;
      resolve(url);
    });
  });
}

/** Adds a host to NO_PROXY, because Node with NODE_USE_ENV_PROXY also sends loopback requests to the proxy. Returns a function that removes it. */
function bypassProxy(host: string): () => void {
  const { env } = process;
  const name = env.no_proxy === undefined ? "NO_PROXY" : "no_proxy";
  if (!(env.http_proxy || env.HTTP_PROXY) || env[name] === "*") return () => {};
  env[name] = env[name] ? `${env[name]},${host}` : host;
  return () => void (env[name] = (env[name] ?? "").split(",").filter((other) => other !== host).join());
}
