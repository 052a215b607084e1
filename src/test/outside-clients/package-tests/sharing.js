// Concurrent writes share requests, and each call still has the result that it would have alone.
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { NODE, TOKEN, connect, direct, eventually, html, isShared, never, problem, relay, streamOf, streamsOf, valuesOf, writesOf } from "./support.js";

const namesOf = async (calls) => (await Promise.allSettled(calls)).map(({ reason }) => reason?.name);
const appendToAll = (client, names, value = 1, options = {}) => names.map((name) => client.append(name, value, options));

async function assertEach(names, values) {
  for (const name of names) assert.deepEqual(await valuesOf(name), values, name);
}

test("lone calls, and all calls without sharing, have their own requests", async (t) => {
  const [names, { url, requests }] = [await streamsOf(8), await relay(t)];
  const client = connect({ urls: url });
  await client.append(`${names[0]}/new`, 1, { create: { ttlMs: 60_000 } });
  await client.work("r", `${names[0]}/new`, () => client.drain());
  const [stream, position] = ["stream", "readers/r"].map((route) => `/v1/${route}/${names[0]}/new`);
  const claim = `/v1/claims/r?${new URLSearchParams({ prefix: `${names[0]}/new`, lease: 30_000, limit: 1, wait: 2000 })}`;
  assert.deepEqual(requests.map(({ method, url }) => `${method} ${url}`), [`POST ${stream}`, `POST ${claim}`, `PUT ${position}`]);
  assert.deepEqual([JSON.parse(requests[0].headers["replog-create"]).ttl, requests[0].body, requests[0].headers["producer-seq"]], [60, "[1]", "0"]);

  await Promise.all(appendToAll(connect({ urls: url, shareRequests: false }), names));
  assert.deepEqual([requests.length, requests.some(isShared)], [11, false]);
  assert.throws(() => connect({ shareRequests: "false" }), /TypeError: shareRequests must be true or false/);
});

test("with the program's own fetch, each append leaves in the context of its call", async (t) => {
  const [names, { url, requests }, user] = [await streamsOf(8), await relay(t), new AsyncLocalStorage()];
  const client = connect({ urls: url, fetch: (target, init) => (init.headers.set("X-User", user.getStore()), fetch(target, init)) });
  await Promise.all(names.map((name) => user.run(name, () => client.append(name, 1))));
  assert.deepEqual(requests.map(({ url, headers }) => url === `/v1/stream/${headers["x-user"]}`), names.map(() => true));
});

test("shared writes store what single ones store", async (t) => {
  const [base, { url, requests }] = [await streamOf(), await relay(t)];
  const settings = [{}, { ttlMs: 59_001 }, { contentType: "text/plain; charset=utf-8" }, { contentType: "application/octet-stream" }, {}, {}];
  const values = [{ id: 2n ** 60n, text: 'ž"\\\u2028\ud83d' }, [[1], 2], "ž\r\n😀", new Uint8Array([0, 255, 10]), null, "x".repeat(16_000)];
  const stored = [];
  for (const shareRequests of [true, false]) {
    const client = connect({ urls: url, shareRequests });
    const names = values.map((_, index) => `${base}/${shareRequests}/${index} "ž%2F?#`);
    await Promise.all(names.map((name, index) => client.create(name, settings[index])));
    const append = (name, index) => client.append(name, values[index], { key: "ž 1", contentType: settings[index].contentType });
    const offsets = await Promise.all(names.map(append));
    assert.equal(requests.every(isShared), shareRequests);
    for (const [index, name] of names.entries()) assert.equal(await append(name, index), offsets[index], "the key is the same on both routes");
    stored.push(await Promise.all(names.map(async (name) => [{ ...(await direct.read(name)), stream: 0, offset: 0 }, { ...(await direct.info(name)), name: 0, id: 0, offset: 0 }])));
  }
  assert.deepEqual(stored[0], stored[1]);
});

test("a refused write fails alone, with the error that it gets without sharing", async (t) => {
  const { url, requests } = await relay(t);
  const outcomes = [];
  for (const shareRequests of [true, false]) {
    const [client, names] = [connect({ urls: url, shareRequests }), await streamsOf(12)];
    await direct.closeStream(names[1]);
    await direct.append(names[2], 0);
    const calls = [
      client.append(`${names[0]}/absent`, 1),
      client.append(names[1], 1),
      client.append(names[2], 1, { at: "-1" }),
      client.append(names[3], new TextEncoder().encode("]}"), { contentType: "application/json" }),
      client.append(names[4], 1, { at: null }),
      client.append(names[5], 1, { key: "k".repeat(201) }),
      client.appendAll(names[6], []),
      client.create(`${names[7]}/long`, { ttlMs: 1e15 }),
      client.create(`${names[7]}/capped`, { maxAppends: 5 }),
      ...appendToAll(client, names.slice(8)),
    ];
    const errors = (await Promise.allSettled(calls)).map(({ reason }) => reason);
    assert.ok(errors.slice(0, 9).every(({ stream, message }) => message.startsWith(`${stream}: `)));
    outcomes.push(errors.map((error) => error && [error.name, error.status, error.problem.type]));
    await assertEach(names.slice(3, 8), []);
    await assertEach(names.slice(8), [1]);
    if (shareRequests) assert.deepEqual([requests.length, requests.filter(isShared).length], [1, 1]);
  }
  assert.deepEqual(outcomes[0], outcomes[1]);
});

test("a caller that ends leaves alone: unsent before the request, and unknown after it", async (t) => {
  const [names, gate] = [await streamsOf(8), Promise.withResolvers()];
  const { url, requests } = await relay(t, () => gate.promise);
  const [client, early, late] = [connect({ urls: url }), new AbortController(), new AbortController()];
  const calls = names.map((name, index) => client.append(name, 1, { signal: [late, early][index]?.signal }));
  const endings = namesOf(calls);
  for (let count = 0; count < 20; count++) await undefined; // the attempts now wait for company
  early.abort();
  await eventually(() => requests.length === 1);
  late.abort();
  await assert.rejects(calls[0]);
  gate.resolve();
  assert.deepEqual(await endings, ["OutcomeUnknownError", "AbortError", ...Array(6).fill(undefined)]);
  assert.equal(requests.length, 1);
  await assertEach([names[1]], []);
  await assertEach(names.slice(2), [1]);
});

test("a request that hangs holds up no later call, and ends with its last caller", async (t) => {
  const [names, end] = [await streamsOf(12), new AbortController()];
  const { url, requests } = await relay(t, (_, count) => (count === 1 ? never() : undefined));
  let open = 0; // the relay cannot count them, because a server of node:http on Bun misses the end of such a connection
  const client = connect({ urls: [url, NODE], shareRequests: true, fetch: (...all) => (open++, fetch(...all).finally(() => open--)) });
  const hanging = namesOf(appendToAll(client, names.slice(0, 10), 1, { signal: end.signal }));
  await eventually(() => requests.length === 1);
  await Promise.all(appendToAll(client, names.slice(10)));
  assert.equal(open, 1);
  end.abort();
  assert.deepEqual([await hanging, client.url], [Array(10).fill("OutcomeUnknownError"), NODE]);
  await eventually(() => open === 0);
});

test("waiting writes leave once they are as many as those under way, or fill a request", async (t) => {
  const real = setTimeout;
  globalThis.setTimeout = () => {}; // so no request becomes slow; Bun has no t.mock
  t.after(() => (globalThis.setTimeout = real));
  const sizes = [];
  const client = connect({ shareRequests: true, fetch: (url, init) => (sizes.push(url.endsWith("/v1/writes") ? JSON.parse(init.body).writes.length : 1), never()) });
  let streams = 0;
  for (const count of [...Array(8).fill(1), 7, 1, 300, 83, 1]) {
    for (let call = 0; call < count; call++) void client.append(`s/${streams++}`, 1);
    await new Promise(setImmediate);
  }
  assert.deepEqual(sizes, [1, 1, 2, 4, 8, 128, 128, 128]);
});

test("each write inherits the fate of its request", async (t) => {
  const afterStoring = (answer) => async ({ forward }) => (await forward(), answer);
  const json = (results) => ({ status: 200, headers: { "content-type": "application/json" }, body: JSON.stringify({ results }) });
  const busy = { status: 503, problem: JSON.parse(problem(503, "overloaded").body) };
  const fates = [
    [afterStoring("drop"), "OutcomeUnknownError"],
    [afterStoring(html(524)), "OutcomeUnknownError"],
    [afterStoring(html(200)), "OutcomeUnknownError"],
    [afterStoring(json([])), "OutcomeUnknownError"],
    [afterStoring(problem(504, "unknown-outcome")), "OutcomeUnknownError"],
    [() => problem(503, "no-quorum"), "UnavailableError"],
    [(request) => json(writesOf(request).map(() => busy)), "UnavailableError"],
  ];
  for (const [fate, ending] of fates) {
    for (const patienceMs of [0, 60_000]) {
      const [names, { url }] = [await streamsOf(4), await relay(t, (request, count) => (count === 1 ? fate(request) : undefined))];
      const results = await Promise.allSettled(appendToAll(connect({ urls: url, patienceMs }), names));
      assert.deepEqual(results.map(({ reason }) => reason && [reason.name, reason.stream]), names.map((name) => (patienceMs ? undefined : [ending, name])));
      await assertEach(names, patienceMs === 0 && ending === "UnavailableError" ? [] : [1]);
    }
  }
});

test("where the route is refused, writes go alone, and try it again after a minute", async (t) => {
  const now = performance.now.bind(performance);
  let laterMs = 0;
  performance.now = () => now() + laterMs; // Bun has no t.mock
  t.after(() => (performance.now = now));
  for (const refusal of [problem(404, "not-found"), problem(400, "invalid-request"), ...[301, 401, 403, 405, 413, 415].map(html)]) {
    const [names, { url, requests }] = [await streamsOf(4), await relay(t, (request) => (isShared(request) ? refusal : undefined))];
    const client = connect({ urls: url, patienceMs: 0 });
    for (const [value, shared] of [[1, 1], [2, 1], [3, 2]]) {
      if (value === 3) laterMs += 60_000;
      await Promise.all(appendToAll(client, names, value, { create: true }));
      assert.deepEqual([requests.filter(isShared).length, requests.length], [shared, shared + 4 * value]);
    }
    await assertEach(names, [1, 2, 3]);
  }
});

test("a proxy without a server for the route fails no write", async (t) => {
  const [names, { url }] = [await streamsOf(4), await relay(t, (request) => (isShared(request) ? html(503) : undefined))];
  await Promise.all(appendToAll(connect({ urls: url }), names));
  await assertEach(names, [1]);
});

test("an expired token is renewed once for all writes of a request", async (t) => {
  const [names, { url, requests }, tokens] = [await streamsOf(8), await relay(t), ["expired", TOKEN]];
  await Promise.all(appendToAll(connect({ urls: url, token: () => tokens.shift() }), names));
  await assertEach(names, [1]);
  assert.ok(requests.slice(0, 2).every(isShared));
});

test("a shared request has at most 64 KiB, and at most 64 requests are open", async (t) => {
  const [base, gate] = [await streamOf(), Promise.withResolvers()];
  const { url, requests } = await relay(t, () => gate.promise);
  const names = Array.from({ length: 300 }, (_, index) => `${base}/${index}`);
  const endings = namesOf(appendToAll(connect({ urls: url }), names, "€".repeat(5000)));
  await eventually(() => requests.length >= 64);
  await streamOf(1);
  assert.equal(requests.length, 64);
  gate.resolve();
  assert.deepEqual(await endings, names.map(() => "NotFoundError"));
  assert.ok(requests.every(({ body }) => Buffer.byteLength(body) <= 65_536));
});

test("concurrent appends to new streams take one write each", async (t) => {
  const [base, { url, requests }] = [await streamOf(), await relay(t)];
  const client = connect({ urls: url });
  const names = Array.from({ length: 16 }, (_, index) => `${base}/${index}`);
  await direct.create(names[1], { ttlMs: 600_000 });
  const refused = assert.rejects(client.appendAll(`${base}/empty`, [], { create: true }), { status: 400 });
  await Promise.all([refused, ...appendToAll(client, names, 1, { create: true })]);
  const writes = requests.flatMap(writesOf);
  assert.deepEqual([writes.length, requests.length], [17, 1]);
  await assertEach(names, [1]);
  await assert.rejects(valuesOf(`${base}/empty`), { name: "NotFoundError" });
});
