// The package in Chromium, behind a proxy that serves the page and has the node under /log.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { LIBRARIES, TOKEN, eventually, problem, project, relay, streamOf, valuesOf } from "./support.js";

const CHROMIUM = ["/usr/bin/chromium-headless-shell", "/usr/bin/chromium"].find(existsSync);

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
  const file = (type, body) => ({ status: 200, headers: { "content-type": type }, body });
  const { url } = await relay(t, async ({ url, body, forward }) => {
    if (url === "/report") report = JSON.parse(body);
    if (url.startsWith("/replog/")) return file("text/javascript", readFileSync(`${LIBRARIES}/replog/dist/${url.slice(8)}`));
    if (!url.startsWith("/log/")) return file("text/html", page);
    if (body !== '["resent"]') return forward(url.slice(4));
    return copies++ === 0 ? (await forward(url.slice(4)), "drop") : problem(503, "no-quorum");
  });
  const flags = ["--headless", "--no-sandbox", "--disable-gpu", "--no-proxy-server", "--disable-background-networking", "--remote-debugging-pipe"];
  flags.push("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", `--user-data-dir=${project(t)}`);
  const browser = spawn(CHROMIUM, [...flags, url], { stdio: ["ignore", "ignore", "ignore", "pipe", "pipe"], detached: true });
  const exit = once(browser, "exit");
  try {
    await eventually(() => report);
  } finally {
    process.kill(-browser.pid, "SIGKILL");
    await exit;
  }

  assert.equal(copies, 2, "Chromium has sent the append again by itself");
  assert.deepEqual(report, { url: `${url}/log`, first: "success", resent: "OutcomeUnknownError", cancelled: "AbortError", values: ["first", "resent"] });
  assert.deepEqual(await valuesOf(name), ["first", "resent"]);
});
