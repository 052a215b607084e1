// @ts-check
// Appends 0, 1, 2, ... to a stream through the TypeScript library, and follows it. Ends at the first failure.
import { setTimeout } from "node:timers/promises";
import { Client } from "replog";

const client = new Client({ urls: process.argv[1] });
const stream = "libraries/typescript";
await client.create(stream);

async function follow() {
  for await (const page of client.follow(stream)) page.values.forEach((value) => console.log(`got ${value}`));
}

async function append() {
  for (let count = 0; ; count++) {
    await client.append(stream, count);
    console.log(`appended ${count}`);
    await setTimeout(500);
  }
}

await Promise.all([follow(), append()]);
