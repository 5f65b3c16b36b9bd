// Loads everything that the bundled programs import on demand, such as bcrypt for the first password: every shared chunk, and
// every package that a chunk names. A program's start does not show that these work.
import { globSync, readFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { join } from "node:path";
import { runCommand } from "./local-cluster.ts";

/** `load` is what our sources call the result of `createRequire`. */
const lateImport = /(?:await import|=> import|\bload)\("([^".][^"]*)"\)/g;

/** `folder` holds the bundles. Returns what was loaded; throws with Node's message when a module fails. */
export async function loadLateModules(folder: string, node = process.execPath): Promise<readonly string[]> {
  const files = globSync("*.mjs", { cwd: folder });
  const packages = files.flatMap((file) =>
    [...readFileSync(join(folder, file), "utf8").matchAll(lateImport)].map(([, name = ""]) => name),
  );
  const modules = [
    ...files.filter((file) => file.startsWith("shared-")).map((file) => `./${file}`),
    ...new Set(packages.filter((name) => !isBuiltin(name))),
  ];
  // A script given with -e resolves imports from its working directory, as the bundles there do.
  const script = `for (const name of ${JSON.stringify(modules)}) await import(name);`;
  const command = ["-C", folder, node, "--input-type=module", "-e", script];
  const { code, err } = await runCommand("env", command, { NODE_OPTIONS: "" });
  if (code !== 0) throw new Error(err);
  return modules;
}
