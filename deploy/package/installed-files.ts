// What an installed copy consists of, for packages and images: the built JavaScript, the modules that it needs, and Node.
import { globSync, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Architecture, architectureHere } from "@keelson/images";
import { loadedByRequire, unbundled } from "@keelson/supervisor/packaging";
import { checkout, cpuOf, isFor, type LockedModule, lockedModules, sourceOf } from "./architectures.ts";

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
};

export type InstalledModule = Pick<Manifest, "name" | "version" | "license"> & { readonly folder: string };

export { checkout };

/** Where Node is in an installed copy. */
export const installedNode = "bin/node";
/** The module hooks that Node.js loads before a command, to find its bundle. */
export const installedHooks = "dist/libs/installer/supervisor/src/own-modules/main.js";

/** The workspace whose package.json lists the third-party packages that the programs use. */
const runtimeWorkspace = "deploy/package";

const licence = /(^|\/)(licen[cs]e|copying|copyright|notice)[^/]*$/i;
/** What a module needs to run: not its types, source maps or documentation. */
const code = /\.([cm]?js|json|node|proto)$/;
/** Excluded: builds for musl or for a specific Node.js ABI, and type-only packages. */
const foreign = /musl|\.abi\d+\.|^node_modules\/(@types|undici-types)\//;
/** Node.js has a place of its own. msgpackr would use its addon to decode, which neither we nor our use of lmdb make it do. */
const notShipped = /^(node-linux-.*|msgpackr-extract)$/;

/** Reads `dist/` as `npm pack` or deploy/package/main.ts built it. */
export function installedFiles(architecture: Architecture = architectureHere()): readonly InstalledFile[] {
  const own = globSync(["dist/**/*.{js,mjs,lines,json}", "dist/services/dashboard/public/*.{html,css,svg,txt}"], {
    cwd: checkout,
    exclude: ["dist/node_modules/**"],
  });
  // bcrypt has the addons of all platforms in one module.
  const otherPlatform = new RegExp(`/prebuilds/(?!linux-${cpuOf(architecture)}/)`);
  const modules = moduleFiles(architecture).filter(({ path }) => !otherPlatform.test(path));
  return [
    { path: installedNode, source: join(nodeFolder(architecture), "bin/node"), isProgram: true },
    ...[...["package.json", ...own].map((path) => ({ path, source: join(checkout, path) })), ...modules]
      .sort((a, b) => (a.path < b.path ? -1 : 1))
      .map(({ path, source }) => ({ path, source, isProgram: false }))
      .filter(({ source }) => statSync(source).isFile()),
  ];
}

/** A file of a third-party module. `folder` is the module's, as the lock file names it. */
export type ModuleFile = Pick<InstalledFile, "path" | "source"> & { readonly folder: string };

/** Returns the code of the modules that are outside the bundles, and the licences of all. */
export function moduleFiles(architecture: Architecture): readonly ModuleFile[] {
  const outside = moduleFolders(architecture, [...unbundled, ...loadedByRequire]);
  return [...moduleFolders(architecture)].flatMap((folder) => {
    const from = sourceOf(folder);
    return globSync("**/*", { cwd: from, exclude: (name) => name === "node_modules" })
      .filter((path) => licence.test(path) || (outside.has(folder) && code.test(path)))
      .map((path) => ({ path: join(folder, path), source: join(from, path), folder }))
      .filter(({ path, source }) => !foreign.test(path) && statSync(source).isFile());
  });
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

/** The modules that are shipped, within the bundles or beside them. */
export function installedModules(architecture: Architecture = architectureHere()): readonly InstalledModule[] {
  return [...moduleFolders(architecture)]
    .filter((folder) => !foreign.test(`${folder}/`))
    .sort()
    .map((folder) => ({ ...readManifest(sourceOf(folder)), folder }));
}

export function nodeFolder(architecture: Architecture = architectureHere()): string {
  return sourceOf(`node_modules/node-linux-${cpuOf(architecture)}`);
}

/**
 * Returns the directories of the runtime dependencies, or of those that `only` names, and of all that they need. They are
 * relative to the checkout, and resolved as Node.js does.
 */
function moduleFolders(architecture: Architecture, only?: readonly string[]): ReadonlySet<string> {
  const found = new Set<string>();
  const visit = (folder: string, names?: readonly string[]): void => {
    const {
      dependencies = {},
      optionalDependencies = {},
      peerDependencies = {},
      peerDependenciesMeta = {},
    } = lockedModules.get(folder) ?? {};
    const peers = Object.keys(peerDependencies).filter((name) => peerDependenciesMeta[name]?.optional !== true);
    for (const name of names ?? [...Object.keys({ ...dependencies, ...optionalDependencies }), ...peers]) {
      const [module, locked] = findModule(folder, name) ?? [];
      if (module === undefined && !Object.hasOwn(optionalDependencies, name))
        throw new Error(`${name} is not in package-lock.json: run npm install`);
      if (module === undefined || locked === undefined || !isFor(architecture, locked)) continue;
      if (found.has(module) || notShipped.test(name)) continue;
      found.add(module);
      visit(module);
    }
  };
  visit(runtimeWorkspace, only);
  return found;
}

function findModule(from: string, name: string): readonly [folder: string, module: LockedModule] | undefined {
  for (let folder = from; ; folder = dirname(folder)) {
    const candidate = join(folder === "." ? "" : folder, "node_modules", name);
    const locked = lockedModules.get(candidate);
    if (locked !== undefined) return [candidate, locked];
    if (folder === "" || folder === ".") return undefined;
  }
}

function readManifest(folder: string): Manifest {
  return JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as Manifest;
}
