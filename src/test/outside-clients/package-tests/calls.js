// Plays the cases of client-commits.json: what commits, appends with create and the ends of a job send and return.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { CHECKOUT, connect, listen } from "./support.js";

const { answers, cases, sharing } = JSON.parse(readFileSync(`${CHECKOUT}/src/test/resources/client-commits.json`, "utf8"));
const ERRORS = { unknown: "OutcomeUnknownError", "not-found": "NotFoundError", "offset-mismatch": "OffsetMismatchError", "job-lost": "JobLostError", other: "ReplogError", invalid: "TypeError", ended: "TypeError" };
const OF_A_JOB = ["finish", "defer", "park"];

const defined = (members) => Object.fromEntries(Object.entries(members).filter(([, value]) => value !== undefined));
const settingsOf = ({ ttl, maxAge, ...rest }) => defined({ ...rest, ttlMs: ttl && 1000 * ttl, maxAgeMs: maxAge && 1000 * maxAge });
const writeOf = ({ text, create, ...rest }) => defined({ append: text, ...rest, create: create && settingsOf(create) });
const CALLS = {
  commit: (client, { writes, key }) => client.commit(writes.map(writeOf), { key }),
  append: (client, { stream, append, create, at, key }) => client.appendAll(stream, append, { create: create && settingsOf(create), at, key }),
  create: (client, { stream, create }) => client.create(stream, settingsOf(create)),
  fork: (client, { stream, create }) => client.fork("source", stream, settingsOf(create)),
  finish: (_, { writes }, job) => job.finish(writes.map(writeOf)),
  defer: (_, __, job) => job.defer({ delayMs: 60_000 }),
  park: (_, __, job) => job.park("why"),
};

/** Starts a server, which describes each request as the table does, and sends what the script returns. */
function scripted(t, script) {
  return listen(t, createServer(async (incoming, response) => {
    const [{ method, url, headers, socket }, body] = [incoming, await text(incoming)];
    const parsed = (json) => (json ? JSON.parse(json) : undefined);
    const producer = headers["producer-id"] && { id: headers["producer-id"], epoch: Number(headers["producer-epoch"]), seq: Number(headers["producer-seq"]) };
    const request = { method, path: url.split("?")[0], create: parsed(headers["replog-create"]), at: headers["if-match"], ttl: headers["stream-ttl"], producer };
    const answer = await script({ ...request, body: headers["content-type"] === "application/json" ? parsed(body) : undefined });
    if (answer.failure) return socket.destroy();
    const data = JSON.stringify(answer.body) ?? "";
    response.writeHead(answer.status, { ...answer.headers, "Content-Length": Buffer.byteLength(data), Connection: "close" }).end(data);
  }));
}

function assertMatch(value, pattern, names, path) {
  if (pattern === null) return assert.equal(value, undefined, path);
  assert.notEqual(value, undefined, path);
  if (path.endsWith("create.call")) assert.match(value, /^[0-9a-f]{32}$/);
  if (typeof pattern === "object") {
    if (Array.isArray(pattern)) assert.equal(value.length, pattern.length, path);
    for (const [member, part] of Object.entries(pattern)) assertMatch(value[member], part, names, `${path}.${member}`);
  } else if (pattern === "$age") {
    assert.ok(Number.isInteger(value) && value >= 0, path);
  } else if (pattern[0] === "$") {
    if (!names.has(pattern)) assert.ok(typeof value !== "string" || ![...names.values()].includes(value), path);
    assert.equal(value, names.get(pattern) ?? value, path);
    names.set(pattern, value);
  } else if (pattern !== "*") {
    assert.equal(value, pattern, path);
  }
}

async function play(t, calls) {
  let [exchanges, requests, claims] = [[], [], 0];
  const url = await scripted(t, (request) => {
    if (request.path.startsWith("/v1/claims/")) return answers[claims++ === 0 ? "job" : "done"];
    if (/^\/v1\/(leases|readers)\//.test(request.path)) return answers.done;
    return answers[exchanges[requests.push(request) - 1]?.answer] ?? { status: 400 };
  });
  const [client, names] = [connect({ urls: url }), new Map()];
  const make = async (some, job) => {
    for (const call of some) {
      [exchanges, requests] = [call.exchanges, []];
      const { result, error } = await Promise.try(CALLS[call.call], client, call, job).then((result) => ({ result }), (error) => ({ error }));
      assert.equal(error?.name, call.error && (ERRORS[call.error] ?? call.error), error?.stack);
      if (error) assert.ok(error.message.includes(call.error === "ended" ? "cannot follow" : (call.text ?? "")), error.message);
      if (call.result) assert.deepEqual(result, call.result);
      assertMatch(requests, exchanges.map(({ request }) => request), names, "requests");
    }
  };
  const first = calls.findIndex(({ call }) => OF_A_JOB.includes(call));
  await make(first < 0 ? calls : calls.slice(0, first));
  if (first < 0) return;
  let handled;
  await client.work("pool", "jobs/", (job) => (client.drain(), (handled = make(calls.slice(first), job))));
  assert.ok(handled);
  await handled;
}

async function playSharing(t, { create, first, write, result }) {
  let [shared, stored, calls] = [0, 0, 0];
  const writes = [];
  const url = await scripted(t, ({ path, body }) => {
    if (path !== "/v1/writes") return (stored++, sleep(20, answers.stored));
    writes.push(...body.writes);
    if (shared++ === 0 && first) return answers[first];
    if (result.status === 200) stored += body.writes.length;
    return { status: 200, headers: { "Content-Type": "application/json" }, body: { results: body.writes.map(() => result) } };
  });
  const client = connect({ urls: url, token: () => "token" });
  await Promise.all(Array.from({ length: 16 }, async (_, caller) => {
    for (; shared < 3; calls++) {
      assert.ok(calls < 1000, "the client no longer shares requests");
      await CALLS.append(client, { stream: `s/${caller}`, append: [1], create });
    }
  }));
  assert.equal(calls, stored);
  for (const one of writes) assertMatch(one, write, new Map(), "write");
}

describe("each case of the table has its requests and its result", () => {
  for (const { name, calls } of cases) test(name, (t) => play(t, calls));
  for (const one of sharing) test(one.name, (t) => playSharing(t, one));
});
