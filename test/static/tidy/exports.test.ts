// A package exports a new function, class or constant only if another package uses it.
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { exportsOf } from "../../compat/exports.ts";
import { packageRoot } from "./layers.ts";
import { readSources, repository } from "./sources.ts";

type Entry = { readonly specifier: string; readonly file: string };

/** These are for programs outside the repository: `keelson/client`, `keelson/testing`, and the first release's names. */
const publicPackages = ["libs/store/client", "libs/testing/cluster", "libs/platform/runtime"];

const sources = readSources();
const read = (path: string): string => readFileSync(join(repository, path), "utf8");

/** Holds `SPECIFIER NAME` for each export of a release. */
const released = new Set(
  globSync("test/compat/{surface-*,release-*/surface}.txt", { cwd: repository }).flatMap((path) =>
    [...read(path).matchAll(/^export (\S+) \w+ (\w+)/gm)].map(([, specifier, name]) => `${specifier} ${name}`),
  ),
);

test("every export that no release had is used by another package", () => {
  const entries = packageEntries();
  expect(entries.length).toBeGreaterThan(50);
  expect(released.size).toBeGreaterThan(1_000);
  expect(entries.flatMap(unusedExports), "remove these from the entry file").toEqual([]);
});

function packageEntries(): readonly Entry[] {
  return globSync("{libs/*,services}/*/package.json", { cwd: repository })
    .filter((manifest) => !publicPackages.includes(dirname(manifest)))
    .flatMap((manifest) => {
      const { name, exports = {} } = JSON.parse(read(manifest)) as { name: string; exports?: Record<string, string> };
      return Object.entries(exports)
        .filter(([, file]) => /^\.\/src\/(?!main\.ts)/.test(file))
        .map(([subpath, file]) => ({ specifier: name + subpath.slice(1), file: join(dirname(manifest), file) }));
    });
}

function unusedExports({ specifier, file }: Entry): readonly string[] {
  const names = new Set(exportsOf(join(repository, file)).map((line) => line.split(/[ .]/)[1] ?? ""));
  const importers = sources.filter(
    ({ path, imports }) => imports.includes(specifier) && packageRoot(path) !== packageRoot(file),
  );
  return [...names]
    .filter((name) => !released.has(`${specifier} ${name}`))
    .filter((name) => !importers.some(({ text }) => new RegExp(`\\b${name}\\b`).test(text)))
    .map((name) => `${file}: ${name}`);
}
