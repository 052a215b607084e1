// Jobs that wait or give up, and the calls that show and repair their pool.
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { allDone, connect, direct, eventually, inState, problem, relay, startWorker, streamOf, streamsOf } from "./support.js";

const actionsOf = (requests, action) => requests.filter(({ url }) => url.startsWith("/v1/leases/")).map(({ body }) => JSON.parse(body)).filter((one) => one.action === action);
const assertNear = (ms, expected) => assert.ok(Math.abs(ms - expected) < 90_000, `${ms} ms`);
const fail = () => assert.fail("down");

test("a deferred job returns after its time, as a first attempt", async (t) => {
  const [name, runs] = [await streamOf("a"), []];
  const waits = [() => ({ delayMs: 299.5 }), () => ({ until: new Date(Date.now() + 300) }), () => ({ delayMs: -5 })];
  const { warnings } = startWorker(t, name, ({ attempt, defer }) => {
    runs.push({ attempt, time: Date.now() });
    if (waits.length > 0) defer(waits.shift()());
  }, { concurrency: 2 });
  await allDone(name);
  assert.deepEqual([runs.map(({ attempt }) => attempt), warnings], [[1, 1, 1, 1], []]);
  for (const index of [1, 2]) assert.ok(runs[index].time - runs[index - 1].time >= 299);
});

test("defer and expiresAt take the values of Temporal, and refuse those out of range", async (t) => {
  const [name, { url, requests }] = [await streamOf("a"), await relay(t)];
  const time = Temporal.ZonedDateTime.from("2100-01-31T13:00:00[+01:00]");
  const waits = [{ until: time }, { until: time.toInstant() }, { delayMs: Temporal.Duration.from({ weeks: 1, hours: 1, microseconds: 1 }) }];
  let job;
  startWorker(t, name, (claimed) => (job = claimed).defer(waits.shift()), { urls: url });
  for (let count = 1; count <= 3; count++) {
    await eventually(() => actionsOf(requests, "defer").length === count);
    await inState(name, "deferred");
    if (count < 3) await direct.pools.retryStream("r", name, "-1");
  }
  assert.deepEqual(actionsOf(requests, "defer").map(({ until, delayMs }) => until ?? delayMs), ["2100-01-31T12:00:00.000Z", "2100-01-31T12:00:00.000Z", 608_400_001]);
  const tooFar = [{ until: new Date(8.64e15) }, { until: time.add({ years: 8000 }) }, { until: Temporal.Now.zonedDateTimeISO().add({ years: 101 }) }, { delayMs: 1e300 }, ...[{ months: 1 }, { days: 40_000 }].map((parts) => ({ delayMs: Temporal.Duration.from(parts) }))];
  for (const options of tooFar) assert.throws(() => job.defer(options), /RangeError: (delayMs|until) must /);
  assert.throws(() => job.defer({ until: time.toPlainDateTime() }), /TypeError: until must /);

  for (const [expiresAt, expected] of [[time.add({ days: 1 }), "2100-02-01T12:00:00Z"], [time.toInstant(), "2100-01-31T12:00:00Z"]]) {
    await direct.setLifetime(name, { expiresAt });
    assert.equal((await direct.info(name)).expiresAt, expected);
  }
  await assert.rejects(direct.setLifetime(name, { expiresAt: time.add({ years: 8000 }) }), /RangeError: .*expiresAt must lie in the years 0 to 9999/);
});

test("a stack overflow fails only its job, which has one append by default", async (t) => {
  const [name, pages] = [await streamOf("book", "bad", "lamp"), []];
  const overflow = () => overflow() + 1;
  startWorker(t, name, ({ values }) => void (pages.push(values) && values.includes("bad") && overflow()), { maxAttempts: 2, pauseMs: () => 0 });
  const { from, error } = await inState(name, "parked");
  await direct.pools.skip("r", name, from);
  await allDone(name);
  assert.deepEqual([error.split(":")[0], pages], ["RangeError", [["book"], ["bad"], ["bad"], ["lamp"]]]);
});

test("each job begins in the context of the call to work", async () => {
  for (const concurrency of [1, 4]) {
    const [names, tenant, client, seen] = [await streamsOf(8), new AsyncLocalStorage(), connect(), []];
    await Promise.all(names.map((name) => direct.append(name, 1)));
    const handler = ({ stream }) => {
      if (seen.push(tenant.getStore()) === 8) client.drain();
      tenant.enterWith(stream);
    };
    await tenant.run("nobody", () => client.work("r", names[0].slice(0, -1), handler, { concurrency }));
    assert.deepEqual(seen, Array(8).fill("nobody"));
  }
});

test("an append wakes a job, which then has that append", async (t) => {
  const [name, seen] = [await streamOf("placed"), []];
  startWorker(t, name, (job) => {
    seen.push(job.values);
    if (!job.values.includes("paid")) job.defer({ delayMs: 900_000, wakeOnAppend: true });
  });
  assertNear((await inState(name, "deferred")).retryInMs, 900_000);
  await direct.append(name, "paid");
  await allDone(name);
  assert.deepEqual(seen, [["placed"], ["placed", "paid"]]);
});

test("an error after a defer is a failure, and a late or wrong call throws", async (t) => {
  const name = await streamOf("a");
  let job;
  startWorker(t, name, (claimed) => {
    (job = claimed).defer({ delayMs: 900_000 });
    throw new Error("no item");
  }, { pauseMs: (attempt) => 7_200_000 * attempt });
  const { error, attempt, retryInMs } = await inState(name, "failing");
  assert.deepEqual([error, attempt], ["Error: no item", 1]);
  assertNear(retryInMs, 7_200_000);
  assert.throws(() => job.park("late"), /the handler has ended/);
  const wrong = [5, {}, { delay: 1 }, { delayMs: 1, until: new Date() }, { delayMs: NaN }, { delayMs: "1" }, { until: 5 }, { until: new Date(NaN) }, { delayMs: 1, wakeOnAppend: "no" }];
  for (const options of wrong) assert.throws(() => job.defer(options), /TypeError: (defer|delayMs|until|wakeOnAppend) /);
  assert.throws(() => job.park(), /TypeError: park takes/);
  assert.deepEqual(Object.values(job).filter((member) => typeof member === "function"), []);
});

test("a job is parked after its attempts, until a replay", async (t) => {
  const [name, attempts] = [await streamOf("a"), []];
  startWorker(t, name, ({ attempt }) => attempts.push(attempt) > 3 || fail(), { maxAttempts: 3, pauseMs: () => 0 });
  await inState(name, "parked");
  assert.equal(await direct.pools.retry("r", name), 1);
  await allDone(name);
  assert.deepEqual(attempts, [1, 2, 3, 1]);
});

test("a parked job can be skipped, and its pool forgotten", async (t) => {
  const [name, { pools }] = [await streamOf("bad"), direct];
  const listed = async () => (await pools.list()).filter(({ prefix }) => prefix === name).map(({ parked }) => parked);
  const worker = startWorker(t, name, (job) => job.park("no address"));
  const { from, error } = await inState(name, "parked");
  assert.deepEqual([from, error, await listed()], ["-1", "no address", [1]]);
  const { page, offset } = await pools.skip("r", name, from);
  assert.deepEqual([page.values, offset], [["bad"], (await direct.info(name)).offset]);
  await assert.rejects(pools.skip("r", name, from), { name: "OffsetMismatchError" });
  await worker.stop();
  await pools.forget("r", name);
  assert.deepEqual(await listed(), []);
});

test("a replay takes all pages, and leaves deferred and deleted jobs", async (t) => {
  const names = await streamsOf(121);
  const prefix = names[0].slice(0, -1);
  const counts = () => direct.pools.show("r", prefix).then(({ parked, deferred, streams }) => `${[parked, deferred, streams]}`);
  await Promise.all(names.map((name, index) => direct.append(name, index)));
  const worker = startWorker(t, prefix, (job) => (job.values[0] ? job.park("x") : job.defer({ delayMs: 900_000 })), { concurrency: 8 });
  await eventually(async () => (await counts()) === "120,1,0");
  await worker.stop();
  const { url, requests } = await relay(t, ({ url }) => (url === `/v1/leases/r/${names[1]}` ? direct.delete(names[1]) : undefined));
  const { pools } = connect({ urls: url });
  assert.deepEqual([(await pools.show("r", prefix, { state: "parked" })).behind.length, requests.length], [120, 2]);
  assert.deepEqual([await pools.retry("r", prefix), await counts()], [119, "0,1,119"]);
  assert.ok(actionsOf(requests, "retry").every(({ onlyFailed }) => onlyFailed));
  await pools.retryStream("r", names[0], "-1");
  assert.equal(await counts(), "0,0,120");
  await assert.rejects(pools.retry("r"), /TypeError: a pool is a reader and a prefix/);
});

test("a retry with deferred ends the waits under its prefix, and counts each job once", async (t) => {
  const [names, other] = [await streamsOf(3), await streamOf(0)];
  const prefix = names[0].slice(0, -1);
  const counts = (under) => direct.pools.show("r", under).then(({ parked, deferred, streams }) => `${[parked, deferred, streams]}`);
  await Promise.all(names.map((name, index) => direct.append(name, index)));
  const workers = [prefix, other].map((under) => startWorker(t, under, (job) => (job.values[0] === 2 ? job.park("x") : job.defer({ delayMs: 900_000 }))));
  await eventually(async () => (await counts(prefix)) === "1,2,0" && (await counts(other)) === "0,1,0");
  await Promise.all(workers.map((worker) => worker.stop()));
  assert.deepEqual([await direct.pools.retry("r", prefix, { deferred: true }), await counts(prefix), await counts(other)], [3, "0,0,3", "0,1,0"]);
  await assert.rejects(direct.pools.retry("r", prefix, { deferred: "no" }), /TypeError: deferred must be true or false/);
});

test("a defer is repeated through an outage, while the lease is renewed", async (t) => {
  const [name, attempts] = [await streamOf("a"), []];
  let forwarded = 0;
  const { url, requests } = await relay(t, async ({ body, forward }) => {
    if (!body.includes('"defer"')) return undefined;
    if (actionsOf(requests, "renew").length < 4) return problem(503, "no-quorum"); // longer than the lease, and than the patience of a fail
    return ++forwarded === 1 ? (await forward(), "drop") : undefined;
  });
  const worker = startWorker(t, name, (job) => (attempts.push(job.attempt), job.defer({ delayMs: 900_000 })), { urls: url, leaseMs: 3000 });
  await inState(name, "deferred");
  await worker.stop();
  assert.deepEqual([attempts, forwarded, worker.warnings.filter((text) => text.includes(name))], [[1], 2, []]);
});

test("a refused wait is a failure with that cause", async (t) => {
  const name = await streamOf("a");
  await direct.setLifetime(name, { expiresAt: new Date(Date.now() + 3_600_000) });
  startWorker(t, name, (job) => job.defer({ delayMs: 7_200_000 }), { pauseMs: () => 900_000 });
  assert.match((await inState(name, "failing")).error, /has not taken the defer: .*Stream-Expires-At/);
});

test("after a bad pause function, the master chooses the pause", async (t) => {
  const [names, { url, requests }] = [await streamsOf(4), await relay(t)];
  const [prefix, pauses] = [names[0].slice(0, -1), [fail, () => undefined, () => NaN, () => -1]];
  await Promise.all(names.map((name) => direct.append(name, 1)));
  const { warnings } = startWorker(t, prefix, fail, { urls: url, maxAttempts: 1, pauseMs: () => pauses.pop()() });
  await eventually(async () => (await direct.pools.show("r", prefix)).parked === 4);
  assert.deepEqual(actionsOf(requests, "fail").map(({ pauseMs }) => pauseMs), Array(4).fill(undefined));
  assert.equal(warnings.filter((text) => text.includes("pauseMs has failed")).length, 4);
});

test("wrong options end the worker", async () => {
  for (const maxAttempts of [0, 2.5, Infinity, "2", null]) await assert.rejects(direct.work("r", "a", fail, { maxAttempts }), /RangeError: maxAttempts must/);
  await assert.rejects(direct.work("r", "a", fail, { pauseMs: 5 }), /TypeError: pauseMs must be a function/);
});
