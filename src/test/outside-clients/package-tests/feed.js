// The feed of many streams, and the times and ids that come with it.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { NOW } from "replog";
import { signToken } from "replog/sign";
import { JWT_SECRET, allDone, connect, direct, eventually, never, problem, relay, startWorker, streamOf } from "./support.js";

const newPrefix = async () => `${await streamOf()}/`;
const changesOf = async (feed) => (await Array.fromAsync(feed)).flatMap(({ changes }) => changes);
const json = (body) => ({ status: 200, headers: { "content-type": "application/json" }, body: JSON.stringify(body) });
const page = (cursor, upToDate, ...changes) => json({ changes, cursor, upToDate });
const deleted = (stream) => ({ kind: "deleted", stream });
const gone = (members) => ({ ...problem(410, "gone"), body: JSON.stringify({ type: "urn:replog:problem:gone", title: "gone", ...members }) });

/** Returns a client whose node gives these answers and then none, and a function that returns the requests' targets. */
async function scripted(t, ...answers) {
  const { url, requests } = await relay(t, () => answers.shift() ?? never());
  return [connect({ urls: url }), () => requests.map(({ url }) => decodeURIComponent(url))];
}

test("a feed has the appends of its prefixes in the log's order, and goes on from a cursor", async () => {
  const root = await newPrefix();
  const [a, b, prefixes] = [`${root}a/1`, `${root}b/ü`, [`${root}a/`, `${root}b/`]];
  const first = await direct.appendAll(a, [1, 2n ** 63n - 1n], { create: true });
  await direct.commit([{ stream: b, append: new Uint8Array([0, 255]), create: true }, { stream: `${root}other`, append: [0], create: true }, { stream: a, append: [3] }]);
  const pages = await Array.fromAsync(direct.feed(prefixes, { after: null, follow: false }));
  const changes = pages.flatMap((one) => one.changes);
  assert.deepEqual(changes.map(({ kind, stream, values, data }) => [kind, stream, values, [...data]]), [["append", a, [1, 2n ** 63n - 1n], []], ["append", b, [], [0, 255]], ["append", a, [3], []]]);
  assert.deepEqual([changes[0].offset, changes[2].start, pages.at(-1).upToDate], [first, first, true]);
  assert.match(changes[0].id, /^[0-9a-f]{8}$/);
  assert.deepEqual([(await direct.info(a)).id, (await direct.listStreams(a).next()).value.id], [changes[0].id, changes[0].id]);
  await direct.delete(a);
  assert.deepEqual(await changesOf(direct.feed(prefixes, { after: pages.at(-1).cursor, since: new Date(0), follow: false })), [deleted(a)]);
  await assert.rejects(changesOf(direct.feed(root, { after: pages.at(-1).cursor })), { status: 400 });
});

test("a feed from now is up to date at once, waits for news, and ends with its signal or its loop", async () => {
  const [prefix, stop, seen] = [await newPrefix(), new AbortController(), []];
  await direct.append(`${prefix}1`, "old", { create: true });
  const feed = direct.feed(prefix, { after: NOW, signal: stop.signal });
  for await (const { changes, upToDate } of feed) {
    assert.deepEqual([changes, upToDate], [[], true]);
    break;
  }
  const left = feed[Symbol.asyncIterator]();
  await left.next();
  await Promise.all([left.next(), left.return()]);
  const appended = sleep(100).then(() => direct.append(`${prefix}1`, "new"));
  for await (const { changes } of feed) if (seen.push(...changes.flatMap(({ values }) => values)) > 0) setTimeout(() => stop.abort(), 50);
  await appended;
  assert.deepEqual(seen, ["new"]);
});

test("reads, jobs, followers and the feed have the same times, and since begins at one", async (t) => {
  const name = `${await newPrefix()}1`;
  for (const value of [1, 2, 3]) await direct.append(name, value, { create: true }).then(() => sleep(5));
  const [prefix, times, jobs] = [name.slice(0, -1), (await direct.read(name, { last: 3 })).appends.map(({ time }) => time), []];
  for (const time of times) assert.ok(Math.abs(Date.parse(time) - Date.now()) < 90_000, time);
  startWorker(t, prefix, ({ time }) => void jobs.push(time));
  await allDone(prefix);
  assert.deepEqual([jobs, (await changesOf(direct.feed(prefix, { follow: false }))).map(({ time }) => time)], [times, times]);
  for await (const { time } of direct.follow(name)) {
    assert.equal(time, times[0]);
    break;
  }
  const instant = Temporal.Instant.from(times[1]);
  for (const since of [times[1], new Date(times[1]), instant, instant.toZonedDateTimeISO("+01:00"), instant.toString({ timeZone: "+01:00" })]) {
    assert.deepEqual([(await direct.read(name, { since })).values, (await direct.read(name, { since, limit: 1 })).values], [[2, 3], [2]]);
    assert.deepEqual((await changesOf(direct.feed(prefix, { since, follow: false }))).flatMap(({ values }) => values), [2, 3]);
  }
  await assert.rejects(direct.read(name, { since: instant, last: 1 }), /TypeError: .*since reads forwards/);
});

test("a feed yields only news, waits only after it was up to date, and outlasts an outage", async (t) => {
  const old = { kind: "append", stream: "a/1", id: "1", start: "s", offset: "o" };
  const answers = [page("c1", false, { ...old, messages: [1], later: 1 }, { kind: "later" }), problem(503, "behind"), "drop", page("c1", false), page("c1", true), page("c1", true), page("c2", true)];
  const [client, targets] = await scripted(t, ...answers);
  const pages = [];
  for await (const one of client.feed("a/", { since: new Date(0) })) if (pages.push(one) === 3) break;
  assert.deepEqual(pages.map(Object.values), [[[{ ...old, time: null, values: [1], data: new Uint8Array() }], "c1", false], [[], "c1", true], [[], "c2", true]]);
  const queries = ["since=1970-01-01T00:00:00.000Z&wait=0", ...Array(4).fill("after=c1&wait=0"), ...Array(2).fill("after=c1&wait=20000")];
  assert.deepEqual(targets(), queries.map((query) => `/v1/feed?prefix=a/&${query}`));
});

test("after lost deletions, a feed compares the known streams with the list, once the earlier pages are applied", async (t) => {
  const lists = [json({ streams: [{ name: "a/kept", id: "1" }], next: "a/kept" }), json({ streams: [{ name: "a/new", id: "9" }, { name: "a/unseen", id: "5" }], next: null })];
  const [client, targets] = await scripted(t, page("c1", false, deleted("a/0")), gone({ resumeCursor: "c2" }), problem(503, "behind"), ...lists, page("c3", true));
  const events = [];
  const known = async () => (events.push("known"), new Map([["a/kept", "1"], ["a/new", "2"], ["a/gone", "3"], ["other/1", "4"]]));
  for await (const { changes, cursor, upToDate } of client.feed(["a/", "b/"], { known, follow: false })) {
    await eventually(() => targets().length >= 2);
    await sleep(50);
    events.push([changes, cursor, upToDate, targets().length]);
  }
  assert.deepEqual(events, [[[deleted("a/0")], "c1", false, 2], "known", [[deleted("a/new"), deleted("a/gone")], "c2", false, 5], [[], "c3", true, 6]]);
  assert.deepEqual(targets().slice(3), ["/v1/streams?prefix=a/&limit=1000", "/v1/streams?prefix=a/&limit=1000&after=a/kept", "/v1/feed?prefix=a/&prefix=b/&after=c2&wait=0"]);
});

test("without known streams, a feed yields the new cursor and asks for no list", async (t) => {
  const [client, targets] = await scripted(t, gone({ resumeCursor: "c1" }), page("c2", true));
  const pages = await Array.fromAsync(client.feed("a/", { since: new Date(0), known: () => [], follow: false }));
  assert.deepEqual([pages.map(({ cursor }) => cursor), targets()[1]], [["c1", "c2"], "/v1/feed?prefix=a/&after=c1&wait=0"]);
});

test("a feed that cannot go on throws, and deletes nothing", async (t) => {
  const [known, resume] = [() => [["a/1", "1"]], gone({ resumeCursor: "c" })];
  const cases = [
    [undefined, [resume], { name: "GoneError" }],
    [known, [gone({})], { name: "GoneError" }],
    [known, [gone({ skipCursor: "s" })], (error) => error.name === "GoneError" && error.problem.skipCursor === "s"],
    [known, [resume, json({ streams: [{ name: "a/2" }], next: null })], /needs replog 0.14.0/],
    [() => [["a/1"]], [resume], /TypeError: known must return pairs/],
    [() => assert.fail("no table"), [resume], /no table/],
  ];
  for (const [known, answers, expected] of cases) {
    const [client] = await scripted(t, ...answers);
    await assert.rejects(client.feed("a/", { known })[Symbol.asyncIterator]().next(), expected);
  }
});

test("after a node of 0.13.0, a feed tries each other URL once", async (t) => {
  const [old, older, current] = [await relay(t, () => problem(404, "not-found")), await relay(t, () => problem(404, "not-found")), await relay(t)];
  await assert.rejects(changesOf(connect({ urls: [old.url, older.url] }).feed("a/")), { name: "ReplogError", message: /needs replog 0.14.0 or later on every node/ });
  assert.deepEqual([old.requests.length, older.requests.length], [1, 1]);
  assert.deepEqual(await changesOf(connect({ urls: [old.url, older.url, current.url] }).feed(await newPrefix(), { follow: false })), []);
});

test("a feed renews a refused token, and ends if the new one is forbidden too", async () => {
  const [prefix, forbidden] = [await newPrefix(), await signToken(JWT_SECRET, "other/")];
  for (const tokens of [["wrong", process.env.REPLOG_TOKEN], [forbidden, process.env.REPLOG_TOKEN]]) {
    assert.deepEqual([await changesOf(connect({ token: () => tokens.shift() }).feed(prefix, { follow: false })), tokens], [[], []]);
  }
  await assert.rejects(changesOf(connect({ token: () => forbidden }).feed(prefix)), { status: 403 });
});

test("wrong arguments of a feed are refused at once", () => {
  for (const prefixes of [undefined, [], "a", ["a/", 1], { after: NOW }]) assert.throws(() => direct.feed(prefixes), /TypeError: .*prefix/);
  for (const options of [{ after: "" }, { after: 1 }, { since: 5 }, { known: [] }, { follow: "no" }]) {
    assert.throws(() => direct.feed("a/", options), new RegExp(`TypeError: ${Object.keys(options)[0]} must`));
  }
});

test("a second loop does not skip a page that the first has left", async () => {
  const prefix = await newPrefix();
  await direct.append(`${prefix}1`, 1, { create: true });
  const feed = direct.feed(prefix, { follow: false });
  for await (const { changes } of feed) if (changes.length > 0) break;
  await assert.rejects(Array.fromAsync(feed), /inside a page/);
});
