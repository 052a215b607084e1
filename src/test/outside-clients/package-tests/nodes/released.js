// A client that traces writes through a master of 0.13.0, which is at REPLOG_URL.
import assert from "node:assert/strict";
import { test } from "node:test";
import * as openTelemetry from "@opentelemetry/api";
import { connect, isShared, relay, streamsOf, valuesOf } from "../support.js";
import { inRequest, treeOf } from "../support/sdk.js";

const withMember = (requests) => requests.filter((request) => isShared(request) && request.body.includes('"traceparent"'));
const writes = {
  "shared appends": (client, name) => client.append(name, 1),
  "shared appends that create their streams": (client, name) => client.append(name, 1, { create: true }),
  commits: (client, stream) => client.commit([{ stream, append: [1], create: true }]),
};

for (const [kind, write] of Object.entries(writes)) {
  test(`${kind} are stored once with one span each, and later ones leave the member out for a minute`, async (t) => {
    const [names, { url, requests }] = [await streamsOf(32), await relay(t)];
    const client = connect({ urls: url, openTelemetry });
    const writeAll = () => Promise.all(names.map((name) => inRequest(() => write(client, name))));
    for (const trace of await writeAll()) assert.match(treeOf(trace).join(), /^request,request > replog\.(append|commit)$/);
    assert.notDeepEqual(withMember(requests.splice(0)), []);

    await writeAll();
    assert.deepEqual(withMember(requests), []);
    const now = performance.now.bind(performance);
    t.mock.method(performance, "now", () => now() + 60_000);
    await writeAll();
    assert.notDeepEqual(withMember(requests), []);
    for (const name of names) assert.deepEqual(await valuesOf(name), [1, 1, 1]);
  });
}

test("a write whose first response is lost, and whose repetition is refused, is stored once", async (t) => {
  for (const write of [writes["shared appends"], (client, stream) => client.commit([{ stream, append: [1] }])]) {
    const names = await streamsOf(write === writes["shared appends"] ? 2 : 1);
    // a newer master has stored the first attempt, and then a node of 0.13.0 has taken over
    const storeAndDrop = async ({ body }) => {
      await fetch(`${process.env.REPLOG_URL}/v1/writes`, { method: "POST", headers: { "content-type": "application/json" }, body: body.replaceAll(/,"traceparent":"[^"]+"/g, "") });
      return "drop";
    };
    const { url, requests } = await relay(t, (request, count) => (count === 1 ? storeAndDrop(request) : undefined));
    const client = connect({ urls: url, openTelemetry });
    await Promise.all(names.map((name) => write(client, name)));
    assert.ok(withMember(requests).length > 0);
    for (const name of names) assert.deepEqual(await valuesOf(name), [1]);
  }
});

test("job.finish stores its writes, and the job's span is a root", async () => {
  const [[name, result], client] = [await streamsOf(2), connect({ openTelemetry })];
  await client.append(name, 1);
  let trace;
  await client.work("r", name, async (job) => {
    trace = openTelemetry.trace.getActiveSpan().spanContext().traceId;
    client.drain();
    await job.finish([{ stream: result, append: [2] }]);
  });
  assert.deepEqual([await valuesOf(result), treeOf(trace), client.warnings], [[2], ["replog.job", "replog.job > replog.finish"], []]);
});
