// Builds one bundle per program and, in a checkout, a record of its sources. Bundles are optional: without one, or once
// a source has changed, Node runs the sources.
import {
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { SourceMap } from "node:module";
import { basename, dirname, isAbsolute, join, relative } from "node:path";
import { pathToFileURL } from "node:url";
import { type OutputChunk, type Plugin, rolldown } from "rolldown";
import type { SourceLines } from "@keelson/adapters/telemetry";
import { type BundleRecord, bundles, isInstalled, mainOf, programNames, root } from "../own-modules/bundles.ts";
import { unbundled } from "./unbundled.ts";

/** Running processes may still load chunks from earlier sets. */
const setsKept = 20;

const began = Date.now();
const home = dirname(bundles);
const set = isInstalled ? bundles : join(home, `programs-${began}-${process.pid}`);

/** Keeps `import.meta` paths pointing at each module's source file. */
const sourcePaths: Plugin = {
  name: "places-of-sources",
  transform: {
    filter: { code: "import.meta." },
    handler: (code, path) => {
      const place = (of: string): string =>
        `process.getBuiltinModule("path").join(import.meta.dirname, ${JSON.stringify(relative(set, of))})`;
      const expressions: Readonly<Record<string, string>> = {
        url: `new URL(${JSON.stringify(relative(set, path))}, import.meta.url).href`,
        filename: place(path),
        dirname: place(dirname(path)),
      };
      return {
        code: code.replaceAll(/import\.meta\.(\w+)/g, (whole, name: string) => expressions[name] ?? whole),
        map: null, // no line has moved
      };
    },
  },
};

/** An installed copy is bundled from compiled modules. With their maps, its stack traces name lines of the sources. */
const compilerMaps: Plugin = {
  name: "maps-of-the-compiler",
  load: (path) =>
    path.startsWith(`${root}/`) && existsSync(`${path}.map`)
      ? { code: readFileSync(path, "utf8"), map: readFileSync(`${path}.map`, "utf8") }
      : null,
};

/**
 * Runs each module NAME.precomputed.ts now, and bundles its exports as JSON, so that a program does not load what computes
 * them. The program must import those other modules elsewhere: their changes are noticed only among a bundle's sources.
 */
const precomputed: Plugin = {
  name: "precomputed-modules",
  load: {
    filter: { id: /\.precomputed\.[jt]s$/ },
    handler: async (path) => {
      const values = Object.entries((await import(pathToFileURL(path).href)) as object);
      return values.map(([name, value]) => `export const ${name} = ${JSON.stringify(value)};\n`).join("");
    },
  },
};

const bundle = await rolldown({
  cwd: root,
  input: Object.fromEntries(programNames().map((name) => [name, mainOf(name)])),
  platform: "node",
  external: unbundled.map((name) => new RegExp(`^${name}(/|$)`)),
  plugins: isInstalled ? [precomputed, compilerMaps, sourcePaths] : [precomputed, sourcePaths],
});
const { output } = await bundle.generate({
  dir: set,
  format: "esm",
  sourcemap: "hidden",
  comments: { legal: true, annotation: false, jsdoc: false },
  entryFileNames: "[name].mjs",
  chunkFileNames: "shared-[hash].mjs",
});
await bundle.close();

const chunks = new Map(output.filter((file) => file.type === "chunk").map((chunk) => [chunk.fileName, chunk]));
for (const chunk of chunks.values()) {
  rejectLocationDependent(chunk);
  if (chunk.isEntry) rejectImportOfProgram(chunk);
}
mkdirSync(set, { recursive: true });
for (const chunk of chunks.values()) {
  writeFileSync(join(set, chunk.fileName), inLatin1(chunk.code));
  writeFileSync(join(set, `${chunk.fileName}.lines`), JSON.stringify(linesOf(chunk)));
  if (chunk.isEntry && !isInstalled) writeFileSync(join(set, `${chunk.name}.json`), JSON.stringify(recordOf(chunk)));
}
if (!isInstalled) publish();

/** V8 keeps a module's source in memory, with two bytes for each character if one of them needs that. */
function inLatin1(code: string): string {
  return code.replaceAll(/[\u0100-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/** A third-party module that looks for files next to itself would fail in a bundle, and only when that code is first run. */
function rejectLocationDependent({ modules }: OutputChunk): void {
  for (const [path, { code }] of Object.entries(modules)) {
    if (!relative(root, path).includes("node_modules/")) continue;
    const [use] = /\b(__dirname|__filename|import\.meta\.(url|dirname|filename))\b/.exec(code ?? "") ?? [];
    if (use === undefined) continue;
    throw new Error(
      `${relative(root, path)} uses ${use} and cannot be bundled: add the dependency that imports it to unbundled.ts in ${import.meta.dirname}`,
    );
  }
}

/** The bundler may put a shared module into a program's entry. Another program that imports it would run that one's main. */
function rejectImportOfProgram(entry: OutputChunk): void {
  const other = [...chunksOf(entry)].find((name) => name !== entry.fileName && chunks.get(name)?.isEntry === true);
  if (other !== undefined)
    throw new Error(`${entry.fileName} would load ${other}: import the shared module statically`);
}

/** Names of all chunks that `entry` may load. */
function chunksOf(entry: OutputChunk): ReadonlySet<string> {
  const needed = new Set([entry.fileName]);
  for (const name of needed) {
    const { imports = [], dynamicImports = [] } = chunks.get(name) ?? {};
    for (const other of [...imports, ...dynamicImports]) if (chunks.has(other)) needed.add(other);
  }
  return needed;
}

function linesOf({ code, map }: OutputChunk): SourceLines {
  if (map === null) return { sources: [], lines: [] };
  const sources = map.sources.map((source) => source ?? "");
  const origins = new SourceMap({ ...map, sources, file: "", sourceRoot: "", sourcesContent: [] });
  const numbers = new Map(sources.map((source, i) => [source, i + 1]));
  const lines = code.split("\n").flatMap((text, line) => {
    const origin = origins.findEntry(line, text.search(/\S|$/));
    const isKnown = "originalSource" in origin && origin.generatedLine === line;
    return isKnown ? [numbers.get(origin.originalSource) ?? 0, origin.originalLine + 1] : [0, 0];
  });
  return { sources, lines };
}

/** Includes the package manifests, which determine how imports resolve, and the versions of third-party modules. */
function recordOf(entry: OutputChunk): BundleRecord {
  const modules = [...chunksOf(entry)].flatMap((name) => chunks.get(name)?.moduleIds ?? []).filter(isAbsolute);
  const paths = new Set(modules.map((path) => relative(root, path)).filter((path) => !path.includes("node_modules/")));
  const manifests = new Set([...paths].map((path) => path.replace(/^((?:libs\/)?[^/]+\/[^/]+\/).*/, "$1package.json")));
  return {
    sources: [...paths, ...manifests, "package-lock.json"].map((path) => {
      const { mtimeMs, size } = statSync(join(root, path));
      // A file modified during the build may be bundled in either version, so it is recorded as stale.
      return [path, mtimeMs < began ? mtimeMs : 0, size];
    }),
  };
}

/** Switches to the new set atomically. */
function publish(): void {
  symlinkSync(basename(set), `${set}.link`);
  renameSync(`${set}.link`, bundles);
  const sets = globSync("programs-*", { cwd: home }).sort();
  // Another build may be removing the same sets.
  for (const name of sets.slice(0, -setsKept)) rmSync(join(home, name), { recursive: true, force: true });
}
