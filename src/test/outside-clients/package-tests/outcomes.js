// A call says truly what has become of it.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";
import { describe, test } from "node:test";
import { pathToFileURL } from "node:url";
import { runInNewContext } from "node:vm";
import { NOW, NotFoundError, ReplogError, StreamClosedError } from "replog";
import { CHECKOUT, NODE, TOKEN, connect, direct, html, isShared, listen, problem, relay, streamOf, streamsOf, unusedUrl, valuesOf } from "./support.js";

const { answers, cases } = JSON.parse(readFileSync(`${CHECKOUT}/src/test/resources/client-outcomes.json`, "utf8"));
const ERRORS = {
  unknown: "OutcomeUnknownError",
  unavailable: "UnavailableError",
  "not-found": "NotFoundError",
  gone: "GoneError",
  "offset-mismatch": "OffsetMismatchError",
  closed: "StreamClosedError",
  other: "ReplogError",
};
const CALLS = {
  append: (client) => client.append("a", 1),
  fork: (client) => client.fork("source", "a"),
  setLifetime: (client) => client.setLifetime("a", { ttlMs: 60_000 }),
  zeroTtl: (client) => client.setLifetime("a", { ttlMs: 0 }),
  pastExpiry: (client) => client.setLifetime("a", { expiresAt: new Date(0) }),
  last: (client) => client.read("a", { last: 2 }),
  limit: (client) => client.read("a", { limit: 2 }),
};

function connectAsPage(options) {
  globalThis.document = {};
  const client = connect({ ...options, fetch: (url, init) => options.fetch(url, init).catch(() => Promise.reject(new TypeError("Failed to fetch"))) });
  delete globalThis.document;
  return client;
}

// All cases share one real refusal, because another case may get the port of a closed server.
const refusal = await fetch(await unusedUrl()).catch((error) => error);
assert.match(`${refusal.cause?.code ?? refusal.code ?? refusal.message}`, /refused/i);

// On Node, the table also runs through the global dispatcher, which the client uses by default. It counts the requests to each case's server.
const [GLOBAL_DISPATCHER, counters] = [Symbol.for("undici.globalDispatcher.2"), new Map()];
const dispatcher = globalThis[GLOBAL_DISPATCHER];
if (dispatcher) {
  const dispatch = (request, handler) => (counters.get(request.origin)?.(request) === false ? handler.onResponseError(undefined, refusal.cause) : dispatcher.dispatch(request, handler));
  globalThis[GLOBAL_DISPATCHER] = { dispatch };
}

describe("each case of the table has its outcome", { concurrency: 8 }, () => {
  const play = async (t, { call, attempts, requests, error, urls = 1, browser, lookup = call === "delete" && "page", text = "" }, isDispatched) => {
    // The client's calls of fetch count, because fetch itself repeats a request after 421.
    let [sent, tried] = [0, 0];
    const answerTo = (index) => answers[attempts[Math.min(index, attempts.length - 1)]];
    const isProbe = ({ method }) => lookup && ["GET", "HEAD"].includes(method);
    const server = createServer(async (request, response) => {
      await buffer(request);
      const { status, headers, body, failure } = isProbe(request) ? answers[lookup] : answerTo(sent - 1);
      if (failure === "close") return request.socket.destroy();
      response.writeHead(status, { ...headers, "Content-Length": body.length, Connection: "close" });
      if (failure === "cut") response.write(body.slice(0, body.length / 2), () => request.socket.end());
      else response.end(body);
    });
    const url = await listen(t, server);
    const mayLeave = (request) => {
      if (isProbe(request)) return true;
      tried++;
      return answerTo(sent).failure !== "refuse" && ++sent > 0;
    };
    const counted = isDispatched ? undefined : (target, init) => (mayLeave(init) ? fetch(target, init) : Promise.reject(refusal));
    if (isDispatched) counters.set(url, mayLeave);
    // the patience of a write in doubt includes its first attempt
    const patienceMs = requests === "until-patience" ? (error === "unknown" ? 1000 : 300) : 60_000;
    const options = { urls: ["one", "two"].slice(0, urls).map((path) => `${url}/${path}`), patienceMs, fetch: counted };
    const client = browser ? connectAsPage(options) : connect(options);

    const thrown = await (CALLS[call]?.(client) ?? client[call]("a")).then(() => null, (failure) => failure);
    counters.delete(url);

    assert.equal(thrown?.name ?? null, ERRORS[error] ?? null, thrown?.stack);
    if (thrown) assert.match(`${thrown.stream} ${thrown.message}`, /^a .*\ba: /);
    if (thrown) assert.ok(thrown.message.includes(text), thrown.message);
    if (requests === "until-patience") assert.ok(tried >= 2);
    else assert.equal(sent, requests);
  };
  for (const one of cases) test(one.name, (t) => play(t, one));
  for (const one of cases) if (dispatcher && !one.browser) test(`${one.name}, without fetch`, (t) => play(t, one, true));
});

test("a write that is stored on a reused connection, which then ends, is not called unavailable", async (t) => {
  for (const afterwards of ["no connection", 421, 429, 503]) {
    const name = await streamOf();
    const { url, server } = await relay(t, async ({ forward }, count) => {
      if (count > 3) return problem(afterwards, "refused");
      if (count < 3) return undefined;
      await forward();
      if (afterwards === "no connection") server.close();
      return "drop";
    });
    const client = connect({ urls: url, patienceMs: 0 });
    for (const value of [1, 2]) await client.append(name, value);
    await assert.rejects(client.append(name, 3), { name: "OutcomeUnknownError" }, `${afterwards}`);
    await assert.rejects(client.append(name, 4), { name: "UnavailableError" }, `${afterwards}`);
    assert.deepEqual(await valuesOf(name), [1, 2, 3]);
  }
});

test("32 callers need at most one request for 8 appends", async (t) => {
  const [names, { url, requests }] = [await streamsOf(32), await relay(t)];
  const [client, values] = [connect({ urls: url }), Array.from({ length: 20 }, (_, index) => index)];
  await Promise.all(names.map(async (name) => {
    for (const value of values) await client.append(name, value);
  }));
  assert.ok(requests.length <= (32 * 20) / 8, `${requests.length} requests`);
  for (const name of names) assert.deepEqual(await valuesOf(name), values);
});

test("shared writes that are stored on a reused connection, which then ends, are not called unavailable", async (t) => {
  const busy = { status: 503, problem: JSON.parse(problem(503, "overloaded").body) };
  const [names, bodies] = [await streamsOf(4), new Set()];
  const { url, requests } = await relay(t, async ({ body, forward }) => {
    if (!body.includes('"resent"')) return undefined;
    if (bodies.has(body)) return { status: 200, body: JSON.stringify({ results: names.map(() => busy) }) };
    bodies.add(body);
    await forward();
    return "drop";
  });
  const client = connect({ urls: url, patienceMs: 0 });
  for (const value of [1, 2]) await Promise.all(names.map((name) => client.append(name, value)));
  await Promise.all(names.map((name) => assert.rejects(client.append(name, "resent"), { name: "OutcomeUnknownError", stream: name })));
  assert.ok(requests.every(isShared));
  for (const name of names) assert.deepEqual(await valuesOf(name), [1, 2, "resent"]);
});

test("a delete whose reused connection ends spares a new stream", async (t) => {
  const name = await streamOf();
  const { url, requests } = await relay(t, async ({ method, forward }) => {
    if (method !== "DELETE") return undefined;
    await forward();
    await direct.append(name, "new", { create: true });
    return "drop";
  });
  const client = connect({ urls: url });
  for (const value of [1, 2]) await client.append(name, value);
  await assert.rejects(client.delete(name), { name: "OutcomeUnknownError" });
  assert.deepEqual([requests.filter(({ method }) => method === "DELETE").length, await valuesOf(name)], [1, ["new"]]);
});

test("a wrong URL fails at once, and has stored nothing", async () => {
  const nowhere = await unusedUrl();
  // a port that fetch bars, and a certificate of a private authority
  for (const urls of [nowhere, nowhere.replace("127.0.0.1", "localhost"), "http://127.0.0.1:1", NODE.replace("http:", "https:")]) {
    const client = connect({ urls, patienceMs: Infinity });
    for (const call of [() => client.append("a", 1), () => client.delete("a"), () => client.read("a")]) await assert.rejects(call, { name: "UnavailableError" }, urls);
  }
  const errors = ["ETIMEDOUT", "ENETUNREACH"].map((code) => Object.assign(new Error(code), { code, syscall: "connect" }));
  const cause = Object.assign(new AggregateError(errors), { code: "ETIMEDOUT" }); // as Node reports a name with two addresses
  await assert.rejects(connect({ fetch: () => Promise.reject(new TypeError("fetch failed", { cause })) }).append("a", 1), { name: "UnavailableError" });
});

test("each write reaches the node with its whole body", async () => {
  const [name, bytes] = [`${await streamOf()}/bytes`, randomBytes(3_000_000)];
  const client = connect();
  await client.create(name, { contentType: "application/octet-stream" });
  await client.append(name, bytes);
  await assert.rejects(client.append(name, new Uint8Array(9 << 20)), { name: "ReplogError", status: 413 });
  await client.read(name, NOW, { signal: AbortSignal.timeout(40_000) }); // would be taken for the rest of that body
  await client.closeStream(name);
  const { data, closed } = await client.read(name);
  assert.deepEqual([bytes.equals(data), closed], [true, true]);
  await client.delete(name);
  await assert.rejects(client.read(name), NotFoundError);
});

test("a proxy's error after it has forwarded a write counts like 504", async (t) => {
  for (const status of [408, 520, 522, 524]) {
    const name = await streamOf();
    const { url } = await relay(t, async ({ forward }, count) => (count <= 2 ? (await forward(), html(status)) : undefined));
    await assert.rejects(connect({ urls: url, patienceMs: 0 }).append(name, "in doubt"), { name: "OutcomeUnknownError", stream: name, status });
    await connect({ urls: url }).append(name, "repeated");
    assert.deepEqual(await valuesOf(name), ["in doubt", "repeated"]);
  }
});

test("a proxy's 404 neither denies a stream nor creates it", async (t) => {
  const name = await streamOf(1);
  const { url, requests } = await relay(t, () => html(404));
  const client = connect({ urls: url });
  for (const call of [() => client.read(name), () => client.delete(name), () => client.append(name, 2, { create: true })]) {
    await assert.rejects(call, { name: "ReplogError", status: 404, stream: name });
  }
  assert.deepEqual(requests.map(({ method }) => method), ["GET", "DELETE", "POST"]);
});

test("a page of HTML in place of a write's response leaves the outcome unknown", async (t) => {
  const name = await streamOf();
  const client = connect({ urls: (await relay(t, async ({ forward }) => (await forward(), html(200)))).url });
  const calls = [["create", name], ["append", name, 1], ["cut", name, "-1"], ["closeStream", name], ["appendMessage", name]];
  for (const [call, ...args] of calls) await assert.rejects(client[call](...args), { name: "OutcomeUnknownError" }, call);
  assert.deepEqual(await valuesOf(name), [1]);
});

test("another client's error in the token function does not pass for a deletion", async () => {
  const name = await streamOf(1);
  const client = connect({ token: () => direct.read(`${name}/absent`) });
  await assert.rejects(client.delete(name), (error) => error.name === "TokenError" && error.cause instanceof NotFoundError);
});

test("a read of bytes is whole, although chunks are cut or every connection closes", async (t) => {
  const [name, bytes] = [`${await streamOf()}/bytes`, randomBytes(4_000_000)];
  await direct.create(name, { contentType: "application/octet-stream" });
  const closing = connect({ urls: (await relay(t, async ({ forward }) => ({ ...(await forward()), chunksUpTo: Infinity }))).url });
  assert.equal((await closing.read(name)).data.length, 0);
  await direct.append(name, bytes.subarray(0, 3_000_000));
  const end = await direct.append(name, bytes.subarray(3_000_000));
  for (const offset of [end, NOW]) assert.deepEqual(await closing.read(name, offset), await direct.read(name, end));

  const clients = [closing];
  for (const [cuts, chunksUpTo] of [[1, 0], [1, 70_000], [3, 70_000]]) {
    const { url } = await relay(t, async ({ forward }, count) => (count <= cuts ? { ...(await forward()), chunksUpTo } : undefined));
    clients.push(connect({ urls: url }));
  }
  for (const client of clients) {
    const { data, offset } = await client.read(name);
    assert.deepEqual([data.length, bytes.equals(data), offset], [bytes.length, true, end]);
  }
});

test("each call repeats a request whose JSON is cut", async (t) => {
  const all = async (items) => {
    const found = [];
    for await (const item of items) found.push(item);
    return found;
  };
  const name = await streamOf("a", "b");
  await direct.closeStream(name);
  for (const chunksUpTo of [0, 3]) {
    let mustCut;
    const { url } = await relay(t, async ({ forward }) => (mustCut ? ((mustCut = false), { ...(await forward()), chunksUpTo }) : undefined));
    const cut = () => ((mustCut = true), connect({ urls: url }));
    assert.deepEqual((await cut().read(name)).values, ["a", "b"]);
    assert.deepEqual((await all(cut().follow(name))).flatMap((page) => page.values), ["a", "b"]);
    assert.deepEqual((await all(cut().listStreams(name))).map((stream) => stream.name), [name]);
    await assert.rejects(cut().read(`${name}/absent`), NotFoundError);
    const text = `${name} ${chunksUpTo}`;
    const sequence = await cut().appendMessage(text);
    assert.deepEqual((await all(cut().readMessages(sequence))).filter((message) => message.text === text), [{ sequence, text }]);
  }
  const closing = connect({ urls: (await relay(t, async ({ forward }) => ({ ...(await forward()), chunksUpTo: Infinity }))).url });
  const sequence = await direct.appendMessage(name);
  assert.deepEqual((await all(closing.readMessages(sequence)))[0], { sequence, text: name });
});

test("messages have their sequences with and without a gap", async (t) => {
  const pages = ['{"messages":["a","b"],"from":4}', '{"messages":["c","d"],"sequences":[7,9],"from":6}', '{"messages":[],"from":10}'];
  const { url } = await relay(t, () => ({ status: 200, headers: { "content-type": "application/json" }, body: pages.shift() }));
  const read = await Array.fromAsync(connect({ urls: url }).readMessages(4), ({ sequence, text }) => `${sequence}${text}`);
  assert.deepEqual(read, ["4a", "5b", "7c", "9d"]);
});

test("pages of messages grow while the messages are short, and a grown page that meets long ones is dropped", async (t) => {
  const texts = [...Array(3000).fill("short"), ...Array(600).fill("x".repeat(10_000))];
  const limits = [];
  const { url } = await relay(t, ({ url }) => {
    const [from, limit] = ["from", "limit"].map((name) => Number(new URL(url, NODE).searchParams.get(name)));
    limits.push(limit);
    return { status: 200, headers: { "content-type": "application/json" }, body: JSON.stringify({ from, messages: texts.slice(from - 1, from - 1 + limit) }) };
  });
  const messages = await Array.fromAsync(connect({ urls: url }).readMessages(1));
  assert.ok(messages.length === texts.length && messages.every(({ sequence, text }, index) => sequence === index + 1 && text === texts[index]));
  assert.deepEqual(limits, [256, 2048, 8192, 256, 1024, ...Array(6).fill(256)]);
});

test("pages of the longest messages shrink until they fit a response", async (t) => {
  const [text, limits] = ["x".repeat(1 << 20), []];
  const { url } = await relay(t, ({ url }) => {
    const [from, limit] = ["from", "limit"].map((name) => Number(new URL(url, NODE).searchParams.get(name)));
    limits.push(limit);
    return { status: 200, headers: { "content-type": "application/json" }, body: JSON.stringify({ from, messages: Array(Math.min(limit, 66 - from)).fill(text) }) };
  });
  const sequences = await Array.fromAsync(connect({ urls: url }).readMessages(1), ({ sequence }) => sequence);
  assert.deepEqual([sequences, limits], [Array.from({ length: 65 }, (_, index) => index + 1), [256, ...Array(10).fill(8)]]);
});

test("an append to a closed stream has an error class of its own", async () => {
  const name = await streamOf("placed");
  await direct.append(name, "shipped", { key: "shipped" });
  await direct.closeStream(name);
  for (const options of [{ key: "shipped" }, {}]) {
    const isClosed = (error) => error instanceof StreamClosedError && error instanceof ReplogError && error.status === 409 && error.stream === name;
    await assert.rejects(direct.append(name, "shipped", options), isClosed);
  }
  assert.deepEqual(await valuesOf(name), ["placed", "shipped"]);
});

test("a value that JSON would empty is refused", async () => {
  const name = await streamOf();
  const values = [NaN, -Infinity, Object(NaN), Symbol(), new Map([[1, 2]]), new Set([1]), new WeakMap(), new Date(NaN), /a/, new Error("a")];
  values.push(new URLSearchParams("a=1"), new Blob(["a"]), Promise.resolve(1), [1].values(), [() => 1], runInNewContext("new Map([[1, 2]])"));
  if (process.versions.bun) values.splice(values.findIndex((value) => value instanceof URLSearchParams), 1); // there it has toJSON
  for (const value of values) {
    await assert.rejects(direct.append(name, value), TypeError);
    await assert.rejects(direct.appendAll(name, [1, { order: [{ total: value }] }]), (error) => error instanceof TypeError && error.message.startsWith(name));
  }
  for (const bytes of [new ArrayBuffer(1), new Uint8Array(1)]) await assert.rejects(direct.append(name, { bytes }), TypeError);
  await assert.rejects(direct.append(name, { total: NaN }), { message: `${name}: NaN at "total" is not a JSON value` });
  await assert.rejects(direct.append(name, "\ud83d", { contentType: "text/plain" }), /surrogate/);
  assert.deepEqual(await valuesOf(name), []);
});

test("what keeps its meaning in JSON is stored", async () => {
  class Order {
    id = 7;
    ship = () => {};
    [Symbol.toStringTag] = "Order";
  }
  class Ping {}
  const money = Object.assign(new Map(), { toJSON: () => "1.50" });
  const values = [new Date(0), { note: undefined }, [undefined], new Order(), new Ping(), money, new URL("http://127.0.0.1/"), { data: Buffer.from("a") }];
  values.push(Object.create(null), Object("a"), Object(1), null, -0, 2 ** 60, "", { "": [] });
  assert.deepEqual(await valuesOf(await streamOf(...values)), JSON.parse(JSON.stringify(values)));
});

test("an integer beyond the safe ones is a bigint, in each kind of page", async () => {
  const [id, name] = [1234567890123456789n, await streamOf()];
  const texts = [`${id}`, `a: ${id}`, `\\", ${id}, "`, "\\"];
  const values = [{ id, texts, [id]: [[-id]] }, 2n ** 53n + 1n, 10n ** 21n, JSON.parse('{"__proto__":1}'), 2 ** 53, 2 ** 60, 1e21, 0.12345678901234566, 9123456789012345e30];
  await direct.appendAll(name, values);
  const producer = direct.producer(name);
  await Promise.all([producer.send({ id }), producer.send(7n), producer.close()]);
  const spaced = await fetch(`${NODE}/v1/stream/${name}`, { method: "POST", headers: { Authorization: `Bearer ${TOKEN}`, "Content-Type": "application/json" }, body: `{"__proto__":\n${id}}` });
  assert.equal(spaced.status, 204);
  await direct.closeStream(name);
  const expected = [...values, { id }, 7, Object.fromEntries([["__proto__", id]])];
  assert.deepEqual(await valuesOf(name), expected);
  const [followed, worked, client] = [[], [], connect()];
  for await (const page of direct.follow(name)) followed.push(...page.values);
  await client.work("r", name, (job) => (worked.push(...job.values), client.drain()), { limit: 10 });
  assert.deepEqual([followed, worked], [expected, expected]);
});

test("each id of 64 bits keeps its value, and each large number keeps its type", async () => {
  const ids = Array.from({ length: 2000 }, (_, index) => 1234567890123456000n + BigInt(index));
  const numbers = [2 ** 53 - 1, 2 ** 53, -(2 ** 53), 1e16, 1234567890123456800, 1e20, Number.MAX_VALUE];
  const [values, name] = [[...ids, 2n ** 53n, -(2n ** 53n), 10n ** 20n, ...numbers, { numbers }], await streamOf()];
  await direct.appendAll(name, [...values, new Number(2 ** 60)]);
  const producer = direct.producer(name);
  await Promise.all([...values.map((value) => producer.send(value)), producer.close()]);
  assert.deepEqual(await valuesOf(name), [...values, 2 ** 60, ...values]);
});

test("the shortest such integers are found at each position of a page", async () => {
  const headers = { "Content-Type": "application/json", "Stream-Next-Offset": "1", "Stream-Up-To-Date": "true" };
  for (const integer of [2n ** 53n, -(2n ** 53n), 10n ** 16n]) {
    for (let spaces = 0; spaces <= 32; spaces++) {
      const client = connect({ fetch: async () => new Response(`[${" ".repeat(spaces)}${integer}]`, { headers }) });
      assert.deepEqual((await client.read("a")).values, [integer]);
    }
  }
});

test("appendAll refuses one value in place of several", async () => {
  const name = await streamOf();
  for (const value of [{ item: "book" }, "ab", new Uint8Array(2), new Map([["a", 1]]), 7, (async function* () {})()]) await assert.rejects(direct.appendAll(name, value), /TypeError: .*use append/);
  await direct.appendAll(name, new Set(["book"]));
  assert.deepEqual(await valuesOf(name), ["book"]);
});

test("a key counts, or is refused with its cause", async () => {
  const name = await streamOf();
  for (const key of [{ id: 1 }, [{}], NaN, new Date(), Promise.resolve("a"), ""]) await assert.rejects(direct.append(name, 0, { key }), /TypeError: .*a key must/);
  for (const length of [201, 9000]) await assert.rejects(direct.append(name, 0, { key: "k".repeat(length) }), { name: "ReplogError", message: /the key has \d+ bytes.* 200 / });
  for (const key of [0, "0", 7, 7n, "k".repeat(200), null, undefined]) await direct.append(name, String(key).slice(0, 4), { key });
  assert.deepEqual(await valuesOf(name), ["0", "7", "kkkk", "null", "unde"]);
});

test("a message without a key is stored once", async (t) => {
  const { url } = await relay(t, async ({ forward }, count) => (count === 1 ? (await forward(), "drop") : undefined));
  const before = await direct.appendMessage("before");
  await connect({ urls: url }).appendMessage(url, { key: null });
  await assert.rejects(direct.appendMessage(url, { key: NaN }), TypeError);
  let copies = 0;
  for await (const { text } of direct.readMessages(before)) if (text === url) copies++;
  assert.equal(copies, 1);
});

test("the one-file recipe calls only a certain failure Refused, and outlasts a cut list", async (t) => {
  const { Refused, Replog } = await import(pathToFileURL(`${CHECKOUT}/docs/recipes/replog.mjs`));
  const text = await streamOf();
  const failing = await relay(t, async ({ forward }, count) => (count === 1 ? (await forward(), html(524)) : problem(401, "unauthenticated")));
  const log = new Replog([failing.url], TOKEN);
  await assert.rejects(log.append(text, text), (error) => !(error instanceof Refused));
  await assert.rejects(log.append(text, text), Refused);

  const cutting = await relay(t, async ({ forward }, count) => (count === 1 ? { ...(await forward()), chunksUpTo: 10 } : undefined));
  const first = await fetch(`${NODE}/messages?show=messages&limit=1`, { headers: { authorization: `Bearer ${TOKEN}` } });
  assert.equal((await new Replog([cutting.url], TOKEN).follow().next()).value.sequence, (await first.json()).sequences[0]);

  const impatient = new Replog([(await relay(t, () => "drop")).url, NODE], TOKEN, 0);
  await assert.rejects(impatient.append(text, text), (error) => !(error instanceof Refused));
  assert.ok((await impatient.append(text, text)) > 0);
});
