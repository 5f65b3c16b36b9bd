// Proves that dependencies are pinned exactly, that each is used and has its reason in a README where it is used, that
// exactly what shipped programs import is installed with them, and that the lock file names no registry host.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { fileOfEntry, packageRoot } from "./layers.ts";
import { readSources, repository, resolveRelative } from "./sources.ts";

type Manifest = Partial<
  Record<"dependencies" | "devDependencies" | "optionalDependencies" | "scripts", Record<string, string>>
>;

function readJson<Shape>(path: string): Shape {
  return JSON.parse(readFileSync(join(repository, path), "utf8")) as Shape;
}

/** npm reads this one when it installs the package. */
const manifest = readJson<Manifest>("package.json");
/** This one lists what the package holds. */
const runtime = readJson<Manifest>("deploy/package/package.json");
const all = { ...runtime.dependencies, ...runtime.optionalDependencies, ...manifest.devDependencies };

/** Programs and types, which nothing imports. */
const notImported = /^(@types\/|node-linux-|ox|typescript$)/;

test("every dependency is pinned to one version", () => {
  const loose = Object.entries(all).filter(([, version]) => !/^\d+\.\d+\.\d+$/.test(version));
  expect(loose).toEqual([]);
});

test("every dependency is used, and a README says what for", () => {
  const sources = readSources();
  const unexplained = Object.keys(all).filter((name) => {
    const users = sources
      .filter(({ imports }) => imports.some((from) => from === name || from.startsWith(`${name}/`)))
      .map(({ path }) => packageRoot(path));
    if (users.length === 0 && !notImported.test(name)) return true;
    const folders = new Set([...users, "test"]);
    return ![...folders].some((folder) => readmeOf(folder).includes(`\`${name}\``));
  });
  expect(unexplained).toEqual([]);
});

test("dependencies are the packages that shipped programs import; all others are dev dependencies", () => {
  expect(Object.keys(runtime.dependencies ?? {}).sort()).toEqual([...shippedPackages()].sort());
});

test("npm installs with the package only what differs by platform, at the version of the code that the package holds", () => {
  type Locked = Manifest & { readonly version: string; readonly hasInstallScript?: boolean };
  const { packages } = readJson<{ packages: Record<string, Locked> }>("package-lock.json");
  const wanted = Object.fromEntries(
    Object.keys(runtime.dependencies ?? {}).flatMap((name) => {
      const { version, optionalDependencies, hasInstallScript } = packages[`node_modules/${name}`] ?? {};
      if (optionalDependencies === undefined) return [];
      // A package with an install script would make npm warn, so only its binaries are named.
      return hasInstallScript === true ? Object.entries(optionalDependencies) : [[name, version]];
    }),
  ) as Record<string, string>;
  expect(wanted).toMatchObject({ ...manifest.dependencies, ...manifest.optionalDependencies });
  expect(Object.keys(manifest.scripts ?? {}).filter((name) => /^(prepare|(pre|post)?install)$/.test(name))).toEqual([]);
});

test("the lock file holds no download addresses", () => {
  expect(readFileSync(join(repository, "package-lock.json"), "utf8")).not.toMatch(/"resolved": "https?:/);
});

function readmeOf(folder: string): string {
  try {
    return readFileSync(join(repository, folder, "README.md"), "utf8");
  } catch {
    return "";
  }
}

/** What starts from an installed copy: the programs, and the client that the package exports. */
const entry = /^(services\/[^/]+\/src\/main|libs\/store\/client\/src\/mod)\.ts$/;

/** Third-party packages that the entries import, directly or through other modules of this repository. */
function shippedPackages(): ReadonlySet<string> {
  const sources = new Map(readSources().map((source) => [source.path, source]));
  const reached = new Set([...sources.keys()].filter((path) => entry.test(path)));
  const packages = new Set<string>();
  for (const path of reached) {
    for (const specifier of sources.get(path)?.imports ?? []) {
      if (specifier.startsWith(".")) reached.add(resolveRelative(path, specifier));
      else if (specifier.startsWith("@keelson/")) reached.add(fileOfEntry(specifier));
      else if (!specifier.startsWith("node:")) packages.add(/^(@[^/]+\/)?[^/]+/.exec(specifier)?.[0] ?? specifier);
    }
  }
  return packages;
}
