// Proves that imports between the API server's folders only point down, and that only its composition root knows all
// of its parts.
import { expect, test } from "vitest";
import { isTest, readSources, resolveRelative } from "./sources.ts";

const root = "services/apiserver/src/";

/** From the bottom. A folder or top-level file may import only from earlier rows. */
const layers: readonly (readonly string[])[] = [
  ["ids.ts", "limits.ts", "outcome.ts", "tls-files.ts", "world.ts"],
  ["request", "encryption", "live-token-keys.ts", "self-signed.ts", "tls.ts", "version.ts"],
  ["cache"],
  ["catalog", "storage"],
  ["allocation", "egress", "quota"],
  ["audit", "auth", "extensions"],
  ["admission", "aggregation", "bootstrap", "fairness"],
  ["rest", "usage"],
  ["history", "logs", "metrics-api"],
  ["registry"],
  ["routes"],
  ["filters"],
  ["monitoring"],
  ["config.ts"],
  ["server.ts"],
  ["assemble.ts"],
  ["recorded", "service.ts"],
  ["main.ts", "mod.ts", "testing"],
];

const sources = readSources().filter(({ path }) => path.startsWith(root) && !isTest(path));

function unitOf(path: string): string {
  return path.slice(root.length).split("/")[0] ?? "";
}

function layerOf(path: string): number {
  return layers.findIndex((layer) => layer.includes(unitOf(path)));
}

test("every folder of the API server has a layer", () => {
  expect(sources.map(({ path }) => path).filter((path) => layerOf(path) < 0)).toEqual([]);
});

test("imports between the API server's folders point down", () => {
  const wrong = sources.flatMap(({ path, imports }) =>
    imports
      .filter((specifier) => specifier.startsWith("."))
      .map((specifier) => resolveRelative(path, specifier))
      .filter((target) => unitOf(target) !== unitOf(path) && layerOf(target) >= layerOf(path))
      .map((target) => `${path} imports ${target}`),
  );
  expect(wrong).toEqual([]);
});

test("the generic verbs, routes and filters name no kind", () => {
  const generic = sources.filter(({ path }) => ["rest", "routes", "filters", "request"].includes(unitOf(path)));
  const comparison = /\.(kind [!=]== "[A-Z]|resource [!=]== "[a-z])/;
  expect(generic.filter(({ text }) => comparison.test(text)).map(({ path }) => path)).toEqual([]);
});
