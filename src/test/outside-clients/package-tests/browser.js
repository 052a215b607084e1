// The package in Chromium, behind a proxy that serves the page and has the node under /log.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { test } from "node:test";
import { LIBRARIES, TOKEN, eventually, listen, problem, project, relay, streamOf, streamsOf, valuesOf } from "./support.js";

const CHROMIUM = ["/usr/bin/chromium-headless-shell", "/usr/bin/chromium"].find(existsSync);
const file = (type, body) => ({ status: 200, headers: { "content-type": type }, body });

/** Shows a page until the condition holds. */
async function browse(t, url, condition) {
  const flags = ["--headless", "--no-sandbox", "--disable-gpu", "--no-proxy-server", "--disable-background-networking", "--remote-debugging-pipe"];
  flags.push("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", `--user-data-dir=${project(t)}`);
  const browser = spawn(CHROMIUM, [...flags, url], { stdio: ["ignore", "ignore", "ignore", "pipe", "pipe"], detached: true });
  const exit = once(browser, "exit");
  try {
    await eventually(condition);
  } finally {
    process.kill(-browser.pid, "SIGKILL");
    await exit;
  }
}

test("in a page, a path leads to the page's server, and a resent write is unknown", async (t) => {
  const name = await streamOf();
  const page = `<!doctype html><script type="module">
    import { Client } from "/replog/index.js";
    const client = new Client({ urls: "/log", token: "${TOKEN}", patienceMs: 0 });
    const ending = (call) => call.then(() => "success", (error) => error.name);
    const seen = { url: client.url, first: await ending(client.append("${name}", "first")), resent: await ending(client.append("${name}", "resent")) };
    seen.cancelled = await ending(client.read("${name}", { signal: AbortSignal.abort() }));
    seen.values = await client.read("${name}").then((page) => page.values, String);
    await fetch("/report", { method: "POST", body: JSON.stringify(seen) });
  </script>`;
  let [report, copies] = [undefined, 0];
  const { url } = await relay(t, async ({ url, body, forward }) => {
    if (url === "/report") report = JSON.parse(body);
    if (url.startsWith("/replog/")) return file("text/javascript", readFileSync(`${LIBRARIES}/replog/dist/${url.slice(8)}`));
    if (!url.startsWith("/log/")) return file("text/html", page);
    if (body !== '["resent"]') return forward(url.slice(4));
    return copies++ === 0 ? (await forward(url.slice(4)), "drop") : problem(503, "no-quorum");
  });
  await browse(t, url, () => report);

  assert.equal(copies, 2, "Chromium has sent the append again by itself");
  assert.deepEqual(report, { url: `${url}/log`, first: "success", resent: "OutcomeUnknownError", cancelled: "AbortError", values: ["first", "resent"] });
  assert.deepEqual(await valuesOf(name), ["first", "resent"]);
});

test("the appends of a page or a worker to another origin share one preflight, and concurrent ones share requests", async (t) => {
  const cors = { "access-control-allow-origin": "*", "access-control-allow-headers": "*, authorization", "access-control-expose-headers": "*", "access-control-max-age": "600" };
  const api = await relay(t, async ({ method, headers, forward }) => {
    delete headers.origin; // the relay allows the origin in place of the node
    const answer = method === "OPTIONS" ? { status: 200, body: "" } : await forward();
    return { ...answer, headers: { ...answer.headers, ...cors } };
  });
  const names = { page: await streamOf(), worker: await streamOf() };
  const many = await streamsOf(8);
  const script = `
    import { Client } from "/replog/index.js";
    const client = new Client({ urls: "${api.url}", token: "${TOKEN}" });
    for (let number = 0; number < 5; number++) await client.append(globalThis.document ? "${names.page}" : "${names.worker}", number);
    await Promise.all(${JSON.stringify(many)}.map((name) => client.append(name, 1)));
    if (globalThis.document) new Worker("/main.js", { type: "module" });
    else await fetch("/report");`;
  const site = await relay(t, ({ url }) => {
    if (url.startsWith("/replog/")) return file("text/javascript", readFileSync(`${LIBRARIES}/replog/dist/${url.slice(8)}`));
    return url === "/main.js" ? file("text/javascript", script) : file("text/html", '<!doctype html><script type="module" src="/main.js"></script>');
  });
  await browse(t, site.url, () => site.requests.some(({ url }) => url === "/report"));

  for (const name of Object.values(names)) {
    assert.deepEqual(api.requests.filter(({ url }) => url.endsWith(name)).map(({ method }) => method), ["OPTIONS", ...Array(5).fill("POST")]);
  }
  assert.deepEqual(api.requests.filter(({ method, url }) => method === "POST" && !Object.values(names).some((name) => url.endsWith(name))).map(({ url }) => url), Array(2).fill("/v1/writes"));
  for (const name of many) assert.deepEqual(await valuesOf(name), [1, 1]);
});

test("a page watches a prefix over a connection that breaks inside an event", async (t) => {
  const page = `<!doctype html><script type="module">
    import { Client } from "/replog/index.js";
    const seen = [];
    for await (const { kind, name } of new Client({ urls: "/log" }).watch("p/")) if (seen.push(kind + " " + name) === 3) break;
    await fetch("/report", { method: "POST", body: JSON.stringify(seen) });
  </script>`;
  const [stream, synced] = ['event: stream\ndata:{"name":"p/a","id":"1","offset":"1"}\n\n', "event: synced\ndata:{}\n\n"];
  const bodies = [stream + synced + stream.slice(0, 30), synced];
  let report;
  const server = createServer(async (request, response) => {
    const { url, socket } = request;
    if (url === "/report") report = await json(request);
    if (url.startsWith("/replog/")) return response.writeHead(200, { "content-type": "text/javascript" }).end(readFileSync(`${LIBRARIES}/replog/dist/${url.slice(8)}`));
    if (!url.startsWith("/log/")) return response.writeHead(200, { "content-type": "text/html" }).end(page);
    response.writeHead(200, { "content-type": "text/event-stream" }).write(bodies.shift());
    if (bodies.length > 0) setTimeout(() => socket.destroy(), 2000); // Chromium drops what the page has not read by then
  });
  await browse(t, await listen(t, server), () => report);

  assert.deepEqual(report, ["stream p/a", "synced p/", "deleted p/a"]);
});
