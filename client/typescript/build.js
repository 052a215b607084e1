// @ts-check
// Builds the package: ES modules in dist, and CommonJS in cjs. Both use the types in cjs, so that a program may mix them.
import { execSync } from "node:child_process";
import { existsSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

process.chdir(fileURLToPath(new URL(".", import.meta.url)));
const run = (/** @type {string} */ command) => execSync(command, { stdio: ["ignore", 2, 2] });
const tsc = "node_modules/typescript/bin/tsc";

// "npm install FOLDER" runs this script, but installs nothing for it
if (!existsSync(tsc)) run("npm ci --prefix . --global=false --include=dev --ignore-scripts --no-audit --no-fund");
for (const directory of ["dist", "cjs"]) rmSync(directory, { recursive: true, force: true });
run(`node ${tsc}`);
run(`node ${tsc} --noCheck --outDir cjs --module commonjs --moduleResolution bundler --verbatimModuleSyntax false`);
writeFileSync("cjs/package.json", '{ "type": "commonjs", "sideEffects": false }\n');
for (const name of readdirSync("cjs").filter((file) => file.endsWith(".d.ts"))) {
  // with its default target, tsc refuses a name with #
  writeFileSync(`cjs/${name}`, readFileSync(`cjs/${name}`, "utf8").replaceAll("#private;", "private internals;"));
}
