// Compiles the sources to JavaScript with source maps and declarations. Node.js does not strip types under node_modules,
// and npm does not link workspaces there, so imports between packages become relative paths.
import { spawnSync } from "node:child_process";
import { copyFileSync, globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { checkout } from "./architectures.ts";

type Manifest = { readonly name: string; readonly exports: Readonly<Record<string, string>> };

/** Writes the compiled modules below `output`, which is the `outDir` of tsconfig/package.json. */
export function compile(output: string): void {
  // This checks no types: `npm run check` does.
  const compiler = spawnSync("tsc", ["-p", join(checkout, "tsconfig/package.json")], { stdio: ["ignore", 2, 2] });
  if (compiler.status !== 0) throw new Error("the sources could not be compiled", { cause: compiler.error });

  /** The target of each workspace import, relative to dist/. */
  const entries = new Map<string, string>();
  for (const path of globSync(["libs/*/*/package.json", "services/*/package.json"], { cwd: checkout })) {
    const { name, exports } = JSON.parse(readFileSync(join(checkout, path), "utf8")) as Manifest;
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
      copyFileSync(join(checkout, path), join(output, path));
    }
  }
}
