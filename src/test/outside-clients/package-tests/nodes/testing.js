// Projects outside the checkout start their nodes with replog/testing. REPLOG_COMMAND names the jar, and RELEASED_JAR that of 0.13.0.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, cpSync, mkdirSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { LIBRARIES, eventually, html, node, project, relay } from "../support.js";

const IMPORTS = 'import assert from "node:assert/strict"; import { test } from "node:test"; import { Client } from "replog"; import { startNode } from "replog/testing";';

/** Returns a project that has only the package, an environment that gives its nodes their own temporary directory, and what is left of these nodes. */
function outside(t, files) {
  const directory = project(t, files);
  rmSync(join(directory, "node_modules"));
  cpSync(join(LIBRARIES, "replog"), join(directory, "node_modules/replog"), { recursive: true });
  const temporary = join(directory, "tmp");
  mkdirSync(temporary);
  const env = { TMPDIR: temporary, JAVA_TOOL_OPTIONS: `"-Djava.io.tmpdir=${temporary}"` };
  const isOwn = (pid) => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, "utf8").includes("test-node") && readFileSync(`/proc/${pid}/environ`, "utf8").includes(temporary);
    } catch (error) {
      if (["ENOENT", "ESRCH", "EACCES"].includes(error.code)) return false; // the process has ended, or is another user's
      throw error;
    }
  };
  const left = () => ({ files: readdirSync(temporary).length, processes: readdirSync("/proc").filter((name) => /^\d+$/.test(name) && isOwn(name)).length });
  return { directory, env, left, isClean: () => Object.values(left()).every((count) => count === 0) };
}

test("parallel tests each start a node, run a worker, skip a timer, and leave nothing", async (t) => {
  const source = `${IMPORTS}
    test("a reminder comes after its timer", async () => {
      await using node = await startNode();
      const client = new Client({ urls: node.url });
      await client.append("reminders/1", process.pid, { create: true });
      const seen = [];
      const worker = client.work("remind", "reminders/", (job) => {
        if (seen.push(job.values) === 1) job.defer({ delayMs: 86_400_000 });
        else client.drain();
      });
      while ((await client.pools.retry("remind", "reminders/", { deferred: true })) === 0);
      await worker;
      assert.deepEqual([...seen, (await client.read("reminders/1")).values], Array(3).fill([process.pid]));
    });`;
  const { directory, env, left } = outside(t, { "a.test.mjs": source, "b.test.mjs": source });
  const proxy = await relay(t, () => html(403));
  proxy.server.on("connect", (_, socket) => socket.end("HTTP/1.1 403 Forbidden\r\n\r\n"));
  const ofDeveloper = { REPLOG_URL: proxy.url, REPLOG_TOKEN: undefined, REPLOG_TOKEN_FILE: "absent", NODE_USE_ENV_PROXY: "1", HTTP_PROXY: proxy.url, http_proxy: undefined, NO_PROXY: undefined, no_proxy: undefined };
  assert.match(await node(directory, ["--test", "--test-concurrency=2", "--test-reporter=tap"], { ...env, ...ofDeveloper }), /^# pass 2\n# fail 0$/m);
  assert.deepEqual(left(), { files: 0, processes: 0 });
});

test("a node from the PATH does not keep a program of CommonJS alive, and ends with it", async (t) => {
  const source = 'require("replog/testing").startNode().then(({ url }) => console.log(url));';
  const { directory, env, isClean } = outside(t, { "main.cjs": source, replog: `#!/bin/sh\nexec java -XX:TieredStopAtLevel=1 -jar "${process.env.REPLOG_COMMAND}" "$@"\n` });
  chmodSync(join(directory, "replog"), 0o755);
  assert.match(await node(directory, ["--no-experimental-require-module", "main.cjs"], { ...env, REPLOG_COMMAND: undefined, PATH: `${directory}:${process.env.PATH}` }), /^http:\/\//);
  await eventually(isClean);
});

test("nothing stays after kill -9 of a test's process group, although another child of the test lives on", async (t) => {
  const source = `${IMPORTS} import { spawn } from "node:child_process";
    const { url } = await startNode();
    await new Client({ urls: url }).append("a", 1, { create: true });
    console.log(spawn("sleep", ["200"], { detached: true, stdio: "ignore" }).pid);`;
  const { directory, env, left, isClean } = outside(t, { "main.mjs": source });
  const child = spawn(process.execPath, ["main.mjs"], { cwd: directory, env: { ...process.env, ...env }, detached: true, stdio: ["ignore", "pipe", "inherit"] });
  const [sleeper] = await once(createInterface(child.stdout), "line");
  t.after(() => process.kill(Number(sleeper)));
  const before = left();
  process.kill(-child.pid, "SIGKILL");
  assert.ok(before.files > 0 && before.processes === 1, JSON.stringify(before));
  await eventually(isClean);
});

test("without the command, or with that of 0.13.0, the error says how to install replog", async (t) => {
  const { directory } = outside(t, { "main.mjs": `${IMPORTS} await startNode().catch((error) => console.log(error.message));` });
  const missing = await node(directory, ["main.mjs"], { REPLOG_COMMAND: undefined, PATH: directory });
  assert.match(missing, /^`replog test-node` has started no node: spawn replog ENOENT\. Install replog .*REPLOG_COMMAND/);
  const old = await node(directory, ["main.mjs"], { REPLOG_COMMAND: process.env.RELEASED_JAR });
  assert.match(old, /has ended with exit code \d+\. Install replog .*\n.*test-node/s);
});

test("both compilers accept a test's node and the module of OpenTelemetry", async (t) => {
  const source = `
    import * as openTelemetry from "@opentelemetry/api";
    import { Client } from "replog";
    import { startNode } from "replog/testing";
    await using node = await startNode();
    export const count: number = await new Client({ urls: node.url, openTelemetry }).pools.retry("r", "a/", { deferred: true });
    // @ts-expect-error a tracer is not the module
    new Client({ openTelemetry: openTelemetry.trace.getTracer("a") });`;
  const directory = project(t, { "main.mts": source });
  for (const compiler of ["typescript", "typescript-7"]) {
    await node(directory, [`node_modules/${compiler}/bin/tsc`, "--strict", "--noEmit", "--skipDefaultLibCheck", "--typeRoots", "none", "--module", "nodenext", "--target", "es2022", "main.mts"]);
  }
});
