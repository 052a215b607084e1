// @ts-check
// The calls of bench/calls through the TypeScript library, through ioredis and through BullMQ. That driver describes the protocol.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { createInterface } from "node:readline";
import { Queue, Worker } from "bullmq";
import { Redis } from "ioredis";
import { Client } from "replog";

/** @typedef {{ callers: number, seconds: number, prefix: string }} Run */
/** @typedef {(run: Run) => Promise<number[]>} Measurement returns the calls per second, and the CPU time of one in µs */

const [JOBS, MESSAGES] = [2000, 10_000];
const VALUE = { text: "x".repeat(100) };
const [urls, port] = process.argv.slice(2);
const connection = { host: "127.0.0.1", port: Number(port) };
const client = new Client({ urls });
/** One for each caller and follower, because WAIT and XREAD block a connection. @type {Redis[]} */
const connections = [];
const redis = (/** @type {number} */ caller) => (connections[caller] ??= new Redis(connection));

/** @param {() => Promise<number>} calls returns their number */
async function timed(calls) {
  const [began, cpu] = [performance.now(), process.cpuUsage()];
  const count = await calls();
  const { user, system } = process.cpuUsage(cpu);
  return [(count * 1000) / (performance.now() - began), (user + system) / count];
}

/**
 * Lets each caller repeat a call until the time is over.
 * @param {Run} run
 * @param {(caller: number) => Promise<unknown>} call
 * @param {number} weight how much one call counts
 */
function repeat({ callers, seconds }, call, weight = 1) {
  return timed(async () => {
    const end = performance.now() + 1000 * seconds;
    let count = 0;
    await Promise.all(Array.from({ length: callers }, async (_, caller) => {
      for (; performance.now() < end; count += weight) await call(caller);
    }));
    return count;
  });
}

/**
 * @param {Run} run
 * @param {(job: import("replog").ClaimedJob<unknown>) => Promise<unknown> | void} handle
 */
function workInReplog({ callers, prefix }, handle = () => {}) {
  const own = new Client({ urls });
  const end = new AbortController();
  let count = 0;
  // the signal ends the open claim, and work returns when the last position is stored
  /** @type {typeof handle} */
  const handler = async (job) => {
    await handle(job);
    if (++count === JOBS) end.abort();
  };
  return timed(() => own.work("bench", prefix, handler, { concurrency: callers, signal: end.signal }).then(() => count));
}

/** @type {Measurement} */
async function workInBullmq({ callers }) {
  const queue = new Queue(randomUUID(), { connection });
  await queue.addBulk(Array.from({ length: JOBS }, () => ({ name: "job", data: VALUE })));
  const worker = new Worker(queue.name, async () => {}, { connection, concurrency: callers, autorun: false });
  await worker.waitUntilReady();
  let count = 0;
  const figures = await timed(() => new Promise((done, fail) => {
    worker.on("completed", () => ++count === JOBS && done(count)).run().catch(fail);
  }));
  await worker.close();
  await queue.obliterate();
  await queue.close();
  return figures;
}

/** @type {(caller: number, key: string) => Promise<void>} */
async function xadd(caller, key) {
  for (const [error] of (await redis(caller).pipeline().xadd(key, "*", "v", JSON.stringify(VALUE)).wait(1, 0).exec()) ?? []) assert.ifError(error);
}

/** @param {[string, string[]][]} entries */
const valuesOf = (entries) => entries.map(([, fields]) => JSON.parse(fields[1]));

/** @type {Record<string, Record<string, Measurement>>} */
const SYSTEMS = {
  replog: {
    append: (run) => repeat(run, (caller) => client.append(`calls/${caller}`, VALUE)),
    add(run) {
      let next = 0;
      return repeat(run, () => client.append(`${run.prefix}${next++}`, VALUE, { create: true }));
    },
    work: workInReplog,
    queue: workInReplog,
    commit: (run) => repeat(run, (caller) => client.commit([caller, 255 - caller].map((i) => ({ stream: `calls/${i}`, append: [VALUE] })))),
    finish(run) {
      let next = 0;
      return workInReplog(run, (job) => job.finish([{ stream: `calls/${next++ % 256}`, append: [VALUE] }]));
    },
    defer: (run) => workInReplog(run, (job) => job.defer({ delayMs: 86_400_000 })),
    park: (run) => workInReplog(run, (job) => job.park("bench")),
    read: (run) => repeat(run, async (caller) => assert.equal((await client.read(`short/${caller}`)).values.length, 20)),
    last: (run) => repeat(run, async (caller) => assert.equal((await client.read(`short/${caller}`, { last: 10 })).values.length, 10)),
    info: (run) => repeat(run, (caller) => client.info(`short/${caller}`)),
    async follow(run) {
      const followers = Array.from({ length: run.callers }, (_, caller) => client.follow(`${run.prefix}${caller}`)[Symbol.asyncIterator]());
      const figures = await repeat(run, (caller) => Promise.all([followers[caller].next(), client.append(`${run.prefix}${caller}`, VALUE)]));
      await Promise.all(followers.map((follower) => follower.return()));
      return figures;
    },
    message: (run) => repeat(run, () => client.appendMessage(JSON.stringify(VALUE), { w: "majority" })),
    messages: (run) => repeat(run, async () => {
      let count = 0;
      for await (const { text } of client.readMessages(1)) if (text && ++count === MESSAGES) break;
      assert.equal(count, MESSAGES);
    }, MESSAGES),
  },
  redis: {
    append: (run) => repeat(run, (caller) => xadd(caller, `calls/${caller}`)),
    async add(run) {
      const queue = new Queue(randomUUID(), { connection });
      await queue.waitUntilReady();
      const figures = await repeat(run, () => queue.add("job", VALUE));
      await queue.obliterate();
      await queue.close();
      return figures;
    },
    work: workInBullmq,
    queue: workInBullmq,
    read: (run) => repeat(run, async (caller) => assert.equal(valuesOf(await redis(caller).xrange(`short/${caller}`, "-", "+")).length, 20)),
    last: (run) => repeat(run, async (caller) => assert.equal(valuesOf(await redis(caller).xrevrange(`short/${caller}`, "+", "-", "COUNT", 10)).length, 10)),
    info: (run) => repeat(run, (caller) => redis(caller).xinfo("STREAM", `short/${caller}`)),
    follow(run) {
      const ids = Array.from({ length: run.callers }, () => "0");
      return repeat(run, async (caller) => {
        const key = `${run.prefix}${caller}`;
        const [streams] = await Promise.all([redis(run.callers + caller).xread("BLOCK", 0, "STREAMS", key, ids[caller]), xadd(caller, key)]);
        assert.ok(streams);
        const [[, entries]] = streams;
        assert.equal(valuesOf(entries).length, 1);
        [[ids[caller]]] = entries;
      });
    },
    message: (run) => repeat(run, (caller) => xadd(caller, "messages")),
    messages: (run) => repeat(run, async (caller) => assert.equal((await redis(caller).xrange("log", "-", "+", "COUNT", MESSAGES)).length, MESSAGES), MESSAGES),
  },
};

for await (const line of createInterface(process.stdin)) {
  const [system, call, callers, seconds, prefix] = line.split(" ");
  console.log(...(await SYSTEMS[system][call]({ callers: Number(callers), seconds: Number(seconds), prefix })));
}
for (const one of connections) one?.disconnect();
