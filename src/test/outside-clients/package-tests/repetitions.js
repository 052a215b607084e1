// A write is not repeated once a node may have forgotten it.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { NODE, TOKEN, connect, direct, html, problem, relay } from "./support.js";

const UNKNOWN = { name: "OutcomeUnknownError" };
const lostRole = (sequence, epoch) => ({ ...problem(504), body: JSON.stringify({ type: "urn:replog:problem:unknown-outcome", sequence, epoch }) });
const behind = async (t, ...answers) => connect({ urls: (await relay(t, () => answers.shift())).url });

async function entry(message, key) {
  const headers = { Authorization: `Bearer ${TOKEN}`, "Content-Type": "application/json" };
  return (await fetch(`${NODE}/messages`, { method: "POST", headers, body: JSON.stringify({ message, key }) })).json();
}

async function copies(text, start) {
  const sequences = [];
  for await (const message of direct.readMessages(start)) if (message.text === text) sequences.push(message.sequence);
  return sequences;
}

test("the patience of a write includes its first attempt", async (t) => {
  for (const [call, ...args] of [["append", "a", 1], ["appendMessage", "a"], ["create", "a"]]) {
    const { url, requests } = await relay(t, () => sleep(300, "drop"));
    await assert.rejects(connect({ urls: url, patienceMs: 300 })[call](...args), UNKNOWN);
    assert.equal(requests.length, 1);
  }
});

test("it includes the wait for a token, and the sleep of the machine", async (t) => {
  let now = Date.now();
  t.mock.method(Date, "now", () => now);
  const { url, requests } = await relay(t, (_, count) => (count === 1 ? "drop" : ((now += 8 * 3_600_000), html(401))));
  await assert.rejects(connect({ urls: url, token: () => TOKEN }).append(randomUUID(), 1, { create: true }), UNKNOWN);
  assert.equal(requests.length, 2);
});

test("a named entry is found by its key", async (t) => {
  const key = randomUUID();
  const { sequence, epoch } = await entry(key, key);
  const client = await behind(t, lostRole(sequence, epoch));
  assert.deepEqual([await client.appendMessage(key, { key })], await copies(key, sequence));
});

test("a named entry whose key is forgotten is not stored again", async (t) => {
  const text = randomUUID();
  const { sequence, epoch } = await entry(text);
  for (const read of [undefined, html(403), { status: 200, headers: {}, body: "" }]) {
    const client = await behind(t, lostRole(sequence, epoch), undefined, read);
    await assert.rejects(client.appendMessage(text), { ...UNKNOWN, message: new RegExp(`entry ${sequence} `) });
  }
  assert.deepEqual(await copies(text, sequence), [sequence]);
});

test("a committed entry meets a majority, also after a wait beyond the patience", async (t) => {
  let now = Date.now();
  t.mock.method(Date, "now", () => now);
  const { sequence, epoch } = await entry("late");
  const { url } = await relay(t, (_, count) => (count === 1 ? ((now += 130_000), lostRole(sequence, epoch)) : undefined));
  assert.deepEqual([await connect({ urls: url }).appendMessage("late", { w: "majority" })], await copies("late", sequence));
});

test("a named entry that is rolled back is stored anew", async (t) => {
  for (const beyondTheEnd of [0, 1, 5]) {
    const { sequence, epoch } = await entry("other");
    const client = await behind(t, lostRole(sequence + beyondTheEnd, epoch - 1));
    assert.deepEqual([await client.appendMessage("anew")], await copies("anew", sequence));
  }
});
