// Proves that imports between the API server's folders only point down, and that only its composition root knows all
// of its parts.
import { expect, test } from "vitest";
import { type FolderLayers, layerViolations } from "./folder-layers.ts";
import { isTest, readSources } from "./sources.ts";

const root = "services/apiserver/src/";

const layers: FolderLayers = [
  ["ids.ts", "limits.ts", "valid-config.ts", "outcome.ts", "tls-files.ts", "world.ts"],
  ["request", "encryption", "offline-world.ts", "live-token-keys.ts", "self-signed.ts", "tls.ts", "version.ts"],
  ["cache"],
  ["catalog", "storage"],
  ["allocation", "egress", "quota"],
  ["audit", "auth", "extensions"],
  ["admission", "aggregation", "bootstrap", "fairness", "past"],
  ["rest", "usage"],
  ["history", "logs", "metrics-api"],
  ["registry"],
  ["routes"],
  ["filters"],
  ["flags", "monitoring"],
  ["config.ts"],
  ["server.ts"],
  ["assemble.ts"],
  ["in-memory", "recorded", "service.ts"],
  ["on-node.ts"],
  ["main.ts", "mod.ts", "testing"],
];

test("imports between the API server's folders point down", () => {
  expect(layerViolations(root, layers)).toEqual([]);
});

test("the generic verbs, routes and filters name no kind", () => {
  const folders = ["rest", "routes", "filters", "request"].map((folder) => `${root}${folder}/`);
  const generic = readSources(root).filter(
    ({ path }) => folders.some((folder) => path.startsWith(folder)) && !isTest(path),
  );
  const comparison = /\.(kind [!=]== "[A-Z]|resource [!=]== "[a-z])/;
  expect(generic.filter(({ text }) => comparison.test(text)).map(({ path }) => path)).toEqual([]);
});
