// Pages of history, forks and lifetimes.
import assert from "node:assert/strict";
import { test } from "node:test";
import { BEGINNING, NOW } from "replog";
import { connect, direct, relay, streamOf, valuesOf } from "./support.js";

const NUMBERS = [0, 1, 2, 3, 4, 5, 6];
/** Lets the node send at most two appends, as it does when a page reaches its size limit. */
const shortened = ({ url, forward }) => forward(url.replace(/(last|limit)=(\d+)/, (_, name, count) => `${name}=${Math.min(count, 2)}`));

test("paging in either direction gives each append once, also from short responses", async (t) => {
  const name = await streamOf(...NUMBERS);
  await direct.closeStream(name);
  for (const client of [direct, connect({ urls: (await relay(t, shortened)).url })]) {
    for (const size of [1, 3, 7, 50]) {
      const [older, newer] = [[await client.read(name, { last: size })], [await client.read(name, { limit: size })]];
      while (older[0].appends.length === size) older.unshift(await client.read(name, { last: size, before: older[0].start }));
      while (newer.at(-1).appends.length === size) newer.push(await client.read(name, newer.at(-1).offset, { limit: size }));
      for (const pages of [older, newer]) {
        assert.deepEqual(pages.flatMap((page) => page.values), NUMBERS);
        assert.deepEqual(pages.slice(1).map((page) => page.start), pages.slice(0, -1).map((page) => page.offset));
        assert.deepEqual(pages.map((page) => page.closed), pages.map((page) => page.offset === pages.at(-1).offset));
      }
    }
  }
});

test("each append has its offset and its exact content, after one request", async (t) => {
  const [name, { url, requests }] = [await streamOf(), await relay(t)];
  const offsets = [await direct.appendAll(name, [1, 2n ** 63n - 1n]), await direct.append(name, "ü")];
  const { appends } = await connect({ urls: url }).read(name, { last: 50 });
  assert.deepEqual(appends.map(({ offset, values }) => [offset, values]), [[offsets[0], [1, 2n ** 63n - 1n]], [offsets[1], ["ü"]]]);
  assert.equal(requests.length, 1);
  for (const empty of [await direct.read(name, { last: 0 }), await direct.read(name, NOW, { limit: 1 })]) assert.deepEqual([empty.start, empty.offset, empty.appends], [offsets[1], offsets[1], []]);

  for (const bytes of [[0, 255], [7]]) await direct.append(`${name}/bytes`, new Uint8Array(bytes), { create: true });
  const page = await direct.read(`${name}/bytes`, { limit: 2 });
  assert.deepEqual([page, ...page.appends].map(({ data }) => [...data]), [[0, 255, 7], [0, 255], [7]]);
});

test("a read backwards never joins two streams of one name", async (t) => {
  const name = await streamOf(...NUMBERS);
  const { url } = await relay(t, async (request, count) => {
    if (count === 2) await Promise.all([direct.delete(name), ...NUMBERS.map((number) => direct.append(name, -number - 1, { create: true }))]);
    return shortened(request);
  });
  await assert.rejects(connect({ urls: url }).read(name, { last: 5 }), { name: "GoneError" });
});

test("a fork takes the appends up to an offset, also after a lost response", async (t) => {
  const name = await streamOf(1, 2, 3);
  const [first] = (await direct.read(name, { last: 3 })).appends;
  const { url } = await relay(t, ({ forward }, count) => (count === 1 ? forward().then(() => direct.append(name, 4)).then(() => "drop") : undefined));
  await connect({ urls: url }).fork(name, `${name}/ü ?#`);
  assert.equal(await direct.fork(`${name}/ü ?#`, `${name}/edit`, { at: first.offset, ttlMs: 60_000 }), first.offset);
  assert.deepEqual([await valuesOf(`${name}/ü ?#`), await valuesOf(`${name}/edit`)], [[1, 2, 3], [1]]);
  assert.deepEqual(await direct.info(`${name}/edit`), { name: `${name}/edit`, id: (await direct.listStreams(`${name}/edit`).next()).value.id, contentType: "application/json", offset: first.offset, closed: false, ttlMs: 60_000 });
  await assert.rejects(direct.fork(`${name}/absent`, `${name}/other`), { name: "NotFoundError" });
  await assert.rejects(direct.info(`${name}/other`), { name: "NotFoundError" });
});

test("a lifetime changes in the order of the calls, and only at the given offset", async () => {
  const name = await streamOf();
  const lifetime = () => direct.info(name).then(({ ttlMs, expiresAt }) => [ttlMs, expiresAt]);
  const [offset] = await Promise.all([direct.append(name, 1), direct.keep(name), direct.setLifetime(name, { ttlMs: 59_001 })]);
  assert.deepEqual(await lifetime(), [60_000, undefined]);
  await assert.rejects(direct.keep(name, { at: BEGINNING }), { name: "OffsetMismatchError" });
  await direct.setLifetime(name, { expiresAt: new Date("2130-01-31T12:00:00Z"), at: offset });
  assert.deepEqual(await lifetime(), [undefined, "2130-01-31T12:00:00Z"]);
  await direct.keep(name);
  assert.deepEqual(await lifetime(), [undefined, undefined]);
  await assert.rejects(direct.keep(`${name}/absent`), { name: "NotFoundError" });
});

test("a change of the lifetime whose reused connection ends is looked up, and undoes no later one", async (t) => {
  for (const isOvertaken of [false, true]) {
    const name = await streamOf();
    const { url, requests } = await relay(t, async ({ method, forward }) => {
      if (method !== "PUT") return undefined;
      await forward();
      if (isOvertaken) await direct.keep(name);
      return "drop";
    });
    const client = connect({ urls: url });
    for (const value of [1, 2]) await client.append(name, value);
    const change = client.setLifetime(name, { expiresAt: "2130-01-31T13:00:00.1239+01:00" });
    await (isOvertaken ? assert.rejects(change, { name: "OutcomeUnknownError" }) : change);
    assert.deepEqual(requests.slice(2).map(({ method }) => method), ["PUT", "HEAD"]);
    assert.equal((await direct.info(name)).expiresAt, isOvertaken ? undefined : "2130-01-31T12:00:00.123Z");
  }
});

test("wrong options are refused before a request", async () => {
  const client = connect({ fetch: assert.fail, patienceMs: 0 });
  const wrong = [
    [/before needs last/, () => client.read("a", { before: NOW, limit: 1 })],
    [/not both/, () => client.read("a", { last: 1, limit: 1 })],
    [/last takes no offset/, () => client.read("a", NOW, { last: 1 })],
    [/second argument is the offset/, () => client.read("a", { offset: NOW, limit: 1 })],
    ...[-1, 1.5, "1", null].map((last) => [/last must be a whole number/, () => client.read("a", { last })]),
    [/limit must be a whole number from 1/, () => client.read("a", { limit: 0 })],
    ...[{}, { ttlMs: 1, expiresAt: new Date() }].map((options) => [/exactly one/, () => client.setLifetime("a", options)]),
    ...[null, -1, NaN, "1"].map((ttlMs) => [/ttlMs must be/, () => client.setLifetime("a", { ttlMs })]),
    ...[null, 1, new Date(NaN), "soon"].map((expiresAt) => [/expiresAt must be/, () => client.setLifetime("a", { expiresAt })]),
    [/at must not be empty/, () => client.keep("a", { at: "" })],
    [/at must not be empty/, () => client.fork("a", "b", { at: "" })],
    [/ttlMs must be/, () => client.fork("a", "b", { ttlMs: 0 })],
  ];
  for (const [message, call] of wrong) await assert.rejects(call, { name: "TypeError", message });
});
