// The spans of calls and jobs, with OpenTelemetry's SDK.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { cpSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import * as openTelemetry from "@opentelemetry/api";
import { suppressTracing } from "@opentelemetry/core";
import { Client } from "replog";
import { LIBRARIES, NODE, TOKEN, connect, isShared, node, problem, project, relay, streamOf, streamsOf, valuesOf, writesOf } from "./support.js";
import { inRequest, spans, treeOf } from "./support/sdk.js";

const { SpanKind, SpanStatusCode } = openTelemetry;
const newPrefix = () => `typescript/${randomUUID()}/`;
const named = (name) => spans.filter((span) => span.name === name);
const traceparentOf = (span) => `00-${span.spanContext().traceId}-${span.spanContext().spanId}-01`;

/** Runs a worker until its handler has ended this often. */
function workFor(count, client, prefix, handler, options) {
  return client.work("r", prefix, (job) => Promise.try(handler, job).finally(() => --count === 0 && client.drain()), options);
}

test("each of 32 concurrent callers has one trace with its write and its job, and no other span", async (t) => {
  const [prefix, { url, requests }] = [newPrefix(), await relay(t)];
  const client = connect({ urls: url, openTelemetry });
  const write = (stream, caller) => (caller % 2 ? client.commit([stream, `other/${stream}`].map((name) => ({ stream: name, append: [1], create: true }))) : client.append(stream, 1, { create: true }));
  const traces = await Promise.all(Array.from({ length: 32 }, (_, caller) => inRequest(() => write(prefix + caller, caller))));
  assert.ok(requests.length < 32, "the appends have shared requests");
  assert.deepEqual(requests.filter((request) => isShared(request) && request.headers.traceparent), []);
  const handler = async (job) => (await client.read(job.stream), job.finish([{ stream: `done/${job.stream}`, append: [1], create: true }]));
  const worker = await inRequest(() => workFor(32, client, prefix, handler, { concurrency: 8 }));

  traces.forEach((trace, caller) => {
    const call = `request > replog.${caller % 2 ? "commit" : "append"}`;
    assert.deepEqual(treeOf(trace), ["request", call, `${call} > replog.job`, `${call} > replog.job > replog.finish`, `${call} > replog.job > replog.read`]);
    const job = named("replog.job").find((span) => span.spanContext().traceId === trace);
    const attributes = { "messaging.system": "replog", "messaging.operation.name": "job", "messaging.destination.name": prefix + caller, "messaging.consumer.group.name": "r", "replog.attempt": 1 };
    assert.deepEqual([job.kind, job.attributes], [SpanKind.CONSUMER, attributes]);
  });
  assert.deepEqual([treeOf(worker), spans.length], [["request"], 32 * 5 + 1]);
});

test("a trace goes on through a lone append and through job.finish, and a job without one begins its own", async () => {
  const [prefix, client] = [newPrefix(), connect({ openTelemetry })];
  const trace = await inRequest(() => client.append(`${prefix}first`, 1, { create: true }));
  await openTelemetry.context.with(suppressTracing(openTelemetry.ROOT_CONTEXT), () => connect().append(`${prefix}plain`, 1, { create: true }));
  const handler = (job) => job.stream.endsWith("first") && job.finish([{ stream: `${prefix}second`, append: [2], create: true }]);
  await inRequest(() => workFor(3, client, prefix, handler));

  assert.equal(treeOf(trace).at(-1), "request > replog.append > replog.job > replog.finish > replog.job");
  const plain = named("replog.job").find((span) => span.attributes["messaging.destination.name"].endsWith("plain"));
  assert.deepEqual(treeOf(plain.spanContext().traceId), ["replog.job"]);
});

test("every call is one span, and followers, watches, feeds and producers have none", async () => {
  const [prefix, client] = [newPrefix(), connect({ openTelemetry })];
  const [a, b, { pools }] = [`${prefix}a`, `${prefix}b`, client];
  const first = async (items) => {
    for await (const item of items) return item;
  };
  const calls = {
    create: () => client.create(a),
    append: () => client.append(a, 1),
    append_all: () => client.appendAll(a, [2, 3]),
    commit: () => client.commit([{ stream: a, append: [4] }]),
    read: () => client.read(a, { last: 2 }),
    info: () => client.info(a),
    fork: () => client.fork(a, b),
    list_streams: () => Array.fromAsync(client.listStreams(prefix)),
    set_lifetime: () => client.setLifetime(a, { ttlMs: 600_000 }),
    keep: () => client.keep(a),
    cut: () => client.cut(a, "-1").catch(() => {}),
    "pools.list": () => pools.list(),
    "pools.show": () => pools.show("r", prefix),
    "pools.retry": () => pools.retry("r", prefix),
    "pools.retry_stream": () => pools.retryStream("r", a, "-1"),
    "pools.skip": () => pools.skip("r", a, "-1", { force: true }),
    "pools.forget": () => pools.forget("r", prefix),
    close_stream: () => client.closeStream(b),
    delete: () => client.delete(b),
    append_message: () => client.appendMessage("text"),
    read_messages: () => first(client.readMessages()),
  };
  for (const [name, call] of Object.entries(calls)) {
    assert.deepEqual(treeOf(await inRequest(call)), ["request", `request > replog.${name}`]);
    const [{ kind, attributes }] = named(`replog.${name}`);
    assert.deepEqual([kind, attributes["messaging.operation.name"]], [/append|commit/.test(name) ? SpanKind.PRODUCER : SpanKind.CLIENT, name]);
  }
  assert.deepEqual(named("replog.read")[0].attributes, { "messaging.system": "replog", "messaging.operation.name": "read", "messaging.destination.name": a });

  const producer = client.producer(a);
  const background = async () => (await producer.send(5), await producer.close(), Promise.all([client.follow(a), client.watch(prefix), client.feed(prefix)].map(first)));
  assert.deepEqual(treeOf(await inRequest(background)), ["request"]);
});

test("the attempts of an append have one span and one traceparent, and the program's own fetch keeps its span", async (t) => {
  const [name, { url, requests }] = [await streamOf(), await relay(t, (_, count) => (count === 1 ? problem(503, "no-quorum") : undefined))];
  const client = connect({ urls: url, openTelemetry });
  const trace = await inRequest(async () => (await client.append(name, 1), (await fetch(`${NODE}/v1/streams`)).text()));

  assert.deepEqual(treeOf(trace), ["request", "request > GET", "request > replog.append"]);
  assert.deepEqual(requests.map(({ headers }) => headers.traceparent), Array(2).fill(traceparentOf(named("replog.append")[0])));
});

test("no span has a value, a key or a token, also after a failure whose text has them", async () => {
  const [prefix, client] = [newPrefix(), connect({ openTelemetry })];
  class PaymentError extends Error {}
  const failures = [new PaymentError(`secret-value ${TOKEN}`), { name: "secret-value" }];
  await client.append(`${prefix}a`, "secret-value", { create: true, key: "secret-key" });
  await client.commit([{ stream: `other/${prefix}a`, append: ["secret-value"], create: true }], { key: "secret-key" });
  await client.appendMessage("secret-value", { key: `secret-key-${randomUUID()}` });
  await assert.rejects(client.append(`${prefix}absent`, "secret-value", { key: "secret-key" }), { name: "NotFoundError" });
  await assert.rejects(client.listStreams(prefix, { signal: AbortSignal.abort("secret-value") }).next());
  await workFor(2, client, prefix, () => Promise.reject(failures.shift()), { pauseMs: () => 0 });

  assert.doesNotMatch(JSON.stringify(spans.map(({ name, attributes, events, links, status }) => [name, attributes, events, links, status])), new RegExp(`secret|${TOKEN}`));
  const failed = spans.filter(({ status }) => status.code === SpanStatusCode.ERROR).map(({ name, attributes }) => `${name} ${attributes["error.type"]}`);
  assert.deepEqual(failed, ["replog.append NotFoundError", "replog.list_streams _OTHER", "replog.job PaymentError", "replog.job _OTHER"]);
});

test("a job that returns at its time limit has failed", async () => {
  const [prefix, client] = [newPrefix(), connect({ openTelemetry })];
  await client.append(`${prefix}a`, 1, { create: true });
  await workFor(1, client, prefix, (job) => once(job.signal, "abort"), { timeLimitMs: 100 });
  assert.deepEqual(named("replog.job").map(({ status }) => status.code), [SpanStatusCode.ERROR]);
});

test("a commit that fits only without its trace is stored", async (t) => {
  const [names, { url, requests }] = [await streamsOf(8), await relay(t)];
  const commit = (length) => connect({ urls: url, openTelemetry }).commit(names.map((stream, index) => ({ stream, append: ["x".repeat(index ? 0 : length)] })));
  await commit(0);
  await commit(2 ** 23 - requests[0].body.length + 100);
  assert.deepEqual(requests.map((request) => "traceparent" in writesOf(request)[0]), [true, true, false]);
  assert.deepEqual(await valuesOf(names[1]), ["", ""]);
});

test("a client without the option makes no span, and a wrong value of it is refused", async (t) => {
  const [names, { url, requests }] = [await streamsOf(2), await relay(t)];
  const client = connect({ urls: url });
  await inRequest(() => Promise.all(names.map((name) => client.append(name, 1))));
  assert.deepEqual(spans.filter(({ name }) => name.startsWith("replog")), []);
  assert.deepEqual(requests.flatMap(writesOf).map(({ traceparent }) => traceparent), [undefined, undefined]);
  for (const wrong of [true, null, openTelemetry.trace]) assert.throws(() => new Client({ openTelemetry: wrong }), /TypeError: openTelemetry must be the whole module/);
});

test("with the API but no SDK, a write has no traceparent", async (t) => {
  const [name, { url, requests }] = [await streamOf(), await relay(t)];
  const source = `
    import * as openTelemetry from "@opentelemetry/api";
    import { Client } from "replog";
    const client = new Client({ urls: "${url}", openTelemetry });
    await client.append("${name}", 1);
    await client.commit([{ stream: "${name}", append: [2] }]);`;
  await node(project(t, { "main.mjs": source }), ["main.mjs"]);
  assert.deepEqual(await valuesOf(name), [1, 2]);
  assert.doesNotMatch(JSON.stringify(requests), /traceparent/);
});

test("a program without OpenTelemetry installs nothing more, and its appends and reads run no code of tracing", async (t) => {
  const manifest = JSON.parse(readFileSync(join(LIBRARIES, "replog/package.json"), "utf8"));
  assert.deepEqual(Object.keys(manifest).filter((member) => /dependencies/i.test(member)), ["devDependencies"]);
  const source = `
    import { Session } from "node:inspector/promises";
    const session = new Session();
    session.connect();
    await session.post("Profiler.enable");
    await session.post("Profiler.startPreciseCoverage", { callCount: true });
    const client = new (await import("replog")).Client();
    await client.append("${await streamOf()}", 1);
    await client.read("${await streamOf()}");
    const { functions } = (await session.post("Profiler.takePreciseCoverage")).result.find(({ url }) => url.endsWith("/traces.js"));
    console.log(functions.filter(({ functionName, ranges }) => functionName && ranges[0].count > 0).map(({ functionName }) => functionName).join());`;
  const directory = project(t, { "main.mjs": source });
  rmSync(join(directory, "node_modules"));
  cpSync(join(LIBRARIES, "replog"), join(directory, "node_modules/replog"), { recursive: true });
  assert.equal(await node(directory, ["main.mjs"]), "traced", "only the function that finds tracing off");
});
