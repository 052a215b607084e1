// The package on Cloudflare's runtime, where the requests of a worker share one client, and a request may end at any time.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, readdirSync } from "node:fs";
import { createInterface } from "node:readline";
import { describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import workerd from "workerd";
import { LIBRARIES, TOKEN, eventually, isShared, never, project, relay, streamOf, streamsOf, valuesOf, writesOf } from "./support.js";

const range = (length) => Array.from({ length }, (_, number) => number);

const workerOf = (url) => `
  import { Client } from "./index.js";
  const pause = (ms) => new Promise((wake) => setTimeout(wake, ms));
  let tokenCalls = 0;
  const warnings = [];
  const client = new Client({ urls: "${url}", onWarning: (text) => warnings.push(text), token: () => pause(tokenCalls++ === 0 && globalThis.isTokenSlow ? 60_000 : 20).then(() => "${TOKEN}") });
  let shared;
  /** Stands for the limit of Cloudflare's free plan, which workerd lacks. */
  const limited = (left) => new Client({ urls: "${url}", token: "${TOKEN}", fetch: (...args) => (left-- > 0 ? fetch(...args) : Promise.reject(new Error("Too many subrequests."))) });
  const outcomeOf = (call) => call.then(() => "stored", (error) => error.name + ": " + error.message);
  const actions = {
    append: (name, value) => client.append(name, value),
    each: (names, value) => Promise.all(names.map((name) => client.append(name, value))),
    later: (name, value, context) => context.waitUntil(client.append(name, value)),
    all: (name, values) => Promise.all([...values.map((value) => client.append(name, value)), client.closeStream(name)]),
    abandon: (name, values) => (values.forEach((value, index) => client.append(Array.isArray(name) ? name[index] : name, value)), pause(300)),
    abandonToken: (name) => ((globalThis.isTokenSlow = true), client.append(name, "lost"), pause(10)),
    read: async (name) => (await client.read(name)).values,
    produce: async (name, values) => {
      const producer = client.producer(name);
      for (const value of values) await producer.send(value).then(() => pause(1));
      await producer.close();
    },
    share: (name, value) => (shared ??= client.producer(name)).send(value).then(() => pause(300)),
    answer: async (name, tokens) => {
      const own = limited(50);
      const producer = own.producer(name);
      for (const token of tokens) await producer.send(token).then(() => pause(20));
      await own.closeStream(name);
    },
    beyondLimit: (name, values) => Promise.all(values.map((value, left) => outcomeOf(limited(left).append(name, value)))),
    outage: (name) => {
      const options = { urls: "${url}", token: "${TOKEN}", onWarning: () => {} };
      const [brief, patient] = [new Client(options), new Client({ ...options, patienceMs: 60_000 })];
      const producer = brief.producer(name + "/producer");
      const calls = [brief.append(name, "lost"), producer.send("lost").then(() => producer.close()), brief.appendMessage("lost")];
      return Promise.all([...calls, patient.append(name, "late")].map(outcomeOf));
    },
    flush: () => shared.flush(),
    warnings: () => warnings,
  };
  export default {
    async fetch(request, _, context) {
      const [action, name, value] = await request.json();
      return Response.json(await (async () => (await actions[action](name, value, context)) ?? null)().catch((error) => ({ error: error.name })));
    },
  };`;

/** Starts a worker behind a relay, which treats some values in their own way. Returns a function that sends the worker a request. */
async function start(t, date) {
  const fates = { lost: never, dropped: () => "drop", slow: () => sleep(3000), late: () => sleep(27_000) };
  const { url, requests } = await relay(t, ({ body }) => Object.entries(fates).find(([value]) => body.includes(`"${value}"`))?.[1]() ?? sleep(10));
  const files = { "worker.js": workerOf(url) };
  for (const file of readdirSync(`${LIBRARIES}/replog/dist`).filter((one) => one.endsWith(".js"))) files[file] = readFileSync(`${LIBRARIES}/replog/dist/${file}`);
  const modules = Object.keys(files).map((file) => `(name = "${file}", esModule = embed "${file}")`);
  files["config.capnp"] = `
    using Workerd = import "/workerd/workerd.capnp";
    const config :Workerd.Config = (
      services = [
        (name = "main", worker = (modules = [${modules}], compatibilityDate = "${date}", globalOutbound = "relay")),
        (name = "relay", external = (address = "${new URL(url).host}", http = ())),
      ],
      sockets = [(name = "http", address = "127.0.0.1:0", http = (), service = "main")],
    );`;
  const child = spawn(workerd.default, ["serve", "config.capnp", "--control-fd=3"], { cwd: project(t, files), stdio: ["ignore", "ignore", "inherit", "pipe"] });
  const exit = once(child, "exit");
  t.after(() => (child.kill("SIGKILL"), exit));
  const [line] = await Promise.race([once(createInterface(child.stdio[3]), "line"), exit.then(() => assert.fail("workerd has not started"))]);
  const ask = async (...call) => {
    const response = await fetch(`http://127.0.0.1:${JSON.parse(line).port}`, { method: "POST", body: JSON.stringify(call), signal: AbortSignal.timeout(60_000) });
    assert.equal(response.status, 200);
    return response.json();
  };
  return Object.assign(ask, { requests });
}

// The earlier date refuses the option `cache` of fetch.
for (const date of ["2024-10-14", "2026-12-01"]) {
  test(`${date}: requests append to one stream at once, also in waitUntil and behind a slow append`, async (t) => {
    const [ask, name] = [await start(t, date), await streamOf()];
    await Promise.all(range(7).map((number) => ask("append", name, number)));
    await Promise.all(range(7).map((number) => ask("later", name, number + 7)));
    await eventually(async () => (await valuesOf(name)).length === 14);
    assert.deepEqual((await ask("read", name)).sort((one, other) => one - other), range(14));
    const slow = ask("append", name, "slow");
    await eventually(() => ask.requests.at(-1).body.includes("slow"));
    await Promise.all([slow, ask("append", name, "next")]);
    assert.deepEqual((await valuesOf(name)).slice(14), ["slow", "next"]);
    assert.equal(ask.requests.at(-1).headers["cache-control"], date < "2024-11-11" ? undefined : "no-cache");
  });

  test(`${date}: calls of an ended request block nothing, never arrive later, and the next request keeps its order`, async (t) => {
    const [ask, name] = [await start(t, date), await streamOf()];
    await ask("append", name, "first");
    await ask("abandon", name, Array(30).fill("lost"));
    await eventually(() => ask.requests.length === 2);
    await ask("append", name, "second");
    assert.equal((await ask.requests[1].forward()).status, 403);
    await ask("abandon", name, ["lost"]);
    await ask("all", name, range(40));
    assert.deepEqual(await valuesOf(name), ["first", "second", ...range(40)]);
  });
}

test("the appends of a request share one subrequest, and neither join nor await those of another request", async (t) => {
  const [ask, names] = [await start(t, "2026-12-01"), await streamsOf(40)];
  const groups = range(5).map((group) => names.slice(8 * group, 8 * group + 8));
  await ask("append", await streamOf(), "with a token");
  for (const group of groups.slice(0, 2)) await ask("abandon", group, Array(8).fill("lost"));
  await Promise.all(groups.slice(2).map((group, number) => ask("each", group, number)));
  assert.deepEqual(ask.requests.filter(isShared).map((request) => writesOf(request).map(({ stream }) => stream)).sort(), groups.toSorted());
  await ask("each", groups[0], "next");
  for (const [index, name] of names.entries()) assert.deepEqual(await valuesOf(name), [["next"], [], [0], [1], [2]][Math.floor(index / 8)]);
});

test("ended requests keep neither the token function nor the places of the open requests", async (t) => {
  const [ask, name] = [await start(t, "2026-12-01"), await streamOf()];
  await ask("abandonToken", `${name}/other`);
  await ask("append", name, 1);
  await ask("abandon", range(70).map((number) => `${name}/${number}`), Array(70).fill(["lost", "x".repeat(20_000)])); // too long to share
  await ask("append", name, 2);
  assert.deepEqual(await valuesOf(name), [1, 2]);
});

test("each request's producer keeps its order, and one that has lost its request fails", async (t) => {
  const [ask, name] = [await start(t, "2026-12-01"), await streamOf()];
  await Promise.all(["a", "b"].map((who) => ask("produce", name, range(100).map((number) => [who, number]))));
  for (const who of ["a", "b"]) assert.deepEqual((await valuesOf(name)).flatMap(([one, number]) => (one === who ? [number] : [])), range(100));
  for (const value of ["lost", "after the gap"]) await ask("share", name, value);
  assert.deepEqual([await ask("flush"), (await valuesOf(name)).length], [{ error: "OutcomeUnknownError" }, 200]);
});

test("writes to other streams remove the producer of an ended request, but no call that is only slow", async (t) => {
  const [ask, name, other, slow] = [await start(t, "2026-12-01"), await streamOf(), await streamOf(), await streamOf()];
  await ask("share", name, "lost");
  const producing = ask("produce", slow, ["slow", "slow"]);
  await eventually(async () => (await sleep(200), await ask("append", other, 1), (await ask("warnings")).length > 0));
  assert.deepEqual([await producing, await valuesOf(slow)], [null, ["slow", "slow"]]);
  assert.match((await ask("warnings")).join("\n"), new RegExp(`^${name}: .*a request has ended before its values were stored.*$`));
});

describe("Cloudflare's limits", { concurrency: true }, () => {
  test("the 300 tokens of an answer need fewer than 50 requests", async (t) => {
    const [ask, name] = [await start(t, "2026-12-01"), await streamOf()];
    assert.deepEqual([await ask("answer", name, range(300)), await valuesOf(name)], [null, range(300)]);
  });

  test("too many subrequests end a write at once, and it is unsent unless an earlier attempt is in doubt", async (t) => {
    const [ask, name] = [await start(t, "2026-12-01"), await streamOf()];
    const [unsent, unknown] = await ask("beyondLimit", name, ["unsent", "dropped"]);
    assert.match(unsent, /^ReplogError: .*Too many subrequests/);
    assert.match(unknown, /^OutcomeUnknownError: .*Too many subrequests/);
    assert.equal(ask.requests.length, 1);
  });

  test("a write fails within the 30 s of waitUntil, also in a silent attempt, unless the client has its own patience", async (t) => {
    const [ask, name] = [await start(t, "2026-12-01"), await streamOf()];
    const [silent, batch, message, patient] = await ask("outage", name);
    for (const outcome of [silent, batch, message]) assert.match(outcome, /^OutcomeUnknownError: .*has taken 25 s/);
    assert.deepEqual([patient, await valuesOf(name)], ["stored", ["late"]]);
  });
});
