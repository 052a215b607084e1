// The TypeScript client writes at WRITE_URL and reads at READ_URL.
import assert from "node:assert/strict";
import { DurableStream, stream } from "@durable-streams/client";

const { WRITE_URL, READ_URL } = process.env;

for (const live of ["long-poll", "sse"]) {
  const path = `/v1/stream/typescript/${live}`;
  const chat = await DurableStream.create({ url: WRITE_URL + path, contentType: "application/json" });
  await chat.append(JSON.stringify({ text: "Grüße\n👋" }));
  const first = await stream({ url: READ_URL + path, live: false });
  assert.deepEqual(await first.json(), [{ text: "Grüße\n👋" }]);

  const follower = await stream({ url: READ_URL + path, offset: first.offset, live });
  const followed = [];
  await chat.append("[1, 2]");
  for await (const item of follower.jsonStream()) {
    if (followed.push(item) === 1) await chat.close({ body: '"last"' });
  }
  assert.deepEqual(followed, [[1, 2], "last"]);

  await chat.delete();
  await assert.rejects(stream({ url: READ_URL + path }), { status: 404 });
}

const bytes = Uint8Array.from({ length: 256 }, (_, i) => i);
const file = await DurableStream.create({ url: `${WRITE_URL}/v1/stream/typescript/bytes` });
await file.append(bytes);
assert.deepEqual(await (await stream({ url: `${READ_URL}/v1/stream/typescript/bytes`, live: false })).body(), bytes);
