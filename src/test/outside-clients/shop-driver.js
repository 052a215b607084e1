// Lets ShopGuideIT call shop.ts, with the lines of PackageDriver. With an argument, it runs the shop's workers instead.
import { createInterface } from "node:readline";
import { client, pay, place, work } from "./shop.ts";

const calls = {
  connect: async () => true,
  deliver: (item, count, key) => client.append(`ts/stock/${item}`, count, { key, create: true }),
  place,
  pay,
  replay: () => client.pools.retry("sender", "ts/hooks/down/"),
};

if (process.argv[2]) await work(process.argv[2]);
for await (const line of createInterface(process.stdin)) {
  const { id, call, args } = JSON.parse(line);
  calls[call](...args)
    .then((result) => ({ result: `${result}` }), (error) => ({ error: error.stack }))
    .then((answer) => console.log(JSON.stringify({ id, ...answer })));
}
