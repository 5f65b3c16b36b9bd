// What an installed copy consists of, for packages and images: the built JavaScript, the modules that it needs, and Node.
import { existsSync, globSync, readFileSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";

export type InstalledFile = {
  /** Relative to the installation directory. */
  readonly path: string;
  /** The path of the source file. */
  readonly source: string;
  readonly isProgram: boolean;
};

type Manifest = {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
  readonly bin?: Readonly<Record<string, string>>;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
};

export type InstalledModule = Pick<Manifest, "name" | "version" | "license">;

export const checkout = resolve(import.meta.dirname, "../..");

/** Where Node is in an installed copy. */
export const installedNode = "bin/node";
/** The module hooks that Node.js loads before a command, to find its bundle. */
export const installedHooks = "dist/libs/supervisor/src/own-modules/main.js";

/** The files of dependencies that are shipped: code and licences, but not types, source maps or documentation. */
const needed = /\.([cm]?js|json|node|proto)$|(^|\/)(licen[cs]e|copying|copyright|notice)[^/]*$/i;
/** Excluded: builds for musl or for a specific Node.js ABI, and type-only packages. */
const foreign = /musl|\.abi\d+\.|^node_modules\/(@types|undici-types)\//;

/** Reads `dist/` as `npm pack` or deploy/package/main.ts built it. */
export function installedFiles(): readonly InstalledFile[] {
  const own = globSync(["dist/**/*.{js,mjs,lines,json}", "dist/libs/dashboard/public/*.{html,css,svg,txt}"], {
    cwd: checkout,
  });
  const modules = [...moduleFolders()].flatMap((folder) =>
    globSync("**/*", { cwd: join(checkout, folder), exclude: (name) => name === "node_modules" }).map((path) =>
      join(folder, path),
    ),
  );
  return [
    { path: installedNode, source: join(nodeFolder(), "bin/node"), isProgram: true },
    ...["package.json", ...own, ...modules.filter((path) => needed.test(path) && !foreign.test(path))]
      .sort()
      .map((path) => ({ path, source: join(checkout, path), isProgram: false }))
      .filter(({ source }) => statSync(source).isFile()),
  ];
}

/** By name of the command: the file that Node starts, in an installed copy. */
export function installedCommands(): Readonly<Record<string, string>> {
  const services: Readonly<Record<string, string>> = {
    keelson: "cli",
    "kubectl-keelson": "cli",
    "keelson-proxy": "kube-proxy",
  };
  return Object.fromEntries(
    Object.keys(readManifest(checkout).bin ?? {}).map((name) => {
      const service = services[name] ?? name.replace(/^keelson-/, "");
      return [name, `dist/services/${service}/src/main.js`];
    }),
  );
}

export function installedModules(): readonly InstalledModule[] {
  return [...moduleFolders()].sort().map((folder) => readManifest(join(checkout, folder)));
}

/** The Node.js that npm installed for this machine's architecture. */
export function nodeFolder(): string {
  const folder = join(checkout, "node_modules", `node-linux-${process.arch}`);
  if (existsSync(folder)) return folder;
  throw new Error(`${folder} is missing: run npm install, on Linux on x64 or arm64`);
}

/** The directories of all transitive runtime dependencies, relative to the checkout and resolved as Node.js does. */
function moduleFolders(): ReadonlySet<string> {
  const found = new Set<string>();
  const visit = (folder: string): void => {
    const { dependencies = {}, optionalDependencies = {} } = readManifest(join(checkout, folder));
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies })) {
      const module = findModule(folder, name);
      // Optional dependencies for other platforms are not installed.
      if (module === undefined && !Object.hasOwn(optionalDependencies, name))
        throw new Error(`${name} is missing: run npm install`);
      if (module === undefined || found.has(module) || name.startsWith("node-linux-")) continue;
      found.add(module);
      visit(module);
    }
  };
  visit("");
  return found;
}

function findModule(from: string, name: string): string | undefined {
  for (let folder = from; ; folder = dirname(folder)) {
    const candidate = join(folder === "." ? "" : folder, "node_modules", name);
    if (existsSync(join(checkout, candidate, "package.json"))) return candidate;
    if (folder === "" || folder === ".") return undefined;
  }
}

function readManifest(folder: string): Manifest {
  return JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as Manifest;
}
