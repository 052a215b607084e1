// A watcher has the streams of a prefix, whatever happens to its connections.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { describe, test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { signToken } from "replog/sign";
import { CHECKOUT, JWT_SECRET, NODE, connect, direct, eventually, listen, streamOf } from "./support.js";

const { answers, watches } = JSON.parse(readFileSync(`${CHECKOUT}/src/test/resources/client-outcomes.json`, "utf8"));
const EVENTS = { "Content-Type": "text/event-stream" };
const textOf = ({ kind, name, stream }) => ({ stream: `${name}=${stream?.appends}`, deleted: `-${name}`, synced: "synced" })[kind];

function eventOf(word) {
  const [, name, appends, other] = /^(.+)=(\d+)('?)$/s.exec(word) ?? [];
  if (name) return `event: stream\ndata:${JSON.stringify({ name, id: `id${other}`, contentType: "application/json", appends: +appends, offset: appends, closed: false })}\n\n`;
  return { synced: "event: synced\ndata:{}\n\n", noise: ":\n\nevent: new\ndata:{}\n\n", cut: "" }[word] ?? `event: deleted\ndata:{"name":"${word.slice(1)}"}\n\n`;
}

async function take(changes, count) {
  const taken = [];
  for await (const change of changes) if (taken.push(textOf(change)) === count) break;
  return taken;
}

/** Starts a server that sends these events to each request, and then stays silent. */
async function silentAfter(t, words) {
  const open = new Set();
  const server = createServer((request, response) => {
    open.add(request.socket.on("close", () => open.delete(request.socket)));
    response.writeHead(200, EVENTS).write(words.split(" ").map(eventOf).join(""));
  });
  return { url: await listen(t, server), open };
}

describe("each watch of the table has its changes", { concurrency: 8 }, () => {
  const play = async (t, { connections, changes, text }) => {
    const [rest, seen, end] = [[...connections], [], new AbortController()];
    const server = createServer(async (request, response) => {
      const script = rest.shift();
      if (script === undefined) return end.abort();
      const { status, headers, body, failure } = answers[script] ?? {};
      if (failure) return request.socket.destroy();
      response.writeHead(status ?? 200, { ...(headers ?? EVENTS), ...(status && { "Content-Length": body.length }), Connection: "close" });
      const bytes = Buffer.from(body ?? script.split(" ").map(eventOf).join(""));
      for (const byte of script.endsWith("cut") ? bytes.subarray(0, -1) : bytes) await turn(response.write(Buffer.of(byte)));
      response.end();
    });
    const client = connect({ urls: await listen(t, server), token: () => "token" });
    const loop = (async () => {
      for await (const change of client.watch("", { signal: end.signal, onError: () => void seen.push("error") })) seen.push(textOf(change));
    })();

    await (text ? assert.rejects(loop, { name: "ReplogError", message: new RegExp(text) }) : loop);

    assert.deepEqual([seen.join(" "), rest], [changes, []]);
  };
  for (const one of watches) test(one.name, (t) => play(t, one));
});

test("a watcher yields the items of the list, and a new loop goes on with what it has missed", async () => {
  const prefix = `${await streamOf()}/`;
  const [a, b, c] = ["a", "b", "c"].map((name) => prefix + name);
  for (const name of [a, b, c]) await direct.create(name);
  const watcher = direct.watch(prefix);
  assert.deepEqual(await take(watcher, 4), [`${a}=0`, `${b}=0`, `${c}=0`, "synced"]);
  await Promise.all([direct.delete(a), direct.delete(b), direct.create(b)]);
  assert.deepEqual([...(await take(watcher, 1)), ...(await take(watcher, 2))], [`-${b}`, `${b}=0`, `-${a}`]);

  const changes = watcher[Symbol.asyncIterator]();
  for (const change of [() => direct.append(c, 1), () => direct.setLifetime(c, { ttlMs: 60_000 }), () => direct.keep(c), () => direct.closeStream(c)]) {
    await change();
    const [{ stream }, listed] = [(await changes.next()).value, (await direct.listStreams(c).next()).value];
    for (const member of ["name", "contentType", "offset", "appends", "closed", "ttlMs"]) assert.equal(stream[member], listed[member], member);
  }
  await changes.return();
});

test("a watcher renews a signed token that expires, and sees only the prefixes of its list", async () => {
  const prefix = `${await streamOf()}/`;
  let tokens = 0;
  const client = connect({ token: () => signToken(JWT_SECRET, [], { list: prefix, ttlMs: ++tokens === 1 ? 1000 : 60_000 }) });
  const taken = take(client.watch(prefix), 2);
  await eventually(() => tokens === 2);
  await direct.create(`${prefix}late`);
  assert.deepEqual((await taken).sort(), ["synced", `${prefix}late=0`]);
  await assert.rejects(take(client.watch("typescript/"), 1), { name: "ReplogError", status: 403 });
  await assert.rejects(signToken(JWT_SECRET, [], { list: ["a"] }), { name: "TypeError", message: /ends in "\/"/ });
  for (const wrong of ["a", { prefix }]) assert.throws(() => client.watch(wrong), { name: "TypeError", message: /prefix/ });
});

test("a watcher leaves a silent node", async (t) => {
  const [silent, { setTimeout }] = [await silentAfter(t, "a=1 synced"), globalThis];
  globalThis.setTimeout = (wake, ms, ...more) => setTimeout(wake, ms === 30_000 ? 500 : ms, ...more);
  try {
    assert.deepEqual(await take(connect({ urls: [silent.url, NODE] }).watch(`${await streamOf()}/`), 3), ["a=1", "synced", "-a"]);
  } finally {
    globalThis.setTimeout = setTimeout;
  }
});

test("watchers take no lane, and each way to end one closes its connection", async (t) => {
  const { url, open } = await silentAfter(t, "synced");
  const client = connect({ urls: url, fetch: (target, init) => fetch(target.includes("live=sse") ? target : target.replace(url, NODE), init) });
  const end = new AbortController();
  const loops = Array.from({ length: 70 }, (_, index) => client.watch("", index % 2 ? { signal: end.signal } : {})[Symbol.asyncIterator]());
  for (const loop of loops) assert.equal((await loop.next()).value.kind, "synced");
  const waits = loops.slice(2).map((loop) => loop.next());

  assert.deepEqual((await client.read(await streamOf(1))).values, [1]);

  end.abort();
  await Promise.all(loops.filter((_, index) => index % 2 === 0).map((loop) => loop.return()));
  assert.ok((await Promise.all(waits)).every(({ done }) => done));
  if (!process.versions.bun && !process.versions.deno) await eventually(() => open.size === 0); // their servers do not report it
});

test("a watcher warns of a proxy that cuts each list, and slows down", async (t) => {
  const times = [];
  const url = await listen(t, createServer((_, response) => (times.push(performance.now()), response.writeHead(200, EVENTS).end(times.length === 5 ? eventOf("synced") : ""))));
  const client = connect({ urls: url });
  assert.deepEqual(await take(client.watch(), 1), ["synced"]);
  assert.ok(times[4] - times[0] > 1000);
  assert.match(client.warnings.join("\n"), /^the watch of "" keeps ending[^\n]*$/);
});
