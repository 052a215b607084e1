// A client in an application: its URL, a node that restarts or freezes, and the application's end.
import assert from "node:assert/strict";
import { test } from "node:test";
import { NODE, connect, direct, never, relay, streamOf, unusedUrl, valuesOf } from "./support.js";

test("a URL may end with a slash", async () => {
  assert.deepEqual((await connect({ urls: `${NODE}/` }).read(await streamOf(1))).values, [1]);
});

test("the stack of an error has the detail of the node", async () => {
  await assert.rejects(direct.append(await streamOf(), new Uint8Array(1)), ({ stack, problem }) => stack.includes(problem.detail));
});

test("a message leaves a frozen master, and is stored once", async (t) => {
  const timers = t.mock.method(globalThis, "setTimeout");
  let stored;
  const frozen = await relay(t, async ({ forward }) => {
    stored = JSON.parse((await forward()).body).sequence;
    const [timeOut] = timers.mock.calls.map((call) => call.arguments).find(([, ms]) => ms >= 50_000 && ms < 51_000);
    timeOut();
    return never();
  });
  assert.equal(await connect({ urls: [frozen.url, NODE] }).appendMessage("once", { w: "majority" }), stored);
});

test("a client that was served waits for a restart, also with another stream", async () => {
  const [name, nowhere] = [await streamOf(), await unusedUrl()];
  let calls = 0;
  const client = connect({ fetch: (url, init) => fetch([2, 3, 4].includes(++calls) ? nowhere : url, init) });
  await client.append(await streamOf(), 1);
  await client.append(name, 2);
  assert.deepEqual([calls, await valuesOf(name)], [5, [2]]);
});

test("a worker ends although its handler wraps the signal's reason", async () => {
  const end = new AbortController();
  let jobs = 0;
  const handler = ({ signal }) =>
    new Promise((_, fail) => {
      jobs++;
      signal.addEventListener("abort", () => fail(new Error("wrapped", { cause: signal.reason })));
      end.abort();
    });
  await connect().work("r", await streamOf(1, 2), handler, { signal: end.signal });
  assert.equal(jobs, 1);
});

test("a handler with yield finishes no job", async () => {
  const name = await streamOf(1);
  for (const handler of [function* (job) { yield job; }, async function* (job) { yield job; }]) {
    const client = connect();
    await assert.rejects(client.work("r", name, handler), /TypeError: the handler is a generator/);
    await client.work("r", name, (job) => (client.drain(), handler(job)));
    assert.match(client.warnings.join(), /has failed: TypeError: the handler is a generator/);
  }
  const [client, values] = [connect(), []];
  await client.work("r", name, (job) => (client.drain(), values.push(...job.values)));
  assert.deepEqual(values, [1]);
});
