// Two editors share a Yjs document at WRITE_URL. A third joins at READ_URL, a standby, from a snapshot.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { YjsProvider } from "@durable-streams/y-durable-streams";
import { YjsServer } from "@durable-streams/y-durable-streams/server";
import * as Y from "yjs";

async function serve(dsServerUrl) {
  const server = new YjsServer({ host: "127.0.0.1", port: 0, dsServerUrl, compactionThreshold: 2000 });
  return `${await server.start()}/v1/yjs/test`;
}

async function join(baseUrl) {
  const doc = new Y.Doc();
  const provider = new YjsProvider({ doc, baseUrl, docId: "notes" });
  provider.on("error", assert.ifError);
  await until("an editor has synced", () => provider.synced);
  return { provider, text: doc.getText() };
}

async function until(what, holds) {
  for (const deadline = Date.now() + 60_000; !(await holds()); await sleep(20)) {
    assert.ok(Date.now() < deadline, `not yet: ${what}`);
  }
}

async function hasSnapshot(baseUrl) {
  const answer = await fetch(`${baseUrl}/docs/notes?offset=snapshot`, { redirect: "manual" });
  return answer.headers.get("Location").endsWith("_snapshot");
}

const first = await serve(process.env.WRITE_URL);
const editors = [await join(first), await join(first)];
let expected = "";
for (let i = 0; i < 30; i++) {
  const { provider, text } = editors[i % 2];
  const line = `${i} ${"ä".repeat(50)}\n`;
  expected += line;
  text.insert(text.length, line);
  await provider.flush();
  await until(`both editors have line ${i}`, () => editors.every((one) => one.text.toString() === expected));
}
await until("there is a snapshot", () => hasSnapshot(first));

// a second server knows the snapshot only from the streams
const second = await serve(process.env.READ_URL);
assert.ok(await hasSnapshot(second));
const late = await join(second);
editors[0].text.insert(0, "title\n");
await until("the late editor has the document", () => late.text.toString() === `title\n${expected}`);
process.exit(0); // the providers and servers would run on
