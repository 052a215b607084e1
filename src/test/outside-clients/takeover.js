// Two producers write at WRITE_URL, and live readers follow at READ_URL. In between, this program kills the master,
// whose process id is its argument. Every reader must get every number once, in order.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { DurableStream, IdempotentProducer, createFetchWithBackoff, stream } from "@durable-streams/client";

const { WRITE_URL, READ_URL } = process.env;
const BEFORE = 300;
const AFTER = 300;

/** Unlike createFetchWithBackoff, this passes a 409 on, by which a producer orders the batches that it has in flight. */
async function fetchAgain(...request) {
  for (;;) {
    const answer = await fetch(...request).catch(() => null);
    if (answer && answer.status < 500 && answer.status !== 429) return answer;
    await sleep(100);
  }
}

async function begin(live, options) {
  const path = `/v1/stream/takeover/${live}`;
  const target = await DurableStream.create({ url: WRITE_URL + path, contentType: "application/json" });
  const reader = await stream({ url: READ_URL + path, live });
  const followed = [];
  const ended = (async () => {
    for await (const number of reader.jsonStream()) followed.push(number);
  })();
  const producer = new IdempotentProducer(target, "counter", { onError: assert.ifError, ...options });
  return { path, producer, followed, ended };
}

const runs = [
  await begin("sse", { fetch: createFetchWithBackoff(fetch), maxInFlight: 1 }),
  await begin("long-poll", { fetch: fetchAgain, maxInFlight: 5 }),
];
const written = [];

function write() {
  for (const { producer } of runs) producer.append(String(written.length));
  written.push(written.length);
}

while (runs.some((run) => run.followed.length < BEFORE)) {
  write();
  await sleep(5);
}
while (runs.some((run) => run.producer.inFlightCount === 0)) {
  write();
  await sleep(1);
}
process.kill(Number(process.argv[2]), "SIGKILL");
for (let i = 0; i < AFTER; i++) {
  write();
  await sleep(10);
}

for (const { path, producer, followed, ended } of runs) {
  await producer.close();
  await ended;
  assert.deepEqual(followed, written);
  const stored = [];
  for await (const number of (await stream({ url: WRITE_URL + path })).jsonStream()) stored.push(number);
  assert.deepEqual(stored, written);
}
console.log(`${written.length} numbers in each stream`);
