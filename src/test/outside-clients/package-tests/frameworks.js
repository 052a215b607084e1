// The client with a fetch that behaves like the one of Next.js 14.
import assert from "node:assert/strict";
import { test } from "node:test";
import { connect, node, project, streamOf } from "./support.js";

test("a fetch that caches every other request caches none of the client", async () => {
  const cache = new Map();
  const caching = async (url, init) => {
    if (init.cache === "no-store") return fetch(url, init);
    const key = `${init.method} ${url} ${init.body}`;
    if (!cache.has(key)) cache.set(key, await fetch(url, init));
    return cache.get(key).clone();
  };
  const [name, client] = [await streamOf(1), connect({ fetch: caching })];
  await client.read(name);
  await client.append(name, 2);
  assert.deepEqual((await client.read(name)).values, [1, 2]);
  await client.delete(name);
  await assert.rejects(client.read(name), { name: "NotFoundError" });
  assert.equal(cache.size, 0);
});

test("the error with which Next.js ends the prerendering of a route reaches Next.js at once", async (t) => {
  for (const digest of ["DYNAMIC_SERVER_USAGE", "HANGING_PROMISE_REJECTION"]) {
    const bailout = Object.assign(new Error("Dynamic server usage"), { digest });
    const fetch = t.mock.fn(() => Promise.reject(bailout));
    await assert.rejects(connect({ fetch, patienceMs: 1000 }).read("a"), (error) => error === bailout);
    assert.equal(fetch.mock.callCount(), 1);
  }
});

test("a server with a browser's globals still forbids caching", async (t) => {
  const edge = 'globalThis.WorkerGlobalScope = class {}; globalThis.EdgeRuntime = "edge-runtime"; globalThis.process = { env: process.env };';
  for (const globals of ["globalThis.document = {};", edge]) {
    const source = `
      const [real] = [process, new Headers()]; // Node loads its fetch on demand, and needs its process for that
      ${globals}
      const { Client } = await import("replog");
      globalThis.process = real;
      await new Client({ fetch: (url, init) => (console.log(init.cache), fetch(url, init)) }).read("${await streamOf()}");`;
    assert.equal(await node(project(t, { "main.mjs": source }), ["main.mjs"]), "no-store");
  }
});
