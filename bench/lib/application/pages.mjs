// @ts-check
// A reader for bench/chats. The argument is a URL. Each line of the input has a stream, and the offsets at which its pages
// end. The answer is the number of appends in these pages.
import { createInterface } from "node:readline";
import { Client } from "replog";

const client = new Client({ urls: process.argv[2] });
for await (const line of createInterface(process.stdin)) {
  const [name = "", ...ends] = line.split(" ");
  let found = 0;
  for (const before of ends) found += (await client.read(name, { last: 50, before })).appends.length;
  console.log(found);
}
