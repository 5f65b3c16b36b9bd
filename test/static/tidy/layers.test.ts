// Proves that imports only go down the layers, that packages are imported only through their entry points, and that
// each package uses only its allowed libraries.
import { expect, test } from "vitest";
import { fileOfEntry, folderOfPackage, packageOf, packageRoot } from "./layers.ts";
import { isGenerated, isTest, readSources, resolveRelative, type Source } from "./sources.ts";

const sources = readSources();

test("every file belongs to a package in the table", () => {
  const lost = sources.filter(({ path }) => packageOf(path) === undefined && !path.endsWith(".config.ts"));
  expect(lost.map(({ path }) => path)).toEqual([]);
});

test("imports run down the layers, or sideways where the table says so", () => {
  expect(sources.filter(isProduct).flatMap(wrongImports)).toEqual([]);
});

test("relative imports stay inside their package", () => {
  const escapes = sources.flatMap(({ path, imports }) =>
    imports
      .filter((specifier) => specifier.startsWith("."))
      .filter((specifier) => packageRoot(resolveRelative(path, specifier)) !== packageRoot(path))
      .filter(() => !isTest(path))
      .map((specifier) => `${path} imports ${specifier}`),
  );
  expect(escapes).toEqual([]);
});

test("only main.ts and on-node.ts see the adapters, and services never import services", () => {
  const wrong = sources
    .filter(
      ({ path }) =>
        path.startsWith("services/") && !/^services\/(cli|dashboard|[^/]+\/test)\//.test(path) && !isTest(path),
    )
    .flatMap(({ path, imports }) =>
      imports
        .filter(
          (specifier) =>
            specifier.startsWith("@keelson/service-") ||
            (isAdapters(specifier) && !buildsNodeWorld(path)) ||
            specifier === "@keelson/sim",
        )
        .map((specifier) => `${path} imports ${specifier}`),
    );
  expect(wrong).toEqual([]);
});

function isProduct(source: Source): boolean {
  return !isTest(source.path) && !source.path.endsWith(".config.ts");
}

function wrongImports({ path, imports }: Source): string[] {
  const here = packageOf(path);
  if (here === undefined) return [];
  return imports
    .filter((specifier) => !specifier.startsWith("."))
    .filter((specifier) => !allowed(path, here.folder, specifier))
    .map((specifier) => `${path} imports ${specifier}`);
}

function allowed(path: string, folder: string, specifier: string): boolean {
  const { rule } = packageOf(path) as {
    rule: { layer: number; sameLayer?: readonly string[]; libraries?: readonly (string | RegExp)[] };
  };
  if (specifier.startsWith("@keelson/")) {
    const target = packageOf(fileOfEntry(specifier));
    if (target === undefined) return false;
    if (isAdapters(specifier) && buildsNodeWorld(path)) return true;
    if (target.rule.layer < rule.layer && !isAdapters(specifier)) return true;
    if (rule.layer === 6) return true;
    return rule.sameLayer?.includes(specifier) === true || folderOfPackage(specifier) === folder;
  }
  if (specifier.startsWith("node:") && /^services\/[a-z-]+\/src\/main\.ts$/.test(path)) return true;
  return (
    rule.libraries?.some((library) =>
      typeof library === "string" ? library === specifier : library.test(specifier),
    ) === true
  );
}

/** A service that other programs hold in their own process does so in on-node.ts. */
function buildsNodeWorld(path: string): boolean {
  return path.endsWith("/main.ts") || path.endsWith("/on-node.ts");
}

/** Whole, or one of its entries. */
function isAdapters(specifier: string): boolean {
  return /^@keelson\/adapters(\/|$)/.test(specifier);
}

test("generated files say so", () => {
  for (const { path, text } of sources.filter((source) => isGenerated(source.path))) {
    expect(text.startsWith("// Generated"), path).toBe(true);
  }
});
