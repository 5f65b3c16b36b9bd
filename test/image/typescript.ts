// TypeScript sources as the JavaScript that an image holds: Node would need 100 ms at each start to leave out the types.
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** Every source of a folder by its new name; imports name the new files. */
export function javaScriptOf(folder: string): ReadonlyMap<string, string> {
  const files = readdirSync(folder).sort();
  const names = files.filter((name) => name.endsWith(".ts") && !name.endsWith(".test.ts"));
  const stripped = stripTypes(names.map((name) => readFileSync(join(folder, name), "utf8")));
  return new Map(
    names.map((name, i) => [
      name.replace(/\.ts$/, ".js"),
      (stripped[i] as string).replaceAll(/"(\.\/[a-z-]+)\.ts"/g, '"$1.js"'),
    ]),
  );
}

/** In a process of its own, because Node warns that this function of its is new. */
function stripTypes(sources: readonly string[]): readonly string[] {
  const script = `
    const sources = JSON.parse(require("node:fs").readFileSync(0, "utf8"));
    process.stdout.write(JSON.stringify(sources.map((source) => require("node:module").stripTypeScriptTypes(source))));`;
  const output = execFileSync(process.execPath, ["--disable-warning=ExperimentalWarning", "-e", script], {
    input: JSON.stringify(sources),
    encoding: "utf8",
    maxBuffer: 64 * 1024 * 1024,
  });
  return JSON.parse(output) as string[];
}
