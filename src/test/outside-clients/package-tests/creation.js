// An append that creates its stream.
import assert from "node:assert/strict";
import { test } from "node:test";
import { connect, direct, eventually, relay, streamOf, valuesOf } from "./support.js";

/** Returns a client whose first request is stored, and loses its response after `meanwhile`. */
async function losingFirst(t, meanwhile) {
  return connect({ urls: (await relay(t, ({ forward }, count) => (count === 1 ? forward().then(meanwhile).then(() => "drop") : undefined))).url });
}

test("a repetition does not bring back a stream that a consumer has deleted", async (t) => {
  for (const name of [await streamOf(0), `${await streamOf()}/new`]) {
    for (const key of [undefined, "key"]) {
      const client = await losingFirst(t, () => direct.delete(name));
      assert.equal(await client.append(name, 2, { create: true, key }), "-1");
      await assert.rejects(valuesOf(name), { name: "NotFoundError" });
      await client.append(name, 2, { create: true, key }); // a later call is no repetition
      assert.deepEqual(await valuesOf(name), [2]);
    }
  }
});

test("nor does it reach a stream that somebody has created again, where a producer then stops", async (t) => {
  const name = `${await streamOf()}/new`;
  const producer = (await losingFirst(t, () => direct.delete(name).then(() => direct.create(name)))).producer(name, { create: true });
  await producer.send(1);
  await producer.flush();
  await producer.send(2);
  await assert.rejects(producer.close(), { name: "GoneError", stored: 0 });
  assert.deepEqual(await valuesOf(name), []);
});

test("an append with create does not hide from a producer that its stream was deleted", async () => {
  for (const recreate of [(client, name) => client.append(name, 2, { create: true }), (client, stream) => client.commit([{ stream, append: [2], create: true }])]) {
    const [name, client] = [await streamOf(), connect()];
    const producer = client.producer(name);
    await producer.send(1);
    await producer.flush();
    await direct.delete(name);
    await recreate(client, name);
    await producer.send(3);
    await assert.rejects(producer.flush(), { name: "GoneError", stored: 0 });
    assert.deepEqual(await valuesOf(name), [2]);
  }
});

test("a repetition creates the stream if the first request is lost", async (t) => {
  const [name, { url, requests }] = [`${await streamOf()}/new`, await relay(t, (_, count) => ([1, 4].includes(count) ? "drop" : undefined))];
  const client = connect({ urls: url });
  await client.append(name, 1, { create: true });
  await client.delete(name);
  await client.append(name, 2, { create: true });
  assert.deepEqual([await valuesOf(name), requests.length], [[2], 5]);
});

test("the age of a call is that of each attempt", async (t) => {
  let now = Date.now();
  t.mock.method(Date, "now", () => now);
  const { url, requests } = await relay(t, (_, count) => (count < 3 ? ((now += 50_000), "drop") : { status: 204, headers: { "stream-next-offset": "-1" }, body: "" }));
  await connect({ urls: url }).append("a", 1, { create: true });
  assert.deepEqual(requests.map(({ headers }) => JSON.parse(headers["replog-create"]).callAgeMs), [undefined, 50_000, 100_000]);
});

test("a refused append leaves no empty stream", async () => {
  const [other, name] = [await streamOf(1), `${await streamOf()}/new`];
  await assert.rejects(direct.append(name, 1, { create: true, at: (await direct.info(other)).offset }), { name: "OffsetMismatchError" });
  await assert.rejects(valuesOf(name), { name: "NotFoundError" });
});

test("behind a proxy that drops the header Replog-Create, the stream gets its settings too", async (t) => {
  const [name, { url }] = [`${await streamOf()}/new`, await relay(t, ({ headers }) => void delete headers["replog-create"])];
  await connect({ urls: url }).append(name, 1, { create: { ttlMs: 600_000 } });
  assert.deepEqual([await valuesOf(name), (await direct.info(name)).ttlMs], [[1], 600_000]);
});

test("an expired stream returns with its settings", async () => {
  const [name, settings] = [`${await streamOf()}/brief`, { contentType: "text/plain", ttlMs: 600_000 }];
  await direct.create(name, { ...settings, ttlMs: 1000 });
  await eventually(async () => (await direct.listStreams(name).next()).done);
  await direct.append(name, "a", { create: settings });
  await direct.create(name, settings); // fails with other settings
  assert.deepEqual([...(await direct.read(name)).data], [97]);
});

test("refused caps are the error", async () => {
  await assert.rejects(direct.appendAll(`${await streamOf()}/capped`, [1], { create: { maxAppends: 5 } }), { status: 409, message: /compaction/ });
});

test("wrong settings are refused before a request", async () => {
  const client = connect({ fetch: assert.fail, patienceMs: 0 });
  await assert.rejects(client.append("a", 1, { create: { ttl: 1 } }), { name: "TypeError", message: /no setting ttl;/ });
  for (const ttlMs of [0, -1, NaN, Infinity, "1"]) await assert.rejects(client.create("a", { ttlMs }), /TypeError: a: ttlMs must be a number above 0/);
  for (const cap of ["maxAppends", "maxBytes"]) await assert.rejects(client.create("a", { [cap]: 1.5 }), /TypeError: a: max\w+ must be a whole number from 1 on/);
  await assert.rejects(client.appendAll("a", [1], { create: { contentType: "text/plain" } }), TypeError);
});
