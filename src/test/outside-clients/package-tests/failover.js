// The next call begins at another node, also if no call has succeeded.
import assert from "node:assert/strict";
import { test } from "node:test";
import { NODE, connect, eventually, html, never, problem, relay, streamOf, valuesOf } from "./support.js";

/** Ends a call when the relay has got another request. */
async function endAt({ requests }, call) {
  const [end, before] = [new AbortController(), requests.length];
  const result = call(end.signal).catch((error) => error);
  await eventually(() => requests.length > before);
  end.abort();
  return result;
}

test("after a signal at a silent node, the next call begins at the next one", async (t) => {
  const [name, standby, frozen] = [await streamOf(), await relay(t, () => problem(421, "not-master")), await relay(t, never)];
  const client = connect({ urls: [standby.url, frozen.url, NODE] });
  assert.equal((await endAt(frozen, (signal) => client.append(name, "lost", { signal }))).name, "OutcomeUnknownError");
  for (const value of [1, 2]) await client.append(name, value);
  assert.deepEqual([await valuesOf(name), frozen.requests.length, client.url], [[1, 2], 1, NODE]);
});

test("a poll or a claim that the client itself ends moves nothing", async (t) => {
  const master = await relay(t, never);
  const client = connect({ urls: [master.url, NODE] });
  await endAt(master, (signal) => client.follow("a", { signal })[Symbol.asyncIterator]().next());
  await endAt(master, (signal) => client.work("pool", "a", assert.fail, { signal }));
  assert.equal(client.url, master.url);
  await endAt(master, (signal) => client.read("a", { signal }));
  assert.equal(client.url, NODE);
});

test("a call without patience leaves the next node to the next call", async (t) => {
  for (const answer of [problem(421, "not-master"), html(502), "drop"]) {
    const client = connect({ urls: [(await relay(t, () => answer)).url, NODE], patienceMs: 0 });
    for (const name of ["UnavailableError", "NotFoundError", "NotFoundError"]) await assert.rejects(client.read("typescript/absent"), { name });
  }
});
