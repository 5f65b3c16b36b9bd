// `npm run compat`: fails if an interface of an earlier release is missing, or if its stored data is read differently.
//
// - `-- --record CHECKOUT` records the interfaces and the stored data of a release.
// - `-- --write FILE` writes all current interfaces.
// - `-- --meaning FOLDER` records the decoded contents of a format's data.
// - `-- --upgrade CHECKOUT` runs a rolling upgrade from an earlier release under load.
import { writeFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { changed, meaningOf } from "./meaning.ts";
import { record } from "./record.ts";
import { linesOf, recordedData, recordedSurface } from "./records.ts";
import { missing, surfaceOf } from "./surface.ts";
import { upgrade } from "./upgrade.ts";

const root = resolve(import.meta.dirname, "../..");
const [flag, file] = process.argv.slice(2);
if (flag === undefined) process.exitCode = (await countLosses()) === 0 ? 0 : 1;
else if (file === undefined) throw new Error(`${flag} needs a path`);
else if (flag === "--record") process.stdout.write(`${await record(resolve(file))}\n`);
else if (flag === "--upgrade") process.exitCode = (await upgrade(resolve(file))) === 0 ? 0 : 1;
else if (flag === "--meaning") writeFileSync(join(file, "meaning.txt"), `${(await meaningOf(file)).join("\n")}\n`);
else if (flag === "--write") writeFileSync(file, `${(await surfaceOf(root)).join("\n")}\n`);
else throw new Error(`unknown flag ${flag}`);

async function countLosses(): Promise<number> {
  const surface = await surfaceOf(root);
  const say = (line: string): void => void process.stdout.write(`${line}\n`);
  const promised = linesOf(recordedSurface);
  const gone = missing(promised, surface);
  let lost = gone.length;
  say(`interfaces: ${promised.length - gone.length} of ${promised.length} are there`);
  for (const line of gone) say(`  missing: ${line}`);
  for (const folder of recordedData()) {
    const then = linesOf(join(folder, "meaning.txt"));
    const other = changed(then, await meaningOf(folder));
    lost += other.length;
    say(
      `${relative(import.meta.dirname, folder)}: ${then.length - other.length} of ${then.length} mean what they meant`,
    );
    for (const line of other) say(`  changed: ${line}`);
  }
  return lost;
}
