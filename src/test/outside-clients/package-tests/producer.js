// A client's one id serves all streams, and each append is still stored once and in order.
import assert from "node:assert/strict";
import { test } from "node:test";
import { connect, direct, isShared, relay, streamOf, valuesOf, writesOf } from "./support.js";

const MARKED = /^replog:[0-9a-f]{32}$/;
const UNKNOWN = { name: "OutcomeUnknownError" };
const idsOf = (requests) => [...new Set(requests.flatMap(writesOf).map(({ producer, headers }) => producer?.id ?? headers["producer-id"]))];

/** Makes a stream forget its producers. */
async function recreate(name) {
  await direct.delete(name);
  await direct.create(name);
}

/** Makes a client forget its streams. Its relay must answer for the streams "elsewhere". */
const appendElsewhere = (client) => Promise.all(Array.from({ length: 1000 }, (_, number) => client.append(`elsewhere/${number}`, 1)));

function answerElsewhere(request) {
  if (isShared(request)) return { status: 200, body: JSON.stringify({ results: writesOf(request).map(() => ({ status: 200, offset: "1" })) }) };
  return request.url.includes("/elsewhere/") ? { status: 200, headers: { "stream-next-offset": "1" }, body: "" } : undefined;
}

test("only a client that gives up within five minutes marks its id, and no key is a marked id", async (t) => {
  const [name, { url, requests }] = [await streamOf(), await relay(t)];
  for (const patienceMs of [undefined, 300_000, 300_001]) await connect({ urls: url, patienceMs }).append(name, 1);
  await connect({ urls: url }).append(name, 1, { key: `replog:${"a".repeat(32)}` });
  assert.deepEqual(idsOf(requests).map((id) => MARKED.test(id)), [true, true, false, false]);
});

test("a stream that the client has forgotten gets a higher epoch, also after a failure", async (t) => {
  const [name, { url, requests }] = [await streamOf(), await relay(t, answerElsewhere)];
  const client = connect({ urls: url });
  await client.append(name, 1);
  await assert.rejects(client.append(name, "refused", { at: "-1" }), { name: "OffsetMismatchError" });
  await client.append(name, 2);
  await appendElsewhere(client);
  await client.append(name, 3);
  assert.deepEqual([await valuesOf(name), idsOf(requests).length, requests.at(-1).headers["producer-seq"]], [[1, 2, 3], 1, "0"]);
});

test("a failed append does not arrive after the next one", async (t) => {
  const [name, { url, requests }] = [await streamOf(), await relay(t, (request, count) => (count === 1 ? "drop" : answerElsewhere(request)))];
  const client = connect({ urls: url, patienceMs: 0 });
  await assert.rejects(client.append(name, "late"), UNKNOWN);
  await appendElsewhere(client);
  await client.append(name, "next");
  assert.deepEqual([(await requests[0].forward()).status, await valuesOf(name)], [403, ["next"]]);
});

test("copies from one snapshot lose no append in a stream that is new to both", async (t) => {
  let now = Date.now();
  t.mock.method(Date, "now", () => now);
  const [name, { url, requests }] = [await streamOf(), await relay(t, answerElsewhere)];
  // With the same time and random numbers, the first append leaves both clients in the same state.
  const random = t.mock.method(crypto, "getRandomValues", (array) => array.fill(7));
  const [first, second] = [connect({ urls: url }), connect({ urls: url })];
  for (const client of [first, second]) await client.append("elsewhere/before", 1);
  now += 1;
  await first.append(name, 1);
  random.mock.mockImplementation((array) => array.fill(8)); // in the same millisecond
  await second.append(name, 2);
  await first.append(name, 3); // is fenced, and takes a new id
  await second.append(name, 4);
  await first.append("elsewhere/after", 5);
  const [shared, own] = idsOf(requests);
  assert.deepEqual(requests.slice(-4).map(({ headers }) => headers["producer-id"]), [shared, own, shared, shared]);
  assert.deepEqual(await valuesOf(name), [1, 2, 3, 4]);
});

test("a copy whose number is taken says so, and goes on with a new id", async (t) => {
  const [name, first, second] = [await streamOf(), connect(), connect()];
  const random = t.mock.method(crypto, "getRandomValues", (array) => array.fill(7));
  await first.append(name, 1);
  random.mock.mockImplementation((array) => array.fill(random.mock.callCount() === 1 ? 7 : 8));
  await assert.rejects(second.append(name, "dropped"), { ...UNKNOWN, message: /snapshot/ });
  for (const [number, client] of [second, first, second, first].entries()) await client.append(name, number + 2);
  assert.deepEqual(await valuesOf(name), [1, 2, 3, 4, 5]);
});

test("epochs rise and stay in range whatever the clock does", async (t) => {
  let now = 0;
  t.mock.method(Date, "now", () => now);
  t.mock.method(crypto, "getRandomValues", (array) => array.fill(123_007));
  const { url, requests } = await relay(t, answerElsewhere);
  const client = connect({ urls: url });
  for (now of [100, 102, 102, 0, 103, 8e15, 8e15, 104]) await client.append(`elsewhere/${requests.length}`, 1);
  const epochs = requests.map(({ headers }) => headers["producer-epoch"]);
  assert.deepEqual(epochs, [0, 2007, 2008, 2009, 3007, 2 ** 52, 2 ** 52 + 1, 2 ** 52 + 2].map(String));
});

test("a forgotten producer goes on with its id", async (t) => {
  const [name, { url, requests }] = [await streamOf(), await relay(t)];
  const client = connect({ urls: url });
  await client.append(name, 1);
  await recreate(name);
  for (const value of [2, 3]) await client.append(name, value);
  assert.deepEqual([await valuesOf(name), idsOf(requests).length], [[2, 3], 1]);
});

test("after an idle time, it does so also beside a lost response", async (t) => {
  let now = Date.now();
  t.mock.method(Date, "now", () => now);
  const [name, { url }] = [await streamOf(), await relay(t, ({ forward }, count) => (count === 2 ? forward().then(() => "drop") : undefined))];
  const client = connect({ urls: url });
  await client.append(name, 1);
  await recreate(name);
  now += 600_000;
  await client.append(name, 2);
  assert.deepEqual(await valuesOf(name), [2]);
});

test("a producer that is forgotten between two attempts does not append again", async (t) => {
  const name = await streamOf();
  const { url } = await relay(t, ({ forward }, count) => (count === 2 ? forward().then(() => recreate(name)).then(() => "drop") : undefined));
  const client = connect({ urls: url });
  await client.append(name, 1);
  await assert.rejects(client.append(name, 2), UNKNOWN);
  assert.deepEqual(await valuesOf(name), []);
});
