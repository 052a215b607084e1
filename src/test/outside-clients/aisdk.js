// A chat's server writes a model's answer at WRITE_URL. The AI SDK's transport reads it at READ_URL: live, and again
// as after a reload of the page.
import assert from "node:assert/strict";
import { createDurableChatTransport, toDurableStreamResponse } from "@durable-streams/aisdk-transport";
import { readUIMessageStream } from "ai";

const path = "/v1/stream/aisdk/answer";
const stream = { writeUrl: process.env.WRITE_URL + path, readUrl: process.env.READ_URL + path };
const words = Array.from({ length: 200 }, (_, i) => ` wörd ${i}\n`);
let readerHasText;
const read = new Promise((resolve) => (readerHasText = resolve));

async function* model() {
  yield { type: "start", messageId: "answer" };
  yield { type: "text-start", id: "text" };
  for (const [i, delta] of words.entries()) {
    yield { type: "text-delta", id: "text", delta };
    if (i === 100) await read;
  }
  yield { type: "text-end", id: "text" };
  yield { type: "finish" };
}

async function textOf(chunks) {
  let text;
  for await (const message of readUIMessageStream({ stream: chunks, terminateOnError: true })) {
    text = message.parts[0]?.text;
    if (text) readerHasText();
  }
  return text;
}

const transport = createDurableChatTransport({
  api: "/chat",
  // stands in for the two routes of the chat's server
  fetchClient: async (_, { method }) =>
    method === "POST"
      ? toDurableStreamResponse({ source: model(), stream })
      : Response.json({ streamUrl: stream.readUrl }),
});
const request = { chatId: "chat", trigger: "submit-message", messages: [] };
assert.equal(await textOf(await transport.sendMessages(request)), words.join(""));
assert.equal(await textOf(await transport.reconnectToStream(request)), words.join(""));
