// What the tests of the TypeScript package share. TypeScriptPackageIT runs them in target/outside-clients, with
// REPLOG_URL and REPLOG_TOKEN for one node, its JWT_SECRET, and the path of the CHECKOUT.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { Agent, createServer, request as send } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { Client } from "replog";

export const { REPLOG_URL: NODE, REPLOG_TOKEN: TOKEN, JWT_SECRET, CHECKOUT } = process.env;
export const LIBRARIES = fileURLToPath(new URL("../node_modules", import.meta.url));

export const direct = new Client();
export const valuesOf = async (name) => (await direct.read(name)).values;
export const never = () => new Promise(() => {});
export const problem = (status, name) => ({
  status,
  headers: { "content-type": "application/problem+json" },
  body: JSON.stringify({ type: `urn:replog:problem:${name}`, title: name, status }),
});
export const html = (status) => ({ status, headers: { "content-type": "text/html" }, body: "<html>a proxy</html>" });

/** Creates a stream with a new name, and one append for each value. */
export async function streamOf(...values) {
  const name = `typescript/${randomUUID()}`;
  await direct.create(name);
  for (const value of values) await direct.append(name, value);
  return name;
}

/** Creates empty streams under a new prefix. */
export async function streamsOf(count) {
  const prefix = `typescript/${randomUUID()}/`;
  const names = Array.from({ length: count }, (_, index) => prefix + index);
  await Promise.all(names.map((name) => direct.create(name)));
  return names;
}

export const isShared = ({ method, url }) => method === "POST" && url === "/v1/writes";
/** Returns the writes of a shared request, and any other request as it is. */
export const writesOf = (request) => (isShared(request) ? JSON.parse(request.body).writes : [request]);

export async function eventually(condition) {
  for (const end = Date.now() + 90_000; !(await condition()); await sleep(10)) assert.ok(Date.now() < end, `never true: ${condition}`);
}

/** Returns a client that collects its `warnings`. */
export function connect(options = {}) {
  const warnings = [];
  return Object.assign(new Client({ onWarning: (text) => warnings.push(text), ...options }), { warnings });
}

export async function listen(t, server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => (server.close(), server.closeAllConnections()));
  return `http://127.0.0.1:${server.address().port}`;
}

/** Returns a URL at which nothing listens. */
export async function unusedUrl() {
  const server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${server.address().port}`;
  await new Promise((closed) => server.close(closed));
  return url;
}

/** Uses fetch on Bun, whose client in node:http can miss the end of a long response with chunks, and then waits for ever. */
async function askNode(path, options, body) {
  if (process.versions.bun) {
    const answer = await fetch(NODE + path, { method: options.method, headers: options.headers, body: body.length > 0 ? body : undefined });
    return { status: answer.status, headers: Object.fromEntries(answer.headers), body: Buffer.from(await answer.arrayBuffer()) };
  }
  const [answer] = await once(send(NODE + path, options).end(body), "response");
  return { status: answer.statusCode, headers: answer.headers, body: await buffer(answer) };
}

/**
 * Starts a relay to the node. The rule gets each request, whose `forward` returns the node's answer. It returns an answer,
 * or nothing to pass the request on, or "drop" to end the connection. With `chunksUpTo`, an answer has chunks, closes the
 * connection, and lacks its end unless the body is shorter.
 */
export async function relay(t, rule = () => {}) {
  const agent = new Agent({ keepAlive: true });
  const [requests, sockets] = [[], new Set()];
  const server = createServer(async (incoming, response) => {
    const { method, url, headers, socket } = incoming;
    try {
      const body = await buffer(incoming);
      const forward = (path = url) => askNode(path, { method, headers: { ...headers, "accept-encoding": "identity" }, agent }, body);
      const request = { method, url, headers, body: `${body}`, forward };
      requests.push(request);
      const answer = (await rule(request, requests.length)) ?? (await forward());
      if (answer === "drop") return socket.destroy();
      const [head, data] = [{ ...answer.headers }, Buffer.from(answer.body)];
      for (const name of ["content-length", "transfer-encoding", "connection", "keep-alive"]) delete head[name];
      if (answer.chunksUpTo === undefined) return response.writeHead(answer.status, { ...head, "content-length": data.length }).end(data);
      response.writeHead(answer.status, { ...head, connection: "close", "transfer-encoding": "chunked" }).flushHeaders();
      if (data.length < answer.chunksUpTo) response.end(data);
      else response.write(data.subarray(0, answer.chunksUpTo), () => socket.end());
    } catch (error) {
      socket.destroy();
      if (error.code !== "ECONNRESET") throw error; // the client has left, or the test has ended
    }
  });
  server.on("connection", (socket) => sockets.add(socket.on("close", () => sockets.delete(socket))));
  t.after(() => agent.destroy());
  return { url: await listen(t, server), requests, sockets, server };
}

/** Returns a directory outside the checkout, with these files and the installed libraries. */
export function project(t, files = {}) {
  const directory = mkdtempSync(join(tmpdir(), "replog project "));
  t.after(() => rmSync(directory, { recursive: true, maxRetries: 10 }));
  symlinkSync(LIBRARIES, join(directory, "node_modules"));
  for (const [name, content] of Object.entries(files)) writeFileSync(join(directory, name), content);
  return directory;
}

/** Runs Node until it ends by itself, and returns its output. */
export async function node(cwd, args, env = {}) {
  const options = { cwd, env: { ...process.env, NODE_TEST_CONTEXT: undefined, ...env }, timeout: 150_000 };
  const { stdout } = await promisify(execFile)(process.execPath, args, options).catch((error) => assert.fail(error.message + error.stdout));
  return stdout.trim();
}

/** Starts a worker of the reader "r", and returns its client. The client's `stop` drains it, as the end of the test does. */
export function startWorker(t, prefix, handler, { urls, ...options } = {}) {
  const client = connect({ urls });
  const work = client.work("r", prefix, handler, options);
  const stop = () => (client.drain(), work);
  t.after(stop);
  return Object.assign(client, { stop });
}

/** Waits until the reader "r" has a stream in this state, and returns that stream. */
export async function inState(prefix, state) {
  let stream;
  await eventually(async () => ([stream] = (await direct.pools.show("r", prefix, { state })).behind).length > 0);
  return stream;
}

/** Waits until the reader "r" has no job left. */
export const allDone = (prefix) => eventually(() => direct.pools.show("r", prefix).then((pool) => pool.appends + pool.deferred + pool.parked === 0));
