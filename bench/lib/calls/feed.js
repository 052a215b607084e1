// @ts-check
// The TypeScript side of bench/feed, which describes the tasks and the protocol.
import assert from "node:assert/strict";
import { createInterface } from "node:readline";
import { Redis } from "ioredis";
import { Client } from "replog";

/** @param {readonly unknown[]} values */
const withText = (values) => values.filter((value) => /** @type {{ text: string }} */ (value).text).length;

/** Yields the number of values in each page. @param {Client} client @param {string} task @param {string} name */
async function* counts(client, task, name) {
  if (task === "follow") {
    for await (const page of client.follow(`${name}s`)) yield withText(page.values);
    return;
  }
  for await (const { changes } of client.feed(name, { follow: task === "feed" })) {
    yield changes.reduce((sum, change) => sum + (change.kind === "append" ? withText(change.values) : 0), 0);
  }
}

/** @param {number} port @param {string} key @param {number} wanted */
async function xread(port, key, wanted) {
  const redis = new Redis({ host: "127.0.0.1", port });
  let count = 0;
  for (let last = "0"; count < wanted; ) {
    const streams = await redis.xread("COUNT", 10_000, "STREAMS", key, last);
    assert.ok(streams);
    const [[, entries]] = streams;
    count += withText(entries.map(([, [, text]]) => JSON.parse(text)));
    [last] = entries[entries.length - 1];
  }
  redis.disconnect();
  return count;
}

for await (const line of createInterface({ input: process.stdin })) {
  const [task, port, name, wanted] = line.split(" ");
  if (task === "xread") {
    console.log(String(await xread(Number(port), name, Number(wanted))));
    continue;
  }
  const client = new Client({ urls: `http://127.0.0.1:${port}` });
  let count = 0;
  for await (const values of counts(client, task, name)) {
    count += values;
    if (task === "rebuild") continue;
    process.stdout.write("\n".repeat(values));
    if (count === Number(wanted)) break;
  }
  if (task === "rebuild") console.log(String(count));
}
