// Starts a temporary cluster with a master and a standby, and serves the chat's page.
//   PORT     the page's port, 8090 by default. The nodes take the next four
//   REPLOG   the command that runs replog, ../../replog by default
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

const port = Number(process.env.PORT ?? 8090);
const page = `http://127.0.0.1:${port}`;
const here = (path) => fileURLToPath(new URL(path, import.meta.url));

const files = new Map([
  ["/", ["text/html", readFileSync(here("index.html"))]],
  ["/chat.js", ["text/javascript", readFileSync(here("chat.js"))]],
  ["/client.js", ["text/javascript", readFileSync(here("node_modules/@durable-streams/client/dist/index.js"))]],
  ["/masters.json", ["application/json", JSON.stringify([1, 2].map((n) => `http://127.0.0.1:${port + n}`))]],
]);
const server = createServer((request, response) => {
  const [type, content] = files.get(request.url) ?? [];
  response.writeHead(type ? 200 : 404, { "Content-Type": type ?? "text/plain" }).end(content);
});
await once(server.listen(port, "127.0.0.1"), "listening");

const cluster = spawn(
  process.env.REPLOG ?? here("../../replog"),
  ["cluster", "--masters", "2", "--port", String(port + 1), "--ephemeral", "--output", "json"],
  {
    env: { ...process.env, PORT: undefined, REPLOG_HTTP_ORIGINS: `${page},http://localhost:${port}` },
    stdio: ["ignore", "pipe", "inherit"],
  },
);
cluster.on("exit", (code) => process.exit(code ?? 1));
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => cluster.kill());

const [ready] = await once(createInterface(cluster.stdout), "line");
const [master, standby] = JSON.parse(ready).nodes;
console.log(`
Open ${page} in two windows, and chat.
Kill the master, and go on chatting:  kill -9 ${master.pid}
The standby's dashboard shows the takeover: ${standby.url}
Ctrl-C ends the cluster and deletes the chat.`);
