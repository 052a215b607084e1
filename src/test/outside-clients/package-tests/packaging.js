// The installed package loads in the usual tools, and has the API of its releases.
import assert from "node:assert/strict";
import { cpSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { test } from "node:test";
import * as replog from "replog";
import * as sign from "replog/sign";
import ts from "typescript";
import { CHECKOUT, LIBRARIES, NODE, node, project, streamOf, valuesOf } from "./support.js";

const RELEASED = `${CHECKOUT}/src/test/resources/released`;
/** TypeScript 5 finds the types of a CommonJS project without `exports`, and has the parser that TypeScript 7 does not export. */
async function tsc(directory, ...args) {
  for (const compiler of ["typescript", "typescript-7"]) {
    await node(directory, [`node_modules/${compiler}/bin/tsc`, "--strict", "--skipDefaultLibCheck", "--typeRoots", "none", ...args]);
  }
}
const isMethod = (member) => ts.isMethodDeclaration(member) || ts.isMethodSignature(member);

const releases = readdirSync(RELEASED).flatMap((file) => file.match(/^typescript-(.+)\.d\.ts$/)?.[1] ?? []);
assert.ok(releases.length > 0);
for (const release of releases) {
  // the key of a write has become an option of commit, and a program that still gives one should not compile
  const released = readFileSync(`${RELEASED}/typescript-${release}.d.ts`, "utf8").replace(/(interface StreamWrite \{[^}]*?) *key\?: string;\n/, "$1");
  const declarations = ts.createSourceFile("released.d.ts", released, ts.ScriptTarget.Latest).statements;
  test(`the exports, methods and error classes of release ${release} exist`, () => checkExports(declarations));
  test(`the types of release ${release} fit today's`, (t) => checkTypes(t, released, declarations));
}

function checkExports(declarations) {
  const exported = { ...replog, ...sign };
  const client = new replog.Client();
  const prototypes = { Pools: Object.getPrototypeOf(client.pools), Follower: Object.getPrototypeOf(client.follow("a")), Producer: Object.getPrototypeOf(client.producer("a")), Watcher: Object.getPrototypeOf(client.watch("a/")) };
  for (const declaration of declarations) {
    const name = declaration.name?.text;
    if (ts.isVariableStatement(declaration)) {
      for (const constant of declaration.declarationList.declarations) assert.equal(exported[constant.name.text], constant.initializer.text);
    }
    if (ts.isFunctionDeclaration(declaration) || ts.isClassDeclaration(declaration)) assert.equal(typeof exported[name], "function", name);
    for (const member of declaration.members?.filter((one) => isMethod(one) || ts.isGetAccessor(one)) ?? []) {
      assert.ok((member.name.text ?? Symbol.asyncIterator) in (prototypes[name] ?? exported[name].prototype), `${name}.${member.name.text}`);
    }
    if (ts.isClassDeclaration(declaration) && declaration.heritageClauses) {
      const base = declaration.heritageClauses[0].types[0].expression.text;
      const error = new exported[name]("text", { status: 400 }, "a");
      assert.ok(error instanceof (exported[base] ?? globalThis[base]), `${name} extends ${base}`);
      const takesOnlyText = declaration.members.find(ts.isConstructorDeclaration)?.parameters.length === 1;
      assert.deepEqual([error.name, error.message], [name, "text"]);
      if (!takesOnlyText) assert.deepEqual([error.status, error.stream], [400, "a"]);
    }
  }
  for (const name of Object.keys(replog).filter((one) => /.Error$/.test(one))) assert.ok(new replog[name]("text") instanceof replog.ReplogError, name);
}

async function checkTypes(t, released, declarations) {
  const lines = ['import * as Old from "./released.js";', 'import * as New from "replog";', 'import * as Sign from "replog/sign";'];
  lines.push("type Fits<A extends B, B> = [A, B];");
  const fits = (from, to) => lines.push(`export type Check${lines.length} = Fits<${from}, ${to}>;`);
  // tsc compares the parameters of methods loosely, so they get a check of their own
  const takesAll = (old, now) => fits(`Parameters<${old}>`, `Parameters<${now}>`);
  for (const { name, typeParameters, members, kind } of declarations.filter((one) => one.members)) {
    const [old, now] = ["Old", "New"].map((module) => `${module}.${name.text}${typeParameters ? "<{ a: 1 }>" : ""}`);
    fits(now, old);
    fits(`keyof ${old}`, `keyof ${now}`);
    const methods = name.text === "ClaimedJob" ? members : members.filter(isMethod); // a job's methods are properties, so that a handler can unpack them
    for (const method of methods.filter((one) => one.name.text)) takesAll(`${old}["${method.name.text}"]`, `${now}["${method.name.text}"]`);
    if (kind === ts.SyntaxKind.ClassDeclaration) fits(`ConstructorParameters<typeof ${old}>`, `ConstructorParameters<typeof ${now}>`);
    else if (methods.length === 0) fits(old, now);
  }
  fits("typeof Sign.signToken", "typeof Old.signToken");
  fits("[typeof New.BEGINNING, typeof New.NOW]", "[typeof Old.BEGINNING, typeof Old.NOW]");
  const files = { "package.json": '{ "type": "module" }', "released.d.ts": released, "check.ts": lines.join("\n") };
  files["old.cts"] = 'import { Client } from "replog"; export const client = new Client();';
  files["mixed.ts"] = 'import type { Client } from "replog"; import { client } from "./old.cjs"; export const same: Client = client;';
  await tsc(project(t, files), "--noEmit", "--module", "node16", "check.ts", "mixed.ts");
}

test("the Node of a Linux distribution, which names no undici, knows that a refused write is not stored", async (t) => {
  const source = `
    delete process.versions.undici;
    const { Client } = await import("replog");
    await new Client({ urls: "http://127.0.0.1:2", patienceMs: 0 }).append("a", "text").catch((error) => console.log(error.name));`;
  assert.equal(await node(project(t, { "main.mjs": source }), ["main.mjs"]), "UnavailableError");
});

test("tsc --module commonjs finds the types, and the result runs without require of ES modules", async (t) => {
  const name = await streamOf();
  const source = `
    import { Client } from "replog";
    import { signToken } from "replog/sign";
    const client = new Client();
    client.append("${name}", { total: 7 }).then(() => signToken("secret", "a")).then(() => client.read<{ total: number }>("${name}")).then((page) => {
      // @ts-expect-error the values have their type
      const text: string = page.values[0].total;
      console.log(text);
    });`;
  const directory = project(t, { "main.ts": source, token: process.env.REPLOG_TOKEN });
  await tsc(directory, "--module", "commonjs", "main.ts");
  assert.equal(await node(directory, ["--no-experimental-require-module", "main.js"], { REPLOG_TOKEN: "", REPLOG_TOKEN_FILE: "token" }), "7");
});

test("where Node can require an ES module, require and import give the same classes", () => {
  assert.equal(createRequire(import.meta.url)("replog").ReplogError, replog.ReplogError);
});

test("Jest loads the package without a configuration", async (t) => {
  const name = await streamOf();
  const source = `
    const { Client, NotFoundError } = require("replog");
    const { signToken } = require("replog/sign");
    test("appends and reads", async () => {
      const client = new Client();
      await client.append("${name}", { at: new Date(0) });
      await client.append("${name}/bytes", await new Blob(["ab"]).arrayBuffer(), { create: true });
      expect([...(await client.read("${name}/bytes")).data]).toEqual([97, 98]);
      await expect(client.read("${name}/absent")).rejects.toBeInstanceOf(NotFoundError);
      await new Client({ token: await signToken(process.env.JWT_SECRET, "${name}") }).read("${name}");
    }, 120_000);`;
  const directory = project(t, { "package.json": "{}", "a.test.js": source, token: process.env.REPLOG_TOKEN });
  await node(directory, ["node_modules/jest/bin/jest.js", "--runInBand", "--no-watchman", "--cacheDirectory", "cache"], { REPLOG_TOKEN: "", REPLOG_TOKEN_FILE: "token" });
  assert.deepEqual(await valuesOf(name), [{ at: "1970-01-01T00:00:00.000Z" }]);
});

test("the README's program appends and reads after each way of installing", async (t) => {
  const [, program] = readFileSync(`${CHECKOUT}/client/typescript/README.md`, "utf8").match(/^```js\n(.*?)^```/ms);
  for (const installed of [LIBRARIES, join(LIBRARIES, "../npm-from-git")]) {
    const name = await streamOf();
    const directory = project(t, { "hello.mjs": program.replace("http://localhost:8080", NODE).replaceAll("greetings/typescript", name) });
    rmSync(join(directory, "node_modules"));
    cpSync(join(installed, "replog"), join(directory, "node_modules/replog"), { recursive: true });
    assert.equal(await node(directory, ["hello.mjs"]), "[ { text: 'Hello' } ]");
  }
});
