// Builds dist/, which is what every kind of installation runs: one bundle for each program, and the libraries that
// package.json exports. With `--npm`, it adds what only the npm package needs.
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync, globSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { build } from "rolldown";
import { sourceRevision } from "@keelson/adapters/node";
import { mainOf, programNames, unbundled } from "@keelson/supervisor/packaging";
import { checkout } from "./architectures.ts";
import { compile } from "./compile.ts";
import { installedHooks } from "./installed-files.ts";
import { addNpmFiles } from "./npm-files.ts";
import { dashboardModulesFile } from "./sbom.ts";

const output = join(checkout, "dist");
/** The entry modules of `keelson/client`, `keelson/feed` and `keelson/testing`, without their ending. */
const client = join(output, "libs/store/client/src/mod");
const feed = join(output, "libs/history/change-feed/src/library/mod");
const testing = join(output, "libs/testing/cluster/src/mod");
/** The launcher reads this table, to install what nodes need. */
const nodePrograms = join(output, "libs/installer/components/src/containerd/node-programs.json");
/** The launcher also reads this one, to start a service. */
const memorySettings = join(output, "libs/platform/adapters/src/memory/programs.json");

rmSync(output, { recursive: true, force: true });
compile(output);
const compiled = globSync(join(output, "**/*.{js,js.map,d.ts,json}"));
const imported = new Set(compiled.filter((file) => file.endsWith(".js")).flatMap((file) => importsOf(file, ".js")));
/** A module NAME-main that nothing imports is a helper process, which a program starts by its path. */
const helpers = compiled.filter((file) => file.endsWith("-main.js") && !imported.has(file));

runNode(join(output, "libs/installer/supervisor/src/bundles/main.js"));
await bundleLibrary(`${client}.js`, { file: `${client}.js`, format: "esm" });
await bundleLibrary(`${feed}.js`, { file: `${feed}.js`, format: "esm" });
// For test runners that cannot load ES modules, such as jest. It lies beside its source, from where it finds the command.
await bundleLibrary(`${testing}.js`, { file: `${testing}.cjs`, format: "cjs" });
await bundleLibrary(`${testing}.js`, { file: `${testing}.js`, format: "esm" });

// All other compiled modules are in the bundles now.
const kept = new Set([
  ...withImports([join(checkout, installedHooks), ...helpers], ".js"),
  ...withImports([`${client}.d.ts`, `${feed}.d.ts`, `${testing}.d.ts`], ".d.ts"),
  `${client}.js`,
  `${feed}.js`,
  `${testing}.js`,
  nodePrograms,
  memorySettings,
]);
for (const file of compiled) if (!kept.has(file)) rmSync(file);

// Units, supervisors and launchers start a program by the path of its main module.
for (const name of programNames()) {
  const main = join(output, relative(checkout, mainOf(name))).replace(/\.ts$/, ".js");
  forward(main, join(output, "programs", `${name}.mjs`));
}
forward(join(output, "chaos/main.js"), join(output, "programs/chaos.mjs"));

writeFileSync(join(output, "build.json"), JSON.stringify(await sourceRevision()));
runNode(
  join(checkout, "services/dashboard/build/main.ts"),
  join(output, "services/dashboard/public"),
  join(checkout, dashboardModulesFile),
);
if (process.argv.includes("--npm")) addNpmFiles(output);

function runNode(script: string, ...args: readonly string[]): void {
  const { status, error } = spawnSync(process.execPath, [script, ...args], { stdio: ["ignore", 2, 2] });
  if (status !== 0) throw new Error(`${relative(checkout, script)} failed`, { cause: error });
}

async function bundleLibrary(input: string, to: { file: string; format: "esm" | "cjs" }): Promise<void> {
  const external = unbundled.map((name) => new RegExp(`^${name}(/|$)`));
  await build({ input, platform: "node", external, output: { ...to, codeSplitting: false } });
}

/** Returns the files, and all that they import directly or indirectly. */
function withImports(entries: readonly string[], ending: ".js" | ".d.ts"): ReadonlySet<string> {
  const files = new Set(entries);
  for (const file of files) for (const other of importsOf(file, ending)) files.add(other);
  return files;
}

/** Returns the modules that a file imports by a relative path, each with this ending. */
function importsOf(file: string, ending: ".js" | ".d.ts"): readonly string[] {
  const imports = readFileSync(file, "utf8").matchAll(/(?:\bfrom |\bimport[( ])"(\.[^"]*)\.[jt]s"/g);
  return [...imports].map(([, path = ""]) => join(dirname(file), path + ending));
}

/** Writes a module that only loads another one. */
function forward(file: string, target: string): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `import "${relative(dirname(file), target)}";\n`);
}
