// A timeout measures silence. These tests move the timers themselves.
import assert from "node:assert/strict";
import { test } from "node:test";
import { connect } from "./support.js";

/** Returns a client whose response has its head after the first pause, and a byte after each other one. */
function slowClient(t, ...pauses) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const fetch = async (_, { signal }) => {
    const pause = () => (t.mock.timers.tick(1000 * pauses.shift()), signal.throwIfAborted());
    const pull = (body) => (pauses.length > 0 ? (pause(), body.enqueue(new Uint8Array([pauses.length]))) : body.close());
    pause();
    return new Response(new ReadableStream({ pull }, { highWaterMark: 0 }), { headers: { "Stream-Next-Offset": "1", "Stream-Up-To-Date": "true" } });
  };
  return connect({ fetch, patienceMs: 0 });
}

test("a response may take any time while it arrives", async (t) => {
  assert.deepEqual([...(await slowClient(t, 49, 49, 49, 49).read("a")).data], [2, 1, 0]);
});

test("a response that falls silent fails", async (t) => {
  await assert.rejects(slowClient(t, 1, 1, 51).read("a"), { name: "UnavailableError", message: /timeout/ });
});

test("a long upload gets the time that a node allows for it", async (t) => {
  assert.equal(await slowClient(t, 109).append("a", new Uint8Array(1 << 20)), "1");
});

test("a short one does not", async (t) => {
  await assert.rejects(slowClient(t, 51).append("a", 1), { name: "OutcomeUnknownError", message: /timeout/ });
});
