// What HTTP does for the client on Node: through the global dispatcher, which is the default there, and through fetch.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import { connect as connectTo, createServer as createTcpServer } from "node:net";
import { join } from "node:path";
import { describe, test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import { MockAgent, getGlobalDispatcher, setGlobalDispatcher } from "undici";
import { NODE, connect, direct, eventually, listen, node, project, relay, streamOf, valuesOf } from "./support.js";

const PAGE = { "Content-Type": "application/json", "Stream-Next-Offset": "1", "Stream-Up-To-Date": "true" };
const BYTES = { ...PAGE, "Content-Type": "application/octet-stream" };
const headOf = (headers, status = "200 OK") => `HTTP/1.1 ${status}\r\n${Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`).join("")}\r\n`;
const sendPage = (_, response) => response.writeHead(200, PAGE).end("[1]");

/** Starts a server that writes its own bytes. `answer` gets the socket once for each request without a body. */
async function rawServer(t, answer) {
  const sockets = new Set();
  const server = createTcpServer({ noDelay: true }, (socket) => {
    sockets.add(socket.on("data", () => answer(socket)).on("error", () => socket.destroy())); // the client may leave at any time
  });
  return listen(t, Object.assign(server, { closeAllConnections: () => sockets.forEach((socket) => socket.destroy()) }));
}

/** Writes a part again and again until the client leaves, but at most 256 MiB. Returns the bytes that it has written. */
async function flood(socket, head, part) {
  socket.write(head);
  let bytes = 0;
  for (; !socket.destroyed && bytes < 256 << 20; bytes += part.length) await new Promise((written) => socket.write(part, written));
  socket.destroy();
  return bytes;
}

/** Returns the path of an authority's certificate, and a function that starts a server with a certificate from it. */
function authority(t) {
  const cwd = project(t);
  const openssl = (command) => execFileSync("openssl", command.split(" "), { cwd, stdio: "pipe" });
  const newKey = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
  openssl(`req -x509 ${newKey} -keyout ca.key -out ca.pem -subj /CN=${randomBytes(8).toString("hex")}`);
  const serve = async (name, onRequest, days = 1) => {
    openssl(`req ${newKey} -keyout key.pem -out request.pem -subj /CN=node -addext subjectAltName=${name}`);
    const cert = openssl(`x509 -req -in request.pem -CA ca.pem -CAkey ca.key -copy_extensions copy -days ${days}`);
    return (await listen(t, createHttpsServer({ key: readFileSync(join(cwd, "key.pem")), cert }, onRequest))).replace("http:", "https:");
  };
  return { file: join(cwd, "ca.pem"), serve };
}

for (const [way, own] of [["by default", undefined], ["with the program's own fetch", (url, init) => fetch(url, init)]]) {
  const clientOf = (urls, options) => connect({ urls, patienceMs: 0, fetch: own, ...options });

  /** Runs a program that prints what has become of a call at each URL. */
  async function outcomesIn(t, environment, urls, call = 'append("a", 1)') {
    const source = `
      import { Client } from "replog";
      for (const urls of ${JSON.stringify(urls)}) {
        console.log(await new Client({ urls, patienceMs: 0, fetch: ${own} }).${call}.then(() => "success", (error) => error.name + " " + error.message));
      }
      console.log(process.resourceUsage().maxRSS >> 10);`;
    const lines = (await node(project(t, { "main.mjs": source }), ["main.mjs"], environment)).split("\n");
    return { mebibytes: Number(lines.pop()), lines };
  }

  describe(way, () => {
    test("only a valid certificate of a known authority for the URL's host gets a request", async (t) => {
      const [known, unknown, served] = [authority(t), authority(t), []];
      const answer = (request, response) => (served.push(`https://${request.headers.host}`), sendPage(request, response));
      const urls = [await known.serve("IP:127.0.0.1", answer), await known.serve("DNS:other.invalid", answer), await known.serve("IP:127.0.0.1", answer, -1), await unknown.serve("IP:127.0.0.1", answer)];
      const { lines } = await outcomesIn(t, { NODE_EXTRA_CA_CERTS: known.file }, [...urls, urls[0].replace("127.0.0.1", "localhost")]);
      const expected = [/^success$/, /^UnavailableError .*does not match/, /^UnavailableError .*expired/, /^UnavailableError .*NODE_EXTRA_CA_CERTS/, /^UnavailableError .*does not match/];
      expected.forEach((pattern, index) => assert.match(lines[index], pattern));
      assert.deepEqual(served, [urls[0]]);
    });

    test("with NODE_USE_ENV_PROXY, requests go through the proxy, and only the proxy gets its login", async (t) => {
      const [known, logins, leaked] = [authority(t), [], []];
      const answer = (request, response) => (leaked.push(request.headers["proxy-authorization"]), sendPage(request, response));
      const urls = [await listen(t, createServer(answer)), await known.serve("IP:127.0.0.1", answer)];
      const proxy = createServer((request, response) => (logins.push(request.headers["proxy-authorization"]), sendPage(request, response)));
      proxy.on("connect", ({ url, headers }, socket) => {
        logins.push(headers["proxy-authorization"]);
        const target = connectTo(url.split(":")[1], "127.0.0.1", () => socket.write("HTTP/1.1 200 OK\r\n\r\n"));
        for (const [from, to] of [[socket, target], [target, socket]]) from.on("error", () => to.destroy()).pipe(to);
      });
      const address = (await listen(t, proxy)).replace("//", "//ann:p%40ss@");
      const variables = { HTTP_PROXY: address, http_proxy: address, HTTPS_PROXY: address, https_proxy: address, NO_PROXY: "", no_proxy: "" };
      const { lines } = await outcomesIn(t, { ...variables, NODE_USE_ENV_PROXY: "1", NODE_EXTRA_CA_CERTS: known.file }, urls);
      assert.deepEqual([lines, logins, leaked.filter(Boolean)], [["success", "success"], Array(2).fill(`Basic ${btoa("ann:p@ss")}`), []]);
    });

    test("the program's global dispatcher gets the requests", async (t) => {
      const [before, mock] = [getGlobalDispatcher(), new MockAgent()];
      mock.disableNetConnect();
      mock.get(NODE).intercept({ path: "/log/v1/stream/a", method: "POST", headers: { "producer-seq": "0" }, body: "[1]" }).reply(200, "", { headers: PAGE });
      mock.get(NODE).intercept({ path: "/log/v1/stream/a?offset=-1" }).reply(200, "[7]", { headers: PAGE });
      setGlobalDispatcher(mock);
      t.after(() => setGlobalDispatcher(before));
      const client = clientOf(`${NODE}/log`);
      assert.deepEqual([await client.append("a", 1), (await client.read("a")).values], ["1", [7]]);
    });

    test("a long page arrives in gzip, and a tracer sees its request", async (t) => {
      const [values, encodings] = [Array(1000).fill("ž".repeat(50)), []];
      const name = await streamOf();
      await direct.appendAll(name, values);
      const note = ({ response }) => encodings.push(`${response.headers}`.match(/content-encoding,(\w+)/i)?.[1]);
      subscribe("undici:request:headers", note);
      t.after(() => unsubscribe("undici:request:headers", note));
      assert.deepEqual([(await clientOf(NODE).read(name)).values, encodings], [values, ["gzip"]]);
    });

    test("a request names its agent, passes caches, and follows no redirect", async (t) => {
      const elsewhere = await relay(t);
      const { url, requests } = await relay(t, () => ({ status: 307, headers: { location: elsewhere.url, "set-cookie": ["a=1", "b=2"] }, body: "" }));
      const client = clientOf(url);
      for (const call of [() => client.append("a", 1), () => client.read("a")]) await assert.rejects(call, { name: "ReplogError", status: 307 });
      const { "user-agent": agent, "cache-control": caching, cookie } = requests[1].headers;
      assert.deepEqual([agent, caching, cookie, elsewhere.requests], ["node", "no-cache", undefined, []]);
    });

    test("a value that no header can carry is a TypeError without a request, and a line's end is dropped", async (t) => {
      const [name, { url, requests }] = [await streamOf(), await relay(t)];
      const client = clientOf(url, { patienceMs: Infinity });
      for (const at of ["1\r\nX-Other: 1", "1\u00002", "ž"]) await assert.rejects(client.append(name, 1, { at }), TypeError);
      assert.deepEqual(requests, []);
      await client.append(name, 1, { at: "-1\n" });
    });

    test("a query keeps its characters", async () => {
      const name = `${await streamOf()}/a b+c&d=ž%41'#`;
      await direct.create(name);
      assert.deepEqual(await Array.fromAsync(clientOf(NODE).listStreams(name), (stream) => stream.name), [name]);
    });

    test("a connection that has ended while it was idle costs no write", async (t) => {
      const [name, { url, sockets }] = [await streamOf(), await relay(t)];
      const client = clientOf(url);
      for (const end of ["end", "resetAndDestroy", "end"]) {
        await client.append(name, end);
        for (const socket of sockets) socket[end]();
        await eventually(() => sockets.size === 0);
      }
      assert.equal((await valuesOf(name)).length, 3);
    });

    test("an early refusal of a long body is the error", async (t) => {
      const refusal = JSON.stringify({ type: "urn:replog:problem:too-large", status: 413 });
      const url = await rawServer(t, (socket) => socket.pause().write(headOf({ "Content-Type": "application/problem+json", "Content-Length": refusal.length }, "413 Too Large") + refusal));
      await assert.rejects(clientOf(url).append("a", new Uint8Array(32 << 20)), { name: "ReplogError", status: 413 });
    });

    test("a body may end with its connection", async (t) => {
      const url = await rawServer(t, (socket) => socket.end(`${headOf({ ...PAGE, Connection: "close" })}[1,2]`));
      assert.deepEqual((await clientOf(url).read("a")).values, [1, 2]);
    });

    test("a wrong length is no response", async (t) => {
      const lengths = ["9", "-1", "x", "9".repeat(30), "3\r\nContent-Length: 2", "3\r\nTransfer-Encoding: chunked"];
      for (const length of lengths) {
        const url = await rawServer(t, (socket) => socket.end(`${headOf({ ...BYTES, "Content-Length": length })}abc`));
        await assert.rejects(clientOf(url).read("a"), { name: "UnavailableError" }, length);
      }
    });

    test("an endless head or body ends early", async (t) => {
      const floods = [
        ["HTTP/1.1 200 OK\r\nName: ", "x", /Headers Overflow/],
        ["HTTP/1.1 200 OK\r\n", "Name: x\r\n", /Headers Overflow/],
        [`${headOf({ ...PAGE, "Transfer-Encoding": "chunked" })}0\r\n`, "Name: x\r\n", /Headers Overflow/],
        [headOf({ ...PAGE, "Content-Length": 2 ** 40 }), " ", /more than 64 MiB/],
      ];
      for (const [head, part, message] of floods) {
        let written;
        const url = await rawServer(t, (socket) => (written = flood(socket, head, Buffer.from(part.repeat(1 << 16)))));
        await assert.rejects(clientOf(url).read("a"), { message });
        assert.ok((await written) < 128 << 20);
      }
    });

    test("gzip that expands beyond the limit is refused in bounded memory", async (t) => {
      const bomb = Buffer.concat(Array(2048).fill(gzipSync(Buffer.alloc(1 << 20, " "))));
      const url = await listen(t, createServer((_, response) => response.writeHead(200, { ...PAGE, "Content-Encoding": "gzip" }).end(bomb)));
      const { lines, mebibytes } = await outcomesIn(t, {}, [url], 'read("a")');
      assert.match(lines[0], /^ReplogError a: the response has more than 64 MiB/);
      assert.ok(mebibytes < 400, `${mebibytes} MiB`);
    });

    test("a response that is split anywhere is whole, and one that is cut anywhere is asked for again", async (t) => {
      let state = Number(process.env.SEED ?? 1);
      const random = (bound) => (state = (state * 48_271) % 2_147_483_647) % bound;
      const values = ["ž😀", { id: 2n ** 60n }];
      const json = Buffer.from(`["ž😀",{"id":${2n ** 60n}}]`);
      const chunked = (body) => [body.subarray(0, 5), body.subarray(5)].flatMap((part) => [`${part.length.toString(16)};a=b\r\n`, part, "\r\n"]).concat("0\r\nName: x\r\n\r\n");
      const forms = [[PAGE, json], [BYTES, json], [{ ...PAGE, "Content-Encoding": "gzip" }, gzipSync(json)], [{ ...BYTES, "Content-Encoding": "gzip" }, gzipSync(json)]].flatMap(([headers, body]) => [
        [headOf({ ...headers, "Content-Length": body.length }), body],
        [headOf({ Link: "</a>" }, "103 Early Hints"), headOf({ ...headers, "Transfer-Encoding": "chunked" }), ...chunked(body)],
      ]);
      forms.push([headOf({ ...PAGE, Connection: "close" }), json]);
      let script;
      const url = await rawServer(t, async (socket) => {
        const { bytes, splits, ends } = script.shift();
        for (const [index, split] of [...splits, bytes.length].entries()) await turn(socket.write(bytes.subarray(splits[index - 1] ?? 0, split)));
        if (ends) socket.end();
      });
      const client = clientOf(url, { patienceMs: 60_000 });
      for (const parts of forms) {
        const whole = Buffer.concat(parts.map((part) => Buffer.from(part)));
        const [isJson, ends] = [whole.includes("application/json"), whole.includes("Connection: close")];
        // each side of each line's end, and some places between them
        const places = [...whole.keys()].filter((at) => at > 0 && ([10, 13].includes(whole[at]) || whole[at - 1] === 10 || random(16) === 0));
        for (const at of places) {
          const splits = [...new Set([at, 1 + random(whole.length - 1), 1 + random(whole.length - 1)])].sort((a, b) => a - b);
          script = [{ bytes: whole.subarray(0, at), splits: [], ends: true }, { bytes: whole, splits, ends }];
          const page = await client.read("a");
          assert.deepEqual([isJson ? page.values : Buffer.from(page.data), script], [isJson ? values : json, []], `cut at ${at} of ${whole}`);
        }
      }
    });
  });
}

test("by default, no request passes Node's fetch, and info keeps its connection", async (t) => {
  const connections = new Set();
  const url = await listen(t, createServer(({ socket, headers }, response) => {
    connections.add(socket);
    response.writeHead(200, { ...PAGE, Connection: "keep-alive", "Content-Type": headers["sec-fetch-mode"] ?? "none" }).end();
  }));
  const client = connect({ urls: url });
  for (let count = 0; count < 10; count++) assert.equal((await client.info("a")).contentType, "none");
  assert.ok(connections.size <= 2, `${connections.size} connections`);
});

test("a function that replaces the global fetch gets the requests, as in Next.js or under a mock", async (t) => {
  const [name, client] = [await streamOf(1), connect()];
  await client.read(name);
  const replaced = t.mock.method(globalThis, "fetch");
  await client.read(name);
  replaced.mock.restore();
  await client.read(name);
  assert.equal(replaced.mock.callCount(), 1);
});

test("by default too, only silence ends a response", async (t) => {
  const server = createServer();
  const client = connect({ urls: await listen(t, server), patienceMs: 0 });
  const real = setTimeout;
  t.mock.method(globalThis, "setTimeout", (wake, ms, ...rest) => real(wake, ms === 50_000 ? 2000 : ms, ...rest));
  for (const isSilent of [false, true]) {
    const read = client.read("a").then(({ data }) => data.length, ({ message }) => message);
    const [, response] = await once(server, "request");
    response.writeHead(200, BYTES);
    for (let count = 0; count < 12; count++) await new Promise((wake) => real(wake, 250, response.write("x")));
    if (!isSilent) response.end();
    assert.match(`${await read}`, isSilent ? /timeout/ : /^12$/);
  }
});

test("a page of bytes that ends with its connection is not taken, also without Connection: close", async (t) => {
  const url = await rawServer(t, (socket) => socket.end(`${headOf(BYTES)}hel`));
  await assert.rejects(connect({ urls: url, patienceMs: 0 }).read("a"));
});
