// A worker with several handlers at once.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { NODE, TOKEN, allDone, connect, direct, eventually, html, isShared, relay, streamsOf, writesOf } from "./support.js";

const isClaim = ({ url }) => url.startsWith("/v1/claims/");
const isFinish = (request) => isShared(request) || request.method === "PUT";
const pagesOf = ({ url }) => Number(url.match(/pages=(\d+)/)?.[1] ?? 1);

/** Returns a prefix with streams that each have these jobs. */
async function jobsOf(count, ...values) {
  const names = await streamsOf(count);
  for (const value of values) await Promise.all(names.map((name) => direct.append(name, value)));
  return { names, prefix: names[0].replace(/\d+$/, "") };
}

/** Returns the streams and attempts of the jobs that are left. */
async function leftOver(prefix, count) {
  const [client, jobs] = [connect(), []];
  await client.work("r", prefix, ({ stream, attempt }) => void (jobs.push([stream, attempt]) === count && client.drain()), { concurrency: 256 });
  return jobs.sort();
}

test("32 handlers need at most one request for 4 jobs, and each stream keeps its order", async (t) => {
  const [{ names, prefix }, { url, requests }] = [await jobsOf(64, 1, 2, 3, 4), await relay(t)];
  const [client, jobs] = [connect({ urls: url }), []];
  await client.work("r", prefix, (job) => void (jobs.push(job) === 256 && client.drain()), { concurrency: 32 });
  for (const name of names) assert.deepEqual(jobs.filter(({ stream }) => stream === name).flatMap(({ values }) => values), [1, 2, 3, 4]);
  assert.ok(requests.length <= 256 / 4, `${requests.length} requests`);
  assert.deepEqual([requests.filter(isFinish).flatMap(writesOf).length, client.warnings], [256, []]);
});

test("a worker claims only for its free places, and stops while as many finishes are unanswered", async (t) => {
  const [{ prefix }, answers] = [await jobsOf(12, 1), Promise.withResolvers()];
  const { url, requests } = await relay(t, (request) => (isFinish(request) ? answers.promise : undefined));
  const [client, ends] = [connect({ urls: url }), []];
  const work = client.work("r", prefix, () => new Promise((end) => ends.push(end)), { concurrency: 4 });
  await eventually(() => ends.length === 4);
  for (const end of ends.slice(0, 3)) end();
  await eventually(() => ends.length === 7);
  ends[3]();
  await eventually(() => requests.filter(isFinish).flatMap(writesOf).length === 4);
  await streamsOf(1);
  assert.deepEqual(requests.filter(isClaim).map(pagesOf), [4, 3]);
  client.drain();
  for (const end of ends) end();
  answers.resolve();
  await work;
  assert.equal((await leftOver(prefix, 5)).length, 5);
});

test("renewals and finishes leave between two handlers that block", async () => {
  const block = () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500);
  for (const handle of [block, () => Promise.resolve().then(block)]) {
    const [{ names, prefix }, client, runs] = [await jobsOf(12, 1), connect(), []];
    // The jobs take twice as long as a lease. The last one blocks too while it asks the node what has arrived.
    let left;
    await client.work("r", prefix, async ({ stream, attempt }) => {
      if (runs.push([stream, attempt]) < 12) return handle();
      client.drain();
      left = JSON.parse(execFileSync("curl", ["-sS", "--noproxy", "*", "-H", `Authorization: Bearer ${TOKEN}`, `${NODE}/v1/pools/r?prefix=${prefix}`]));
    }, { concurrency: 12, leaseMs: 3000 });
    assert.deepEqual([runs.sort(), client.warnings, left.streams, left.running], [names.toSorted().map((name) => [name, 1]), [], 1, 1]);
  }
});

for (const [what, first, concurrency] of [["a read", (client, stream) => client.read(stream), 32], ["a timer", () => sleep(10), 32], ["a timer, beside an open claim", () => sleep(10), 40]]) {
  test(`handlers that block beyond the lease after ${what} each run once`, async () => {
    const [{ names, prefix }, client, runs] = [await jobsOf(32, 1), connect(), []];
    const work = client.work("r", prefix, async ({ stream }) => {
      runs.push(stream);
      await first(client, stream);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 220);
    }, { concurrency, leaseMs: 6000 });
    await allDone(prefix);
    await sleep(200); // the answer to a claim may be on its way
    client.drain();
    await work;
    assert.deepEqual(runs.sort(), names.toSorted());
  });
}

test("a failure, a time limit and a deleted stream each concern only their job", async () => {
  const [{ names, prefix }, client] = [await jobsOf(8, 1), connect()];
  const [deletion, started] = [Promise.withResolvers(), []];
  await client.work("r", prefix, async ({ stream, signal }) => {
    if (started.push(stream) === 8) (client.drain(), deletion.resolve(direct.delete(names[2])));
    await deletion.promise;
    if (stream === names[0]) throw new Error("no item");
    if (stream === names[1]) await once(signal, "abort");
  }, { concurrency: 8, timeLimitMs: 3000 });
  assert.deepEqual([...new Set(client.warnings.map((text) => text.split('"')[1]))].sort(), names.slice(0, 3));
  assert.deepEqual(await leftOver(prefix, 2), [[names[0], 2], [names[1], 2]]);
});

test("after the grace period, each handler is stopped and its job is released", async () => {
  const [{ names, prefix }, client] = [await jobsOf(4, 1), connect()];
  let started = 0;
  await client.work("r", prefix, ({ signal }) => (++started === 3 && client.drain(0), once(signal, "abort")), { concurrency: 4, leaseMs: 3_600_000 });
  assert.deepEqual([started, await leftOver(prefix, 4)], [3, names.map((name) => [name, 1])]);
});

test("a failure that ends the worker waits for the other handlers", async (t) => {
  const { prefix } = await jobsOf(2, 1);
  const { url, requests } = await relay(t, (request, count) => (count > 1 && isClaim(request) ? html(403) : undefined));
  const handler = () => eventually(() => requests.length > 1).then(() => streamsOf(1));
  await assert.rejects(connect({ urls: url }).work("r", prefix, handler, { concurrency: 3 }), { status: 403 });
  assert.equal(requests.filter(isFinish).flatMap(writesOf).length, 2);
});

test("wrong options end the worker", async () => {
  for (const concurrency of [0, 1.5, NaN, Infinity, "2", null]) await assert.rejects(direct.work("r", "a", assert.fail, { concurrency }), /RangeError: concurrency must/);
  await assert.rejects(direct.work("r", "a", assert.fail, { concurrency: 2, leaseMs: 1 }), { status: 400, message: /lease/ });
});

test("several workers of one client share their finishes", async (t) => {
  const [{ prefix }, { url, requests }] = [await jobsOf(8, 1), await relay(t)];
  const [client, all] = [connect({ urls: url }), Promise.withResolvers()];
  let started = 0;
  const handler = () => (++started === 8 && all.resolve(client.drain()), all.promise);
  await Promise.all(Array.from({ length: 8 }, () => client.work("r", prefix, handler)));
  assert.deepEqual(requests.filter(isFinish).map((request) => writesOf(request).length), [8]);
});
