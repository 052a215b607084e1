// @ts-check
// Compares 1,000 calls at once with the same calls eight at a time, on the cluster at REPLOG_URL. Run "npm ci" first.
import { Client } from "replog";

const client = new Client();
const names = Array.from({ length: 1000 }, (_, index) => `bench/${process.pid}/${index}`);

/**
 * @param {(name: string) => Promise<unknown>} call
 * @param {number} atOnce
 */
async function measure(call, atOnce) {
  const [start, left] = [performance.now(), names.values()];
  const caller = async () => {
    for (const name of left) await call(name);
  };
  await Promise.all(Array.from({ length: atOnce }, caller));
  return performance.now() - start;
}

await measure((name) => client.create(name), 8);
/** @type {Record<string, (name: string) => Promise<unknown>>} */
const calls = { append: (name) => client.append(name, 1), read: (name) => client.read(name) };
for (const [kind, call] of Object.entries(calls)) {
  const ratios = [];
  for (let turn = 0; turn < 5; turn++) {
    const [first, second] = turn % 2 ? [8, 1000] : [1000, 8];
    const ms = { [first]: await measure(call, first), [second]: await measure(call, second) };
    ratios.push(ms[1000] / ms[8]);
  }
  const [least, , median, , most] = ratios.sort((a, b) => a - b).map((ratio) => ratio.toFixed(2));
  console.log(`${kind}: at once takes ${median} times as long as eight at a time (median of five turns, from ${least} to ${most})`);
}
await measure((name) => client.delete(name), 8);
