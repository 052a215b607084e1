// @ts-check
// Starts a temporary cluster with a master and a standby, the backend with the page, and two bots.
//   PORT            the page's port, 8090 by default. The nodes take the next four
//   TOKEN_SECONDS   how long a user's token lasts, 300 by default
//   REPLOG          the command that runs replog, ../../replog by default
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { Client } from "replog";
import { Backend, Refusal } from "./backend.js";
import { runBot } from "./bot.js";

const port = Number(process.env.PORT ?? 8090);
const page = `http://127.0.0.1:${port}`;
const masters = [1, 2].map((n) => `http://127.0.0.1:${port + n}`);
const here = (/** @type {string} */ path) => fileURLToPath(new URL(path, import.meta.url));
const [clusterSecret, jwtSecret, backendToken, botToken, viewerToken] = Array.from({ length: 5 }, () => randomBytes(24).toString("hex"));
const connect = (/** @type {string} */ who, /** @type {string} */ token) =>
  new Client({ urls: masters, token, onWarning: (warning) => console.warn(`${who}: ${warning}`) });

const backend = new Backend(connect("The backend", backendToken), masters, jwtSecret);
const files = new Map([["/", here("index.html")], ["/chat.js", here("chat.js")], ["/outbox.js", here("outbox.js")]]);
const library = fileURLToPath(new URL(".", import.meta.resolve("replog")));
for (const name of readdirSync(library)) files.set(`/replog/${name}`, join(library, name));
const server = createServer(async (request, response) => {
  const path = request.url?.split("?")[0] ?? "/";
  const file = files.get(path);
  try {
    if (file) return response.writeHead(200, { "Content-Type": path === "/" ? "text/html" : "text/javascript" }).end(readFileSync(file));
    if (!(Number(request.headers["content-length"]) < 32_768)) throw new Refusal("Post a form of less than 32 KiB");
    const answer = await backend.serve(path, new URLSearchParams(await text(request)));
    response.writeHead(200, { "Content-Type": "application/json" }).end(JSON.stringify(answer));
  } catch (error) {
    const isRefusal = error instanceof Refusal;
    if (!isRefusal) console.error(error);
    response.writeHead(isRefusal ? 400 : 500, { "Content-Type": "text/plain" }).end(isRefusal ? error.message : "The backend has failed");
  }
});
await once(server.listen(port, "127.0.0.1"), "listening");

const secrets = mkdtempSync(join(tmpdir(), "replog-chat-"));
const save = (/** @type {string} */ name, /** @type {string[]} */ ...lines) => {
  writeFileSync(join(secrets, name), lines.join("\n"), { mode: 0o600 });
  return join(secrets, name);
};
const nodes = spawn(
  process.env.REPLOG ?? here("../../replog"),
  ["cluster", "--masters", "2", "--port", String(port + 1), "--ephemeral", "--output", "json"],
  {
    env: {
      ...process.env,
      PORT: undefined,
      REPLOG_HTTP_ORIGINS: `${page},http://localhost:${port}`,
      REPLOG_TLS_REQUIRED: "false", // only on this machine: a browser would not trust the nodes' certificates
      REPLOG_CLUSTER_SECRET_FILE: save("cluster-secret", clusterSecret),
      REPLOG_AUTH_JWT_SECRET_FILE: save("jwt-secret", jwtSecret),
      REPLOG_AUTH_TOKENS_FILE: save("tokens", `backend append ${backendToken}`, `bots append ${botToken} streams=rooms/`, `viewer read ${viewerToken}`),
    },
    stdio: ["ignore", "pipe", "pipe"],
  },
);
// The command suggests curl lines without a token, which these nodes would refuse.
createInterface(nodes.stderr).on("line", (line) => /^(Try:|To slow down| +curl )/.test(line) || console.error(line));
nodes.on("close", (code) => process.exit(code ?? 1));
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => nodes.kill());
process.on("exit", () => {
  nodes.kill();
  rmSync(secrets, { recursive: true });
});

const [ready] = await once(createInterface(nodes.stdout), "line");
const [master, standby] = JSON.parse(ready).nodes;
console.log(`
Open ${page} in two windows, sign in with two names, and create a room for both.
Kill the master, and go on chatting:  kill -9 ${master.pid}
The standby's dashboard shows the takeover: ${standby.url}, with the token ${viewerToken}
Ctrl-C ends the cluster and deletes the chat.`);
await Promise.all(["Bot 1", "Bot 2"].map((name) => runBot(connect(name, botToken), name)));
