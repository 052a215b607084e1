// A mishap stays with its call or its stream.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { LoggedOutError, TokenError } from "replog";
import { NODE, TOKEN, connect, direct, eventually, html, never, problem, relay, streamOf, valuesOf } from "./support.js";

const call = (method, path, body, type = "application/json") => fetch(NODE + path, { method, body, headers: { Authorization: `Bearer ${TOKEN}`, "Content-Type": type } });
const isDone = async (name) => (await (await call("GET", `/v1/readers/r/${name}`)).text()).trim() === (await direct.read(name)).offset;
const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

async function followAll(client, streams, options) {
  const values = [];
  for await (const page of client.follow(streams, options)) values.push(...page.values);
  return values;
}

async function closedStreamOf(...values) {
  const name = await streamOf(...values);
  await direct.closeStream(name);
  return name;
}

/** Runs a worker until it has stored its position at the end of the stream. */
async function workOff(client, name, handler, options, prefix = name) {
  const end = new AbortController();
  const work = client.work("r", prefix, handler, { ...options, signal: end.signal });
  await Promise.race([work, eventually(() => end.signal.aborted || isDone(name))]).finally(() => end.abort());
  await work;
  assert.ok(await isDone(name));
}

/** Returns a token function that takes the steps in turn, and repeats the last one. */
const steps = (...all) => () => (all.length > 1 ? all.shift() : all[0])();
const fails = () => assert.fail("the login is away");

test("odd values end no follower and no worker", async () => {
  const name = await streamOf();
  for (const text of ["9".repeat(4400), "9007199254740993", `{"a":${"[".repeat(500)}${"]".repeat(500)}}`, '"last"']) {
    assert.equal((await call("POST", `/v1/stream/${name}`, text)).status, 204);
  }
  await direct.closeStream(name);
  const handled = [];
  await workOff(connect(), name, ({ values }) => handled.push(...values));
  for (const values of [handled, await followAll(direct, name), await valuesOf(name)]) {
    assert.deepEqual([values[0], values[1], values[3]], [10n ** 4400n - 1n, 2n ** 53n + 1n, "last"]);
  }
});

test("a worker outlasts whatever its handler or onWarning throws", async (t) => {
  const printed = t.mock.method(console, "warn", () => {});
  const name = await streamOf(1);
  const client = connect({ onWarning: () => assert.fail("the logger is broken") });
  await workOff(client, name, ({ attempt }) => (attempt === 1 ? Promise.reject(Object.create(null)) : undefined));
  assert.ok(printed.mock.calls.some(({ arguments: [text] }) => text.includes(name) && text.includes("attempt 1 has failed")));
});

test("a follower and a worker outlast the errors of a proxy", async (t) => {
  const script = [html(524), undefined, html(408), html(404), html(200), html(520)];
  const [name, errors] = [await streamOf(1), []];
  const follower = connect({ urls: (await relay(t, (_, count) => script[count - 1])).url }).follow(name, { onError: (error) => errors.push(error) });
  const values = [];
  for await (const page of follower) {
    values.push(...page.values);
    if (values.length === 1) await direct.append(name, 2);
    else break;
  }
  assert.deepEqual(values, [1, 2]);
  assert.deepEqual(errors.map(({ name, status }) => [name, status]), [["ReplogError", 404], ["ReplogError", undefined]]);

  const handled = [];
  const { url } = await relay(t, (_, count) => [...script, undefined, html(404), html(522)][count - 1]);
  await workOff(connect({ urls: url }), name, (job) => handled.push(...job.values));
  assert.deepEqual(handled, [1, 2]);
});

test("a worker goes on with other streams if a proxy keeps refusing one position", async (t) => {
  const bad = await streamOf("bad");
  const good = `${bad}/good`;
  const { url } = await relay(t, ({ method, url }) => (method === "PUT" && url === `/v1/readers/r/${bad}` ? html(400) : undefined));
  const client = connect({ urls: url });
  const [end, done] = [new AbortController(), []];
  const work = client.work("r", bad, ({ values }) => done.push(...values), { signal: end.signal });
  t.after(() => end.abort());
  await eventually(() => done.length > 0);
  await direct.append(good, "good", { create: true });
  await Promise.race([work, eventually(() => end.signal.aborted || done.includes("good"))]);
  end.abort();
  await work;
  assert.ok(await isDone(good));
  assert.equal(client.warnings.findIndex((text) => text.includes(bad) && /attempt 1 has failed: .*HTTP 400/.test(text)), 5);
});

test("a follower and a worker outlast a 421 once the URL has served", async (t) => {
  const [name, errors] = [await closedStreamOf(1), []];
  let isMaster = false;
  const { url } = await relay(t, () => (isMaster ? undefined : problem(421, "not-master")));
  const note = (status) => (errors.push(status), void (isMaster = true));
  const client = connect({ urls: url, onWarning: (text) => note(Number(text.match(/HTTP (\d+)/)?.[1])) });
  await assert.rejects(followAll(client, name, { onError: assert.fail }), { status: 421 });
  await assert.rejects(client.work("r", name, assert.fail), { status: 421 });
  isMaster = true;
  await client.read(name);
  isMaster = false;
  await assert.rejects(followAll(client, name), { status: 421 });
  assert.deepEqual(await followAll(client, name, { onError: (error) => note(error.status) }), [1]);
  isMaster = false;
  await workOff(client, name, () => {});
  assert.deepEqual(errors, [421, 421]);
});

test("an invalid name or offset fails only its stream", async () => {
  const [good, bad, errors] = [await closedStreamOf(1), await streamOf(2), []];
  const offsets = { [bad]: "no offset", "a//b": "-1", [good]: "-1" };
  assert.deepEqual(await followAll(direct, offsets, { onError: (error) => errors.push([error.stream, error.status]) }), [1]);
  assert.deepEqual(errors, [[bad, 400], ["a//b", 400]]);
  await assert.rejects(followAll(direct, offsets), { name: "ReplogError", stream: bad, status: 400 });
});

test("with onError, a follower reports a failed token and asks again after pauses", async () => {
  const [name, errors, times] = [await closedStreamOf(1), [], []];
  const next = steps(fails, () => "<!doctype html>", () => "expired", () => "expired", () => TOKEN);
  const token = () => (times.push(performance.now()), next());
  assert.deepEqual(await followAll(connect({ token }), name, { onError: (error) => errors.push(error) }), [1]);
  assert.deepEqual(errors.map((error) => [error instanceof TokenError, error.status]), [[true, undefined], [true, undefined], [false, 401]]);
  assert.equal(errors[0].cause.message, "the login is away");
  assert.match(errors[1].message, /HTML/);
  assert.ok(times[1] - times[0] >= 250 && times[2] - times[1] >= 500);
});

test("without onError, a follower and a call throw the token function's own error", async () => {
  const name = await closedStreamOf(1);
  await assert.rejects(followAll(connect({ token: fails }), name), assert.AssertionError);
  await assert.rejects(connect({ token: fails }).append(name, 2), assert.AssertionError);
  await assert.rejects(followAll(connect({ token: "wrong" }), name, { onError: assert.fail }), { name: "ReplogError", status: 401 });
});

test("a worker outlasts a failed token, also when it stores its position", async (t) => {
  const name = await streamOf(1);
  let [runs, refusals] = [0, 0];
  const { url } = await relay(t, ({ method }) => (method === "PUT" && refusals++ === 0 ? html(401) : undefined));
  const client = connect({ urls: url, token: steps(fails, () => TOKEN, fails, () => TOKEN) });
  await workOff(client, name, () => runs++);
  assert.equal(runs, 1);
  assert.equal(client.warnings.filter((text) => text.includes("the login is away")).length, 2);
});

test("LoggedOutError ends a follower and a worker", async () => {
  const name = await streamOf(1);
  const client = connect({ token: () => Promise.reject(new LoggedOutError()) });
  await assert.rejects(followAll(client, name, { onError: assert.fail }), LoggedOutError);
  await assert.rejects(client.work("r", name, assert.fail), LoggedOutError);
});

test("a job that blocks the event loop beyond its lease is finished once, with a warning", async (t) => {
  for (const goesOn of [false, true]) {
    const name = await streamOf(1);
    const { url, requests } = await relay(t);
    const client = connect({ urls: url });
    const aborted = [];
    const handler = async ({ signal }) => {
      block(1500);
      if (goesOn) await eventually(() => signal.aborted || requests.some(({ method }) => method === "GET"));
      aborted.push(signal.aborted);
    };
    await workOff(client, name, handler, { leaseMs: 1000 });
    assert.deepEqual(aborted, [false]);
    assert.equal(client.warnings.filter((text) => text.includes(name) && /event loop was blocked .* leaseMs is 1000/.test(text)).length, 1);
  }
});

test("a job that has lost its lease in a blocked loop stops when another worker has finished it", async () => {
  const name = await streamOf(1);
  const client = connect();
  const work = client.work("r", name, async ({ offset, signal }) => {
    block(1500);
    await eventually(() => client.warnings.some((text) => text.includes("blocked")));
    await call("PUT", `/v1/readers/r/${name}`, offset, "text/plain");
    await eventually(() => signal.aborted);
    client.drain();
  }, { leaseMs: 1000 });
  await work;
  assert.match(client.warnings.at(-1), /the position has moved/);
});

test("drain works with and without await, also in a handler", async () => {
  for (const drain of [(client) => void client.drain(), async (client) => await client.drain()]) {
    const [name, client] = [await streamOf(1), connect()];
    await client.work("r", name, () => drain(client));
    assert.ok(await isDone(name));
  }
});

test("a handler that returns long after the grace period still releases its job", async (t) => {
  const [name, now] = [await streamOf(1), performance.now.bind(performance)];
  const { url, requests } = await relay(t);
  const client = connect({ urls: url });
  await client.work("r", name, async () => {
    client.drain(0);
    t.mock.method(performance, "now", () => now() + 6500);
    await sleep(600); // the worker looks at the clock twice a second
  }, { leaseMs: 3_600_000 });
  assert.deepEqual(requests.filter(({ url }) => url.startsWith("/v1/leases/")).map(({ body }) => JSON.parse(body).action), ["release"]);
  const attempts = [];
  await workOff(connect(), name, ({ attempt }) => attempts.push(attempt));
  assert.deepEqual(attempts, [1]);
});

test("drain ends a worker whose token or whose last request never comes", async (t) => {
  const name = await streamOf(1);
  const { url, requests } = await relay(t, ({ method }) => (method === "PUT" ? never() : undefined));
  const clients = [connect({ token: never }), connect({ urls: url })];
  const works = clients.map((client) => client.work("r", name, () => sleep(1)));
  await eventually(() => requests.some(({ method }) => method === "PUT"));
  for (const client of clients) client.drain(0);
  await Promise.all(works);
  assert.match(clients[1].warnings.at(-1), /the position was not stored/);
});

test("each new cause of an outage is reported once", async (t) => {
  const name = await streamOf(1);
  const answers = [{ ...html(502), headers: { "retry-after": "1.1" } }, html(502), html(502), html(504), html(504)];
  const client = connect({ urls: (await relay(t, () => answers.shift())).url });
  assert.deepEqual((await client.read(name)).values, [1]);
  assert.match(client.warnings.join("\n"), /^waiting for the cluster: .*502\)\nthe outage has a new cause: .*504\)\nthe cluster is back$/);
});

test("an unknown authority ends a worker and a follower after the patience, and an expired certificate does not", async () => {
  const failWith = (code) => Promise.reject(new TypeError("fetch failed", { cause: { code, message: code } }));
  const stranger = connect({ patienceMs: 0, fetch: () => failWith("UNABLE_TO_VERIFY_LEAF_SIGNATURE") });
  const ended = assert.rejects(stranger.work("r", "none/", never), /UnavailableError: .*NODE_EXTRA_CA_CERTS, and restart/);

  const name = await closedStreamOf(1);
  let code;
  const client = connect({ patienceMs: 0, fetch: (url, init) => (code ? failWith(code) : fetch(url, init)) });
  await client.read(name);
  code = "CERT_HAS_EXPIRED";
  const waiting = followAll(client, name);
  await ended;
  await eventually(() => client.warnings.length > 0);
  code = undefined;
  assert.deepEqual(await waiting, [1]);
  code = "SELF_SIGNED_CERT_IN_CHAIN";
  await assert.rejects(followAll(client, name), /UnavailableError: .*SELF_SIGNED_CERT_IN_CHAIN/);
});
