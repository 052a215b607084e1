// Every wait can be ended, and many calls at once need few connections.
import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, direct, eventually, never, node, problem, project, relay, streamOf, valuesOf, writesOf } from "./support.js";

const times = (count, each) => Array.from({ length: count }, (_, index) => each(index));
const namesOf = async (calls) => (await Promise.allSettled(calls)).map(({ reason }) => reason?.name);

const READS = [
  (client, name, options) => client.read(name, options),
  (client, name, options) => client.read(name, "-1", options),
  (client, name, options) => client.listStreams(name, options).next(),
  (client, name, options) => client.readMessages(1, options).next(),
];
const WRITES = [
  (client, name, options) => client.create(name, options),
  (client, name, options) => client.append(name, 1, options),
  (client, name, options) => client.appendAll(name, [1], options),
  (client, name, options) => client.cut(name, "-1", options),
  (client, name, options) => client.closeStream(name, options),
  (client, name, options) => client.delete(name, options),
  (client, name, options) => client.appendMessage(name, options),
];
const LOOPS = [
  (client, name, options) => client.follow(name, options)[Symbol.asyncIterator]().next(),
  (client, name, options) => client.work("r", name, assert.fail, options),
];
const startAll = (client, signal) => [...READS, ...WRITES, ...LOOPS].map((call, index) => call(client, `typescript/silent/${index}`, { signal }));
const endings = (ofWrites) => [...READS.map(() => "AbortError"), ...WRITES.map(() => ofWrites), ...LOOPS.map(() => undefined)];

test("a signal ends each call on a silent connection, and leaves no socket", async (t) => {
  const { url, requests, sockets } = await relay(t, never);
  const end = new AbortController();
  const calls = startAll(connect({ urls: url }), end.signal);
  await eventually(() => requests.flatMap(writesOf).length >= calls.length);
  const used = [...sockets];
  assert.equal(getEventListeners(end.signal, "abort").length, 1);
  end.abort();
  assert.deepEqual(await namesOf(calls), endings("OutcomeUnknownError"));
  await eventually(() => used.every((socket) => !sockets.has(socket)));
});

test("a signal ends each call that has not left, or waits for a token or for Retry-After", async (t) => {
  const busy = problem(503, "overloaded");
  const { url, requests } = await relay(t, () => ({ ...busy, headers: { ...busy.headers, "retry-after": "3000" } }));
  assert.deepEqual(await namesOf(startAll(connect({ urls: url }), AbortSignal.abort())), endings("AbortError"));
  assert.deepEqual(await namesOf(startAll(connect({ urls: url, token: never }), AbortSignal.timeout(20))), endings("TimeoutError").fill("TimeoutError", 0, READS.length));
  assert.equal(requests.length, 0);

  const end = new AbortController();
  let answered = 0;
  const whole = async (target, init) => {
    const response = await fetch(target, init);
    const body = await response.arrayBuffer();
    answered += writesOf({ ...init, url: new URL(target).pathname }).length;
    return { status: response.status, headers: response.headers, arrayBuffer: async () => body };
  };
  const calls = startAll(connect({ urls: url, patienceMs: Infinity, fetch: whole }), end.signal);
  await eventually(() => answered === calls.length);
  end.abort();
  assert.deepEqual(await namesOf(calls), endings("AbortError"));
});

test("a cancelled append leaves its place in the line, and the others keep their order", async (t) => {
  const name = await streamOf();
  const { url, requests } = await relay(t, (_, count) => (count === 1 ? never() : undefined));
  const [client, first, second] = [connect({ urls: url }), new AbortController(), new AbortController()];
  const calls = [first, second, {}, {}].map(({ signal }, index) => client.append(name, index, { signal }));
  await eventually(() => requests.length === 1);
  second.abort();
  await assert.rejects(calls[1], { name: "AbortError" });
  assert.equal(requests.length, 1);
  first.abort();
  assert.deepEqual(await namesOf(calls), ["OutcomeUnknownError", "AbortError", undefined, undefined]);
  assert.equal((await requests[0].forward()).status, 403);
  assert.deepEqual(await valuesOf(name), [2, 3]);
});

test("the patience of a waiting append begins with the first failure ahead of it", async (t) => {
  const name = await streamOf();
  let isAway = true;
  const { url, requests } = await relay(t, () => (isAway ? problem(503, "no-quorum") : undefined));
  const client = connect({ urls: url, patienceMs: 300 });
  assert.deepEqual(await namesOf(times(10, (index) => client.append(name, index))), times(10, () => "UnavailableError"));
  assert.ok(requests.filter(({ body }) => body === "[9]").length <= 1);
  isAway = false;
  await client.append(name, "later");
  assert.deepEqual(await valuesOf(name), ["later"]);
});

test("behind slow failures, calls end unsent when their patience has ended", async (t) => {
  const { url, requests } = await relay(t, () => sleep(1100, "drop"));
  const client = connect({ urls: url, patienceMs: 0 });
  const [appends, reads] = [times(10, (index) => client.append("a", index)), times(300, () => client.read("a"))];
  assert.deepEqual(await namesOf([...appends, ...reads]), ["OutcomeUnknownError", ...times(309, () => "UnavailableError")]);
  assert.equal(requests.length, 1 + 64);
});

test("cancelled reads leave no sockets and no listeners", async (t) => {
  const name = await streamOf(1);
  const { url, sockets } = await relay(t, () => sleep(10));
  const client = connect({ urls: url });
  for (let round = 0; round < 10; round++) {
    for (const ending of await namesOf(times(20, (ms) => client.read(name, { signal: AbortSignal.timeout(ms) })))) assert.ok([undefined, "TimeoutError"].includes(ending), ending);
  }
  const { signal } = new AbortController();
  assert.deepEqual((await client.read(name, { signal })).values, [1]);
  assert.deepEqual(getEventListeners(signal, "abort"), []);
  await eventually(() => sockets.size === 0);
});

test("leaving the loop from outside ends a follower's poll", async (t) => {
  const { url, requests } = await relay(t, never);
  const pages = connect({ urls: url }).follow("a")[Symbol.asyncIterator]();
  const next = pages.next();
  await eventually(() => requests.length === 1);
  await pages.return();
  assert.deepEqual(await next, { done: true, value: undefined });
});

test("a signal stops a worker's job, releases it, and lets the process end", async (t) => {
  const name = await streamOf(1);
  const source = `
    import { Client } from "replog";
    const [client, end] = [new Client({ onWarning() {} }), new AbortController()];
    const options = { signal: end.signal, leaseMs: 3_600_000 };
    const hold = (job) => new Promise((stop) => (job.signal.addEventListener("abort", stop), end.abort()));
    const follow = async () => { for await (const page of client.follow({ "${name}": "now" }, { signal: end.signal })); };
    await Promise.all([follow(), client.work("r", "${name}", hold, options)]);
    await client.work("r", "${name}", (job) => (console.log(job.attempt), client.drain()));`;
  assert.equal(await node(project(t, { "main.mjs": source }), ["main.mjs"]), "1");
});

test("calls at once have a bound, behind which no follower, renewal or other kind of call waits", async (t) => {
  const names = await Promise.all(times(10, (index) => streamOf(index)));
  const job = await streamOf("job");
  let [open, most, release] = [0, 0];
  const gate = new Promise((end) => (release = end));
  const { url, requests, sockets } = await relay(t, async ({ url, method, forward }) => {
    if (method !== "GET" || !url.startsWith("/v1/stream/")) return undefined;
    most = Math.max(most, ++open);
    await gate;
    return forward().finally(() => open--);
  });
  const client = connect({ urls: url });
  const reads = times(1000, (index) => client.read(names[index % 10]));
  await eventually(() => open === 64);

  await client.append(job, "beside");
  await client.appendMessage("beside");
  for await (const page of client.follow(job)) if (page.values.includes("beside")) break;
  const renewed = () => eventually(() => requests.some(({ body }) => body.includes("renew"))).then(() => client.drain());
  await client.work("r", job, renewed, { leaseMs: 1000 });
  release();

  assert.deepEqual((await Promise.all(reads)).map((page) => page.values), times(1000, (index) => [index % 10]));
  assert.equal(most, 64);
  assert.ok(sockets.size < 200, `${sockets.size} sockets`);
});

test("the children of a process that has used a client get their own responses", async (t) => {
  const name = await streamOf();
  const source = `
    import cluster from "node:cluster";
    import { deepEqual } from "node:assert/strict";
    import { Client } from "replog";
    const client = new Client();
    const own = "${name}/" + (cluster.worker?.id ?? 0);
    for (let count = 1; count <= 10; count++) {
      await client.append(own, own, { create: true });
      deepEqual((await client.read(own)).values, Array(count).fill(own));
      if (cluster.isPrimary && count <= 2) cluster.fork().on("exit", (code) => (process.exitCode ||= code));
    }
    cluster.worker?.disconnect();`;
  await node(project(t, { "main.mjs": source }), ["main.mjs"]);
  for (const id of [0, 1, 2]) assert.equal((await direct.read(`${name}/${id}`)).values.length, 10);
});

test("a repeated call causes no warning of Node, also if a pause ends between two looks at the clock", async (t) => {
  const source = `
    import { Client } from "replog";
    process.on("warning", (warning) => console.log(warning.name));
    let [now, attempts] = [0, 0];
    performance.now = () => (now += 7);
    const fetch = async () => (attempts++, new Response("", { status: 429 }));
    await new Client({ fetch, patienceMs: 500 }).read("a").catch((error) => console.log(error.name, attempts > 2));`;
  assert.equal(await node(project(t, { "main.mjs": source }), ["main.mjs"]), "UnavailableError true");
});
