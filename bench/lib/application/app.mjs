// @ts-check
// The TypeScript client's process of bench/lifetime, which describes the commands. Takes a URL.
import { createInterface } from "node:readline";
import { Client } from "replog";

const VALUE = { text: "x".repeat(80) };
const [AT_ONCE, BATCH] = [8, 10];
const client = new Client({ urls: process.argv[2] });

/** @type {Record<string, (name: string, ...rest: string[]) => Promise<number>>} */
const commands = {
  append: (name, key) => client.append(name, VALUE, { key }).then(() => 1),
  batch: (name) => client.appendAll(name, Array(BATCH).fill(VALUE)).then(() => BATCH),
  read: async (name) => (await client.read(name)).values.length,
  async list(prefix) {
    const streams = [];
    for await (const stream of client.listStreams(prefix)) streams.push(stream);
    return streams.length;
  },
  async work(prefix, reader, count) {
    const worker = new Client({ urls: process.argv[2] }); // a drain lasts for a client's life
    let handled = 0;
    await worker.work(reader, prefix, ({ values }) => (handled += values.length) >= Number(count) && worker.drain(), { limit: 100 });
    return handled;
  },
};

for await (const line of createInterface(process.stdin)) {
  const [command, ...items] = line.split(" ");
  const queue = items.values();
  let sum = 0;
  const serve = async () => {
    for (const item of queue) {
      const [name, ...rest] = item.split(",");
      const count = await commands[command](name, ...rest);
      sum += count;
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, serve));
  console.log(sum);
}
