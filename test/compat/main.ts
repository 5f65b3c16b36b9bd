// `npm run compat`: fails if an interface of an earlier release is missing, or if its stored data is read differently.
//
// - `-- --write FILE` records the current interfaces for a new release.
// - `-- --meaning FOLDER` records the decoded contents of a format's data.
// - `-- --upgrade CHECKOUT` runs a rolling upgrade from an earlier release under load.
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { changed, meaningOf } from "./meaning.ts";
import { missing, surfaceOf } from "./surface.ts";
import { upgrade } from "./upgrade.ts";

const root = resolve(import.meta.dirname, "../..");
const [flag, file] = process.argv.slice(2);
const lines = (path: string): readonly string[] => readFileSync(path, "utf8").trimEnd().split("\n");
const surface = flag === "--meaning" || flag === "--upgrade" ? [] : surfaceOf(root);
if (flag === "--upgrade" && file !== undefined) process.exitCode = (await upgrade(resolve(file))) === 0 ? 0 : 1;
else if (flag === "--meaning" && file !== undefined)
  writeFileSync(join(file, "meaning.txt"), `${(await meaningOf(file)).join("\n")}\n`);
else if (flag === "--write" && file !== undefined) writeFileSync(file, `${surface.join("\n")}\n`);
else {
  let lost = 0;
  for (const release of globSync("surface-*.txt", { cwd: import.meta.dirname }).sort()) {
    const then = lines(join(import.meta.dirname, release));
    const gone = missing(then, surface);
    lost += gone.length;
    process.stdout.write(`${release}: ${then.length - gone.length} of ${then.length} are there\n`);
    for (const line of gone) process.stdout.write(`  missing: ${line}\n`);
  }
  for (const format of globSync("format-*", { cwd: import.meta.dirname }).sort()) {
    const folder = join(import.meta.dirname, format);
    const then = lines(join(folder, "meaning.txt"));
    const other = changed(then, await meaningOf(folder));
    lost += other.length;
    process.stdout.write(`${format}: ${then.length - other.length} of ${then.length} mean what they meant\n`);
    for (const line of other) process.stdout.write(`  changed: ${line}\n`);
  }
  process.exitCode = lost === 0 ? 0 : 1;
}
