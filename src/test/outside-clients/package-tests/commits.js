// A commit stores all its writes or none, once, and job.finish adds a job's position to it.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { allDone, connect, direct, eventually, html, inState, isShared, problem, relay, startWorker, streamOf, streamsOf, valuesOf, writesOf } from "./support.js";

const isClaim = ({ url }) => url.startsWith("/v1/claims/");
const endOf = async (name) => (await direct.info(name)).offset;
const loseResponse = async ({ forward }) => (await forward(), "drop");

/** Returns a rule for a relay that applies only to the first commit. */
function firstCommit(rule) {
  let count = 0;
  return (request) => (isShared(request) && ++count === 1 ? rule(request) : undefined);
}

/** Runs a worker for one job. Returns its warnings, and the paths of its requests other than claims. */
async function runOnce(t, name, handler, rule, options) {
  const { url, requests } = await relay(t, rule);
  const client = connect({ urls: url });
  await client.work("r", name, (job) => (client.drain(90_000), handler(job)), options);
  return { warnings: client.warnings.map((text) => text.replace(`"${name}": `, "")), paths: requests.filter((one) => !isClaim(one)).map(({ url }) => url) };
}

test("a commit stores each kind of write with one request", async (t) => {
  const [read, { url, requests }] = [await streamOf(1), await relay(t)];
  const [names, end] = [["json", "bytes", "text", "empty"].map((kind) => `${read}/${kind}`), await endOf(read)];
  const offsets = await connect({ urls: url }).commit([
    { stream: names[0], append: [2n ** 60n, [3]], at: "-1", create: { ttlMs: 59_500 }, close: true },
    { stream: names[1], append: new Uint8Array([0, 255]), create: true },
    { stream: names[2], append: "ä", create: { contentType: "text/plain" } },
    { stream: names[3], create: true },
    { stream: read, at: end },
    { stream: read, reader: "r", from: "-1", position: end },
  ]);
  const pages = await Promise.all([...names, read].map((name) => direct.read(name)));
  assert.deepEqual(offsets, [...pages.map(({ offset }) => offset), end]);
  assert.deepEqual(pages.map(({ values, data }) => [...values, ...data]), [[2n ** 60n, [3]], [0, 255], [0xc3, 0xa4], [], [1]]);
  assert.deepEqual([pages[0].closed, (await direct.info(names[0])).ttlMs, requests.length], [true, 60_000, 1]);
  assert.equal((await direct.pools.show("r", read)).behind.some(({ name }) => name === read), false);
});

test("a refusal names each failed write, and stores nothing", async () => {
  const [moved, closed] = [await streamOf(1), await streamOf()];
  await direct.closeStream(closed);
  const writes = [{ stream: `${moved}/new`, create: true }, { stream: moved, at: "-1" }, { stream: `${moved}/absent` }, { stream: closed }].map((write) => ({ ...write, append: [2] }));
  const error = await direct.commit(writes).then(assert.fail, (thrown) => thrown);
  assert.deepEqual([error.name, error.stream, error.problem.offset], ["OffsetMismatchError", moved, await endOf(moved)]);
  assert.deepEqual(Array.from(error.failed, ([index, { name }]) => [index, name]), [[1, "OffsetMismatchError"], [2, "NotFoundError"], [3, "StreamClosedError"]]);
  for (const index of error.failed.keys()) assert.ok(error.message.includes(`write ${index} to ${writes[index].stream}: `), error.message);
  await assert.rejects(valuesOf(writes[0].stream), { name: "NotFoundError" });
  await assert.rejects(direct.commit(writes.slice(3)), { name: "StreamClosedError" });
});

test("after a lost response, a commit is stored once", async (t) => {
  const [name, { url, requests }] = [await streamOf(), await relay(t, firstCommit(loseResponse))];
  const at = await endOf(name);
  const offsets = await connect({ urls: url }).commit([{ stream: `${name}/new`, append: [1], create: true }, { stream: name, append: [2], at }]);
  assert.deepEqual([offsets, await valuesOf(`${name}/new`), await valuesOf(name)], [[await endOf(`${name}/new`), at], [1], [2]]);
  assert.deepEqual(writesOf(requests[1]).map((write) => "producer" in write), [false, true]);
});

test("a seller who passes each offset on sells no item twice after a lost response", async (t) => {
  const stock = await streamOf({ added: 2 });
  const sell = (client, at) => client.commit([{ stream: stock, append: [{ sold: 1 }], at }]);
  const { url } = await relay(t, firstCommit(async ({ forward }) => (await forward(), await sell(direct, await endOf(stock)), "drop")));
  const seller = connect({ urls: url });
  const [at] = await sell(seller, await endOf(stock));
  await assert.rejects(sell(seller, at), { name: "OffsetMismatchError" });
  assert.deepEqual(await valuesOf(stock), [{ added: 2 }, { sold: 1 }, { sold: 1 }]);
});

test("commits without a key push no key out of a stream", async (t) => {
  const [stock, { url, requests }] = [await streamOf(), await relay(t)];
  const client = connect({ urls: url });
  const deliver = () => direct.commit([{ stream: stock, append: ["delivery"] }], { key: "delivery-1" });
  await deliver();
  for (let order = 0; order < 1100; order++) await client.commit([{ stream: stock, append: [order] }]);
  await deliver();
  assert.deepEqual([(await valuesOf(stock)).length, new Set(requests.map((request) => writesOf(request)[0].producer.id)).size], [1101, 1]);
});

test("a key is that of an append, and covers all writes", async () => {
  const name = await streamOf();
  const end = await direct.append(name, 2, { key: "ä 7" });
  assert.deepEqual(await direct.commit([{ stream: name, append: [2] }, { stream: `${name}/new`, append: [1], create: true }], { key: "ä 7" }), [end, "-1"]);
  await assert.rejects(valuesOf(`${name}/new`), { name: "NotFoundError" });
});

test("a commit that only has new streams is stored once if its request is lost", async (t) => {
  const [name, { url }] = [await streamOf(), await relay(t, firstCommit(() => "drop"))];
  const streams = [`${name}/order`, `${name}/invoice`];
  const offsets = await connect({ urls: url }).commit(streams.map((stream) => ({ stream, append: [1], create: true })));
  assert.deepEqual([offsets, await Promise.all(streams.map(valuesOf))], [await Promise.all(streams.map(endOf)), [[1], [1]]]);
});

test("and also if its response is lost, and its stream is gone or closed", async (t) => {
  const other = await streamOf();
  for (const end of ["delete", "closeStream"]) {
    const stream = `${other}/${end}`;
    const { url } = await relay(t, firstCommit(async ({ forward }) => (await forward(), await direct[end](stream), "drop")));
    await connect({ urls: url }).commit([{ stream, append: [1], create: true }, { stream: other, append: [end], create: true }]);
  }
  await assert.rejects(valuesOf(`${other}/delete`), { name: "NotFoundError" });
  assert.deepEqual(await valuesOf(other), ["delete", "closeStream"]);
});

test("a proxy's refusal does not look like a missing stream", async (t) => {
  for (const answer of [problem(404, "not-found"), html(404), html(405)]) {
    const { url } = await relay(t, () => answer);
    await assert.rejects(connect({ urls: url }).commit([{ stream: "a", append: [1] }]), { name: "ReplogError", message: /^a proxy .* POST \/v1\/writes/ });
  }
});

test("bad writes are refused without a request", async (t) => {
  const { url, requests } = await relay(t);
  const changes = [{}, { append: { one: 1 } }, { append: "text" }, { append: [NaN] }, { append: [], create: true }, { append: new Uint8Array(), close: true }, { apend: [1], at: "-1" }];
  changes.push({ at: null }, { at: "" }, { append: [1], key: "" }, { create: { ttl: 1 } }, { create: { ttlMs: NaN } }, { reader: "r", position: "-1" });
  for (const writes of [[], [null], [{ append: [1] }], { stream: "a", append: [1] }, ...changes.map((change) => [{ stream: "a", ...change }])]) {
    await assert.rejects(connect({ urls: url }).commit(writes), { name: "TypeError", message: /^a: |a commit|a write/ });
  }
  assert.deepEqual(requests, []);
});

test("commits, appends and a producer keep their order in each stream, and a commit shares no request", async (t) => {
  const [[a, b, c], { url, requests }] = [await streamsOf(3), await relay(t)];
  const [client, cancelled] = [connect({ urls: url }), new AbortController()];
  const commit = (value, names, options) => client.commit(names.map((stream) => ({ stream, append: [value] })), options);
  const producer = client.producer(a);
  const calls = [producer.send(1), commit(2, [a, b]), commit(0, [c]), client.append(b, 3), commit(4, [b, a])];
  calls.push(assert.rejects(commit("never", [c, a], { signal: cancelled.signal }), { name: "AbortError" }), producer.send(5), client.append(c, 6));
  cancelled.abort();
  await Promise.all([...calls, producer.close()]);
  assert.deepEqual(await Promise.all([a, b, c].map(valuesOf)), [[1, 2, 4, 5], [2, 3, 4], [0, 6]]);
  assert.deepEqual(requests.filter(({ body }) => body.includes('"atomic"')).map((request) => writesOf(request).length), [1, 2, 2]);
});

test("a handler can decide again after a refusal, and nothing follows its finish", async (t) => {
  const [name, stream] = [await streamOf("job"), await streamOf("first")];
  const { paths, warnings } = await runOnce(t, name, async (job) => {
    await assert.rejects(job.finish([{ stream, append: ["stale"], at: "-1" }]), { name: "OffsetMismatchError" });
    assert.deepEqual(await job.finish([{ stream, append: ["effect"] }]), [await endOf(stream)]);
    assert.throws(() => job.defer({ delayMs: 1 }), /cannot follow job.finish/);
    await assert.rejects(job.finish([]), /cannot follow job.finish/);
    await sleep(1200); // a renewal would be due
    throw new Error("afterwards");
  }, undefined, { leaseMs: 3000 });
  assert.deepEqual([paths.at(-1), warnings], ["/v1/writes", ["the job is done, but its handler has then failed: Error: afterwards"]]);
  assert.deepEqual([await valuesOf(stream), (await direct.pools.show("r", name)).appends], [["first", "effect"], 0]);
});

test("of a frozen worker and its successor, exactly one commits", async (t) => {
  const [name, stream, thaw] = [await streamOf("job"), await streamOf(), Promise.withResolvers()];
  let finish;
  const frozen = runOnce(t, name, (job) => (finish = job.finish([{ stream, append: ["frozen"] }])), (request) => (isClaim(request) ? undefined : thaw.promise), { leaseMs: 1000 });
  await eventually(() => finish !== undefined);
  startWorker(t, name, (job) => job.finish([{ stream, append: ["successor"] }]));
  await allDone(name);
  thaw.resolve();
  await assert.rejects(finish, { name: "JobLostError", stream: name });
  assert.deepEqual([(await frozen).warnings.filter((text) => text.includes("failed")), await valuesOf(stream)], [[], ["successor"]]);
});

test("after a lost response, the job is done and has not failed", async (t) => {
  const [name, stream] = [await streamOf("job"), await streamOf()];
  const run = await runOnce(t, name, async (job) => assert.deepEqual(await job.finish([{ stream, append: ["effect"] }]), ["-1"]), firstCommit(loseResponse));
  assert.deepEqual([run, await valuesOf(stream)], [{ warnings: [], paths: ["/v1/writes", "/v1/writes"] }, ["effect"]]);
});

test("a caught unknown outcome does not end the job", async (t) => {
  const name = await streamOf("job");
  await runOnce(t, name, (job) => assert.rejects(job.finish([]), { name: "OutcomeUnknownError" }), firstCommit(() => problem(500, "internal")));
  assert.equal((await inState(name, "failing")).error, "the outcome of job.finish is unknown");
});

test("a deleted job stores nothing", async (t) => {
  const [name, stream] = [await streamOf("job"), await streamOf()];
  const { paths, warnings } = await runOnce(t, name, (job) => direct.delete(name).then(() => job.finish([{ stream, append: ["effect"] }])));
  assert.deepEqual([paths, warnings.length, await valuesOf(stream)], [["/v1/writes"], 1, []]);
  assert.match(warnings[0], /job.finish has stored nothing/);
});

test("the worker waits for a finish that the handler has not awaited", async (t) => {
  const [name, stream] = [await streamOf("job"), await streamOf("first")];
  const finishAt = (at) => (job) => void Promise.allSettled([job.finish([{ stream, append: ["effect"], at }])]);
  await runOnce(t, name, finishAt("-1"));
  assert.match((await inState(name, "failing")).error, /^write 0 to /);
  assert.deepEqual([await runOnce(t, name, finishAt()), await valuesOf(stream)], [{ warnings: [], paths: ["/v1/writes"] }, ["first", "effect"]]);
});
