// Proves that sources and documents use the standard terms of Kubernetes and etcd where the project once had its own.
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { repository } from "./sources.ts";

/** Only words that have no ordinary use here. */
const retired: readonly (readonly [word: RegExp, standard: string])[] = [
  [/\banew\b/i, "again"],
  [/\bheirs?\b|[a-z]Heir/, "next CA"],
  [/\bvouch/i, "sign, verify"],
  [/\bcondemn/i, "evict, reject"],
  [/\bhomeless/i, "unscheduled"],
  [/\btrials?\b/i, "test context"],
  [/\bby chance\b/i, "randomly"],
  [/\bthe engine\b/i, "V8"],
  [/\bcontrol groups?\b/i, "cgroup"],
  [/\bclass of service\b/i, "QoS class"],
  [/\brotted\b/i, "corrupt"],
  [/(?<!Math\.|-)\bfloors?\b/i, "layer"],
  [/\b(pageOf|definePage)\b/, "strategyOf, defineStrategy"],
  [/\bVault\b/, "Transformer"],
  [/\bPromisedPlaces\b/, "Nominator"],
  [/\bPodReach\b/, "Prober"],
  [/\bLookout\b/, "PeerDiscovery"],
  [/\bShelf\b/, "SortedStore"],
  [/\bErrand\b/, "forwarded query"],
  [/\bDecisionRoom\b/, "ScratchBuffers"],
];

/** This list, aliases for programs written against earlier releases, and stored names. */
const exempt =
  /^test\/static\/tidy\/vocabulary\.test\.ts$|\/deprecated\.ts$|^libs\/installer\/machine\/src\/api\/next-ca(\.test)?\.ts$/;

test("no retired word is in a source or a document", () => {
  const words = ["ls-files", "--cached", "--others", "--exclude-standard", "*.ts", "*.tsx", "*.cjs", "*.md", "*.proto"];
  const paths = execFileSync("git", words, { cwd: repository, encoding: "utf8" })
    .split("\n")
    .filter((path) => path !== "" && !exempt.test(path) && existsSync(join(repository, path)));
  const found = paths.flatMap((path) => {
    const text = readFileSync(join(repository, path), "utf8");
    return retired.flatMap(
      ([word, standard]) => word.exec(text)?.map((used) => `${path}: "${used}": say ${standard}`)[0] ?? [],
    );
  });
  expect(paths.length).toBeGreaterThan(2_000);
  expect(found).toEqual([]);
});
