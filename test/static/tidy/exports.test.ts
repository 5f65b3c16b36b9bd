// Proves that the product exports nothing that nobody imports, and keeps no names for old programs.
import { basename } from "node:path";
import { expect, test } from "vitest";
import { fileOfEntry } from "./layers.ts";
import { isGenerated, isTest, readSources, resolveRelative, type Source } from "./sources.ts";

/** Users' programs import these: `keelson/client`, `keelson/feed` and `keelson/testing`. */
const publicEntries = /^libs\/(store\/client|testing\/cluster)\/src\/mod\.ts$|\/change-feed\/src\/library\/mod\.ts$/;

const sources = readSources();
const product = sources.filter(
  ({ path }) => /^(libs|services)\/.*\/src\//.test(path) && !isTest(path) && !isGenerated(path),
);

test("somebody imports every export", () => {
  const imported = importedNames();
  const exported = product
    .filter(({ path }) => !publicEntries.test(path))
    .flatMap((source) => exportedNames(source).map((name) => `${source.path}: ${name}`));
  expect(exported.length).toBeGreaterThan(5_000);
  expect(exported.filter((name) => !imported.has(name))).toEqual([]);
});

test("nothing is deprecated, and no entry is internal", () => {
  const isDebt = ({ path, text }: Source): boolean =>
    ["deprecated.ts", "internal.ts"].includes(basename(path)) || text.includes("@deprecated");
  expect(product.filter(isDebt).map(({ path }) => path)).toEqual([]);
});

/** A type that is declared here is left out: it may only be there to name a part of an exported signature. */
function exportedNames({ text }: Source): readonly string[] {
  const declared = text.matchAll(/^export (?:async |abstract )?(?:function\*?|const|class) (\w+)/gm);
  const listed = [...text.matchAll(/^export (?:type )?\{([^}]*)\} from/gm)].flatMap(([, list = ""]) => namesIn(list));
  return [...[...declared].map(([, name = ""]) => name), ...listed.map((parts) => parts.at(-1) ?? "")];
}

/** `FILE: NAME` for each import. Of a module that is imported whole, every word of the importer counts. */
function importedNames(): ReadonlySet<string> {
  const imported = new Set<string>();
  const add = (importer: string, specifier: string, names: readonly string[]): void => {
    const file = fileOf(importer, specifier);
    for (const name of names) imported.add(`${file}: ${name}`);
  };
  for (const { path, text } of sources) {
    for (const [, list = "", from = ""] of text.matchAll(/^(?:import|export) (?:type )?\{([^}]*)\} from "([^"]+)"/gm))
      add(
        path,
        from,
        namesIn(list).map(([name = ""]) => name),
      );
    for (const [, from = ""] of text.matchAll(/(?:import\(\s*|^import (?:type )?\* as \w+ from )"([^"]+)"/gm))
      add(path, from, text.match(/\w+/g) ?? []);
    for (const [, from = ""] of text.matchAll(/^export (?:type )?\*(?: as \w+)? from "([^"]+)"/gm))
      add(path, from, sources.filter((source) => source.path === fileOf(path, from)).flatMap(exportedNames));
  }
  return imported;
}

/** Each item as its name, followed by its new name if it has one. */
function namesIn(list: string): readonly (readonly string[])[] {
  return list
    .split(",")
    .map((item) => item.trim().replace(/^type /, ""))
    .filter((item) => item !== "")
    .map((item) => item.split(" as "));
}

function fileOf(importer: string, specifier: string): string {
  return specifier.startsWith(".") ? resolveRelative(importer, specifier) : fileOfEntry(specifier);
}
