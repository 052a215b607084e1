// A producer stores each value once and in order, with few requests and bounded memory, and hides no failure.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, direct, eventually, html, never, node, problem, project, relay, streamOf, valuesOf } from "./support.js";

const range = (length) => Array.from({ length }, (_, number) => number);

/** Returns a relay whose requests wait for its `release`, and then meet the rule. */
async function heldRelay(t, rule = () => {}) {
  let release;
  const released = new Promise((open) => (release = open));
  return { ...(await relay(t, (...args) => released.then(() => rule(...args)))), release };
}

test("the first value leaves at once, and the next ones share an append", async (t) => {
  const [name, { url, requests, release }] = [await streamOf(), await heldRelay(t)];
  const [producer, values] = [connect({ urls: url }).producer(name), [[0], ...range(297), { a: [null, "ž"] }, []]];
  await producer.send(values[0]);
  await eventually(() => requests.length > 0);
  for (const value of values.slice(1)) await producer.send(value);
  release();
  await producer.close();
  assert.deepEqual([await valuesOf(name), requests.length, (await direct.read(name)).closed], [values, 2, false]);
  await assert.rejects(producer.send(1), /the producer is closed/);
});

test("text and bytes are joined, in a stream with its settings", async () => {
  const [name, settings, bytes] = [await streamOf(), { contentType: "text/plain", ttlMs: 600_000 }, new Uint8Array([97])];
  const [text, binary] = [direct.producer(`${name}/text`, { create: settings }), direct.producer(`${name}/bytes`, { create: true })];
  await text.send("");
  await text.flush();
  await Promise.all([...["ž", bytes, "", "b"].map((value) => text.send(value)), binary.send(bytes), binary.send(bytes.buffer), bytes.fill(0)]);
  await Promise.all([text.close(), binary.close()]);
  await direct.create(`${name}/text`, settings); // fails with other settings
  const textOf = async (end) => new TextDecoder().decode((await direct.read(`${name}/${end}`)).data);
  assert.deepEqual([await textOf("text"), await textOf("bytes")], ["žab", "aa"]);
});

test("a producer without values leaves a stream with its settings, or the one that exists", async () => {
  const [name, create] = [`${await streamOf()}/new`, { contentType: "text/plain", ttlMs: 600_000 }];
  await direct.producer(name, { create }).close();
  await direct.create(name, create); // fails with other settings
  await Promise.all([direct.producer(name, { create: true }).close(), direct.producer(`${name}/2`, { create: true }).close(), direct.closeStream(`${name}/2`)]);
  await assert.rejects(connect().producer(`${name}/long`, { create: { ttlMs: 1e15 } }).close(), { status: 400 });
});

test("batches keep their interval, unless a flush or another write comes", async (t) => {
  const [name, { url, requests }] = [await streamOf(), await relay(t)];
  const client = connect({ urls: url });
  const producer = client.producer(name, { intervalMs: 3_600_000 });
  for (const number of range(20)) await producer.send(number).then(() => sleep(5));
  await producer.flush();
  await producer.send(20);
  await client.append(name, 21);
  assert.deepEqual([await valuesOf(name), requests.length], [range(22), 4]);
  assert.throws(() => client.producer(name, { intervalMs: NaN }), RangeError);
});

test("it takes and refuses the values that append does, and goes on", async () => {
  const [name, cycle] = [await streamOf(), {}];
  const producer = direct.producer(name);
  cycle.self = cycle;
  await producer.send({ at: new Date(0), none: undefined, list: [undefined], own: { toJSON: () => 1 } });
  for (const value of [undefined, NaN, [Symbol()], { a: [new Map()] }, { a: new Date(NaN) }, { toJSON: () => NaN }, cycle, new Uint8Array(1)]) {
    await assert.rejects(producer.send(value), TypeError);
  }
  await producer.send("\ud83d");
  await producer.close();
  assert.deepEqual(await valuesOf(name), [{ at: "1970-01-01T00:00:00.000Z", list: [null], own: 1 }, "\ud83d"]);
});

test("lost requests and responses double nothing", async (t) => {
  const fates = [() => {}, () => "drop", (forward) => forward().then(() => "drop"), (forward) => forward().then(() => html(504))];
  const [name, { url }] = [await streamOf(), await relay(t, ({ forward }, count) => fates[count % 4](forward))];
  const producer = connect({ urls: url }).producer(name);
  for (const number of range(300)) {
    await producer.send(number);
    if (number % 50 === 0) await producer.flush();
  }
  await producer.close();
  assert.deepEqual(await valuesOf(name), range(300));
});

test("in an outage, the buffer fills and send waits; no request exceeds 1 MiB", async (t) => {
  let [isDown, accepted] = [true, 0];
  const [name, { url, requests }] = [await streamOf(), await relay(t, () => (isDown ? problem(503, "no-quorum") : undefined))];
  const producer = connect({ urls: url }).producer(name);
  const writing = (async () => {
    for (; accepted < 100; accepted++) await producer.send([accepted, "注".repeat(33_000)]);
  })();
  await eventually(() => requests.length > 3);
  assert.ok(accepted > 20 && accepted * 99_000 < 4 << 20, `${accepted} values`);
  await assert.rejects(producer.flush({ signal: AbortSignal.timeout(10) }), { name: "OutcomeUnknownError", stored: 0 });
  isDown = false;
  await writing;
  await producer.close();
  assert.deepEqual((await valuesOf(name)).map(([number]) => number), range(100));
  assert.ok(requests.every(({ body }) => Buffer.byteLength(body) < 1 << 20));
});

test("after a failure, nothing is sent, and every call throws", async (t) => {
  const [name, { url, requests }] = [await streamOf(), await relay(t, (_, count) => (count === 2 ? sleep(50, html(400)) : undefined))];
  const client = connect({ urls: url });
  const producer = client.producer(name);
  await producer.send(0);
  await producer.flush();
  const sends = await Promise.allSettled(range(10).map(() => producer.send("x".repeat(900_000))));
  assert.equal(sends.at(-1).reason.stored, 1);
  const error = { name: "ReplogError", status: 400, stored: 1, message: /the first 1 of 11 values are surely stored/ };
  for (const call of ["flush", "send", "close", "send"]) await assert.rejects(producer[call]({}), error);
  assert.deepEqual([await valuesOf(name), requests.length, client.warnings.length], [[0], 2, 1]);
});

test("the error keeps its class", async () => {
  const producer = connect().producer(`${await streamOf()}/absent`);
  await producer.send(1);
  await assert.rejects(producer.close(), { name: "NotFoundError", stored: 0 });
});

test("the producer's signal gives its values up", async (t) => {
  const [name, { url, requests }, end] = [await streamOf(), await relay(t, never), new AbortController()];
  const producer = connect({ urls: url }).producer(name, { signal: end.signal });
  await producer.send(1);
  await eventually(() => requests.length > 0);
  await producer.send(2);
  end.abort();
  await assert.rejects(producer.close(), { name: "OutcomeUnknownError", stored: 0 });
  assert.equal(requests.length, 1);
});

test("values and other writes keep the order of the calls, so closeStream and delete flush first", async () => {
  const [name, client] = [`${await streamOf()}/new`, connect()];
  const producer = client.producer(name, { create: true });
  const calls = [client.producer(name, { create: true }).send("deleted"), client.delete(name), producer.send(0), client.append(name, 1)];
  await Promise.all([...calls, ...range(60).map((number) => producer.send([number + 2, "x".repeat(100_000)])), client.closeStream(name)]);
  assert.deepEqual((await valuesOf(name)).map((value) => value[0] ?? value), range(62));
});

test("a failure that nobody has seen stops closeStream once", async (t) => {
  for (const isEarlier of [false, true]) {
    const [name, { url }] = [await streamOf(), await relay(t, (_, count) => (count === 1 ? html(400) : undefined))];
    const client = connect({ urls: url });
    await client.producer(name).send(1);
    if (isEarlier) await eventually(() => client.warnings.length > 0);
    await assert.rejects(client.closeStream(name), { stored: 0 });
    assert.equal((await direct.read(name)).closed, false);
    await client.closeStream(name);
  }
});

test("a client keeps the latest 1000 failures that nobody has seen", async () => {
  const [name, client] = [await streamOf(), connect()];
  for (const number of range(1001)) await client.producer(`${name}/${number}`, { signal: AbortSignal.abort() }).send(1);
  await eventually(() => client.warnings.length === 1001);
  await client.delete(`${name}/0`);
  await assert.rejects(client.delete(`${name}/1`), { stored: 0 });
});

test("a program stores its values before it ends, and fails with a warning if it exits before that", async (t) => {
  const name = await streamOf();
  const source = `
    import { Client } from "replog";
    const producer = new Client({ onWarning: (text) => console.log(text) }).producer("${name}");
    await producer.send(process.argv[2]);
    process.on("exit", () => console.log("a later listener"));
    if (process.argv[2] === "flush") await producer.flush();
    if (process.argv[2] !== "end") process.exit(...process.argv.slice(3).map(Number));`;
  const directory = project(t, { "package.json": "{}", "main.mjs": source });
  for (const [runtime, ...options] of [[process.execPath], [process.env.BUN], [process.env.DENO, "run", "--allow-all"]]) {
    for (const [own, expected] of [[[], 1], [["0"], 1], [["7"], 7]]) {
      const { status, stdout, stderr } = spawnSync(runtime, [...options, "main.mjs", "exit", ...own], { cwd: directory, encoding: "utf8" });
      assert.match(stdout, /^[^\n]*has ended before close.*the first 0 of 1 values.*\na later listener\n$/, stderr);
      assert.equal(status, expected, runtime);
    }
  }
  assert.equal(await node(directory, ["main.mjs", "flush"]), "a later listener");
  assert.deepEqual([await node(directory, ["main.mjs", "end"]), await valuesOf(name)], ["a later listener", ["flush", "end"]]);
});
