// URLs, tokens and secrets, as people write them.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Client } from "replog";
import { signToken } from "replog/sign";
import { JWT_SECRET, NODE, TOKEN, connect, html, node, project, relay, streamOf } from "./support.js";

const utf16 = (text) => Buffer.from(text, "utf16le");
const formsOf = (word) => ({
  mark: `\uFEFF${word}\r\n`,
  comments: `# für die App\n\n  ${word} # since May\n`,
  invisible: `\x1b[32m${word}\x1b[0m\u200b\u00a0\r\x1a`,
  "utf-16": utf16(`\uFEFF# PowerShell\r\n${word}\r\n`),
  "utf-16be": utf16(`\uFEFF${word}\n`).swap16(),
  "utf-16 without a mark": utf16(word),
});

/** Returns a client that has its token only from this file. */
function withTokenFile(file) {
  Object.assign(process.env, { REPLOG_TOKEN: "", REPLOG_TOKEN_FILE: file });
  const client = connect();
  Object.assign(process.env, { REPLOG_TOKEN: TOKEN, REPLOG_TOKEN_FILE: "" });
  return client;
}

test("outside a page, a path is no URL", () => {
  for (const urls of ["/log", "./log", "//log", "\\log", "http:/log", [NODE, " /log"]]) assert.throws(() => new Client({ urls }), /TypeError: .* has no host/);
  assert.throws(() => new Client(new URL(NODE)), TypeError);
  assert.equal(new Client({ urls: "log:8080/a/" }).url, "http://log:8080/a");
});

test("url counts as urls, and another name is refused", async (t) => {
  const [name, { url, requests }] = [await streamOf(1), await relay(t)];
  assert.deepEqual((await connect({ url }).read(name)).values, [1]);
  assert.equal(requests.length, 1);
  for (const options of [{ baseUrl: url }, { urls: url, patience: 5 }]) assert.throws(() => connect(options), /TypeError: the client has no option (baseUrl|patience);/);
});

test("every call names an unknown option, and sends nothing", async (t) => {
  const { url, requests } = await relay(t);
  const client = connect({ urls: url });
  const calls = { create: ["a"], append: ["a", 1], appendAll: ["a", [1]], producer: ["a"], read: ["a", "-1"], listStreams: ["a"], cut: ["a", "-1"] };
  Object.assign(calls, { closeStream: ["a"], delete: ["a"], follow: ["a"], work: ["r", "a", () => {}], appendMessage: ["a"], readMessages: [1] });
  Object.assign(calls, { info: ["a"], fork: ["a", "b"], setLifetime: ["a"], keep: ["a"], watch: ["a/"], feed: ["a/"], commit: [[]] });
  const methods = Object.getOwnPropertyNames(Client.prototype).filter((name) => !["constructor", "url", "drain"].includes(name));
  assert.deepEqual(Object.keys(calls).sort(), methods.sort());
  const all = Object.entries(calls).map(([name, args]) => [name, (options) => client[name](...args, options)]);
  for (const name of ["flush", "close"]) all.push([name, (options) => client.producer("a", { create: true })[name](options)]);
  const ofPools = { list: [], show: ["r", "a"], retry: ["r", "a"], retryStream: ["r", "a", "-1"], skip: ["r", "a", "-1"], forget: ["r", "a"] };
  for (const [name, args] of Object.entries(ofPools)) all.push([name, (options) => client.pools[name](...args, options)]);
  for (const [name, call] of [...all, ["signToken", (options) => signToken("secret", "a", options)]]) {
    const begin = async (options) => (await call(options)).next();
    await assert.rejects(begin({ ttl: 3600 }), { name: "TypeError", message: new RegExp(`^${name} has no option ttl;`) });
    await assert.rejects(begin(AbortSignal.abort()), { name: "TypeError", message: /has got \[object AbortSignal\]/ });
  }
  await assert.rejects(client.listStreams({ prefix: "a" }).next(), TypeError);
  assert.deepEqual(requests, []);
});

test("a token file may be saved as for the commands", async (t) => {
  const [name, directory] = [await streamOf(1), project(t, formsOf(TOKEN))];
  for (const file of Object.keys(formsOf(TOKEN))) assert.deepEqual((await withTokenFile(join(directory, file)).read(name)).values, [1], file);
});

test("the error for a token file names the file, and not its content", async (t) => {
  const directory = project(t, { role: `app operate ${TOKEN}`, two: `${TOKEN}\n${TOKEN}`, empty: "# none" });
  for (const file of ["role", "two", "empty", "absent", "node_modules"].map((name) => join(directory, name))) {
    await assert.rejects(withTokenFile(file).read("a"), ({ message }) => message.includes(file) && !message.includes(TOKEN));
  }
});

test("a secret's file signs as the node reads it", async (t) => {
  const [name, directory] = [await streamOf(1), project(t, formsOf(JWT_SECRET))];
  for (const file of Object.keys(formsOf(JWT_SECRET))) {
    for (const encoding of [undefined, "utf8"]) {
      const token = await signToken(readFileSync(join(directory, file), encoding), name);
      assert.deepEqual((await connect({ token }).read(name)).values, [1], `${file} as ${encoding}`);
    }
  }
  for (const secret of ["# none", `${JWT_SECRET}\nanother`]) await assert.rejects(signToken(secret, name), /TypeError: .*one line/);
});

test("a proxy in the environment gets no request for this machine", async (t) => {
  const [name, { url, sockets }] = [await streamOf(1), await relay(t, () => html(403))];
  const directory = project(t, { "main.mjs": `import { Client } from "replog"; console.log((await new Client().read("${name}")).values[0]);` });
  const environment = { HTTP_PROXY: url, http_proxy: url, ALL_PROXY: url.replace("http", "socks5"), NO_PROXY: "", no_proxy: "" };
  assert.equal(await node(directory, ["main.mjs"], environment), "1");
  assert.equal(sockets.size, 0);
});
