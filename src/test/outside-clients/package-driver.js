// Lets the tests in Java call the TypeScript package, as package_driver.py does for the Python one.
// Each line of the input is a call, and runs beside the others.
import { createInterface } from "node:readline";
import { Client, ReplogError } from "replog";
import { signToken } from "replog/sign";

const [clients, followers, gates, producers] = [new Map(), new Map(), new Map(), new Map()];

function plain(key, value) {
  if (value instanceof Uint8Array) return Buffer.from(value).toString("base64");
  if (value instanceof ReplogError) return { name: value.name, text: value.message, problem: value.problem ?? {}, stream: value.stream };
  return value instanceof Error ? { name: value.name, text: value.stack } : value;
}

const say = (members) => console.log(JSON.stringify(members, plain));

function connect(id, name, { tokens, ...options }) {
  const token = () => {
    say({ id, event: "token" });
    const { secret, read, ttlMs } = tokens.length > 1 ? tokens.shift() : tokens[0];
    return signToken(secret, read, { ttlMs });
  };
  clients.set(name, new Client({ token: tokens && token, ...options, onWarning: (event) => say({ id: 0, event }) }));
}

/** A value {"add": NAME} adds a stream. A number in place of the streams continues an earlier call. */
async function follow(id, client, [streams], { goesOn }) {
  const onError = goesOn && ((event) => say({ id, event }));
  const follower = typeof streams === "number" ? followers.get(streams) : client.follow(streams, { onError });
  followers.set(id, follower);
  for await (const page of follower) {
    say({ id, event: page });
    for (const value of page.values) if (value?.add) follower.add(value.add);
  }
}

async function watch(id, client, [prefix]) {
  for await (const change of client.watch(prefix)) say({ id, event: change });
}

/** The value "bad" fails, and "hold" waits until the call "proceed" or until the handler must stop. */
function work(id, client, [reader, prefix], options) {
  const gate = new Promise((open) => gates.set(id, open));
  const handler = async (job) => {
    say({ id, event: job });
    if (job.values.includes("bad")) throw new Error("no item 👎");
    if (job.values.includes("hold")) await Promise.race([gate, new Promise((stop) => job.signal.addEventListener("abort", stop))]);
  };
  return client.work(reader, prefix, handler, options);
}

/** Sends the numbers from 0 as text until the call "proceed", and returns their count. */
async function produce(id, client, [name], options) {
  const producer = client.producer(name, options);
  let [count, goesOn] = [0, true];
  gates.set(id, () => void (goesOn = false));
  while (goesOn) {
    await producer.send(`${count++}`);
    await new Promise((wake) => setTimeout(wake, 2));
  }
  await producer.close();
  return count;
}

/** Reads the first value of a stream, and appends it again. */
async function copy(client, name, withProducer) {
  const [value] = (await client.read(name)).values;
  if (!withProducer) return client.append(name, value);
  const producer = client.producer(name);
  await producer.send(value);
  return producer.close();
}

async function serve({ id, client: name, call, args, options: { cancelMs, deadlineMs = cancelMs, ...options } }) {
  if (deadlineMs) options.signal = AbortSignal.timeout(deadlineMs);
  const client = clients.get(name);
  if (call === "connect") return connect(id, name, options);
  if (call === "proceed") return gates.get(args[0])();
  if (["follow", "watch", "work", "produce"].includes(call)) return { follow, watch, work, produce }[call](id, client, args, options);
  if (call === "producer") return void producers.set(id, client.producer(args[0], options));
  if (call === "send") return void (await Promise.all(args[1].map((value) => producers.get(args[0]).send(value))));
  if (call === "copy") return copy(client, ...args);
  if (call === "flush") return producers.get(args[0]).flush();
  if (call === "closeProducer") return producers.get(args[0]).close();
  if (call === "workWithYield") return client.work(...args, function* (job) { yield job; });
  if (call === "drain") return client.drain(options.graceMs);
  const values = args.map((arg) => (arg?.base64 ? Buffer.from(arg.base64, "base64") : arg));
  const result = client[call](...values, ...(Object.keys(options).length > 0 ? [options] : []));
  if (!result[Symbol.asyncIterator]) return result;
  const items = [];
  for await (const item of result) items.push(item);
  return items;
}

for await (const line of createInterface(process.stdin)) {
  const call = JSON.parse(line);
  serve(call).then(
    (result) => say({ id: call.id, result: result ?? null }),
    (error) => say({ id: call.id, error }),
  );
}
