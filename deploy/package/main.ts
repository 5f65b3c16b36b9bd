// Compiles the sources to dist/: JavaScript with source maps and declarations. Node.js does not strip types under
// node_modules and npm does not link workspaces there, so imports between packages become relative paths.
import { spawnSync } from "node:child_process";
import { copyFileSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { build } from "rolldown";
import { sourceRevision } from "@keelson/adapters/node";
import { installedHooks } from "./installed-files.ts";
import { dashboardModulesFile } from "./sbom.ts";

const root = resolve(import.meta.dirname, "../..");
const output = join(root, "dist");

type Manifest = { readonly name: string; readonly exports: Readonly<Record<string, string>> };

rmSync(output, { recursive: true, force: true });
const compiler = spawnSync("tsc", ["-p", join(root, "tsconfig/package.json")], { stdio: ["ignore", 2, 2] });
if (compiler.status !== 0) throw new Error("the sources could not be compiled", { cause: compiler.error });

/** The target of each workspace import, relative to dist/. */
const entries = new Map<string, string>();
for (const path of globSync(["libs/*/*/package.json", "services/*/package.json"], { cwd: root })) {
  const { name, exports } = JSON.parse(readFileSync(join(root, path), "utf8")) as Manifest;
  for (const [key, target] of Object.entries(exports))
    entries.set(join(name, key), join(dirname(path), target).replace(/\.ts$/, ".js"));
}

for (const file of globSync(["**/*.js", "**/*.d.ts"], { cwd: output })) {
  const text = readFileSync(join(output, file), "utf8");
  const linked = text.replaceAll(
    /(\bfrom |\bimport\(|\bimport )"(@keelson\/[^"]+)"/g,
    (_, before: string, name: string) => {
      const entry = entries.get(name);
      if (entry === undefined) throw new Error(`${file} imports ${name}, which no package exports`);
      const path = relative(dirname(file), entry);
      return `${before}"${path.startsWith(".") ? path : `./${path}`}"`;
    },
  );
  if (linked !== text) writeFileSync(join(output, file), linked);
  // The compiler copies only some of the imported JSON files.
  for (const [, table = ""] of text.matchAll(/\bfrom "(\.[^"]+\.json)"/g)) {
    const path = join(dirname(file), table);
    mkdirSync(dirname(join(output, path)), { recursive: true });
    copyFileSync(join(root, path), join(output, path));
  }
}

// For test runners that cannot load ES modules, such as jest. It lies beside its source, from where it finds the command.
const testing = join(output, "libs/testing/cluster/src");
await build({
  input: join(testing, "mod.js"),
  platform: "node",
  output: { file: join(testing, "mod.cjs"), format: "cjs" },
});

// An agent of 0.4 or earlier keeps running while its package is replaced, and starts its children with this path.
const earlierHooks = join(output, "libs/supervisor/src/own-modules/main.js");
mkdirSync(dirname(earlierHooks), { recursive: true });
writeFileSync(earlierHooks, `import "${relative(dirname(earlierHooks), join(root, installedHooks))}";\n`);

writeFileSync(join(output, "build.json"), JSON.stringify(await sourceRevision()));

const dashboard = [
  join(root, "services/dashboard/build/main.ts"),
  join(output, "services/dashboard/public"),
  join(root, dashboardModulesFile),
];
if (spawnSync(process.execPath, dashboard, { stdio: ["ignore", 2, 2] }).status !== 0)
  throw new Error("the dashboard could not be built");

const bundler = spawnSync(process.execPath, [join(output, "libs/installer/supervisor/src/bundles/main.js")], {
  stdio: ["ignore", 2, 2],
});
if (bundler.status !== 0) throw new Error("the programs could not be bundled", { cause: bundler.error });
