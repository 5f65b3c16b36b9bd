// Proves that the manual explains every error code that the sources throw, and none that they do not.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { isTest, readSources, repository } from "./sources.ts";

const page = readFileSync(join(repository, "docs/reference/errors.md"), "utf8");
const product = readSources().filter(
  ({ path }) =>
    /^(libs|services|deploy)\//.test(path) &&
    !isTest(path) &&
    !/^libs\/platform\/sim\/|(?<!^libs)\/(testing|test|proof)\//.test(path),
);

/** Quoted words of the same form: files, names, and spans of traces and their attributes. */
const notCodes: ReadonlySet<string> = new Set([
  "cluster.json",
  "cluster.local",
  "cluster.log",
  "control.reset",
  "control.sock",
  "http.paths",
  "kubelet.config",
  "http.route",
  "proxy.kubeconfig",
  "raft.commit",
  "raft.index",
  "raft.leader",
  "raft.member",
  "raft.term",
  "store.delete",
  "store.put",
  "store.txn",
]);

test("docs/reference/errors.md has every error code, and only those", () => {
  // A code may be chosen before it is thrown, so all words of an area that something is thrown from count.
  const text = product.map((source) => source.text).join("\n");
  const areas = new Set([...text.matchAll(/\bAppError\(\s*"([a-z-]+)\.[a-z-]+"/g)].map(([, area]) => area));
  const words = [...text.matchAll(/"(([a-z-]+)\.[a-z][a-z-]+)"/g)].filter(([, , area]) => areas.has(area));
  const thrown = new Set(words.map(([, word = ""]) => word).filter((word) => !notCodes.has(word)));
  const explained = [...page.matchAll(/^\| (`[^|]+)\|/gm)].flatMap(([, cell = ""]) =>
    [...cell.matchAll(/`([^`]+)`/g)].map(([, code = ""]) => code),
  );
  expect(thrown.size).toBeGreaterThan(50);
  expect({ missing: [...thrown].filter((code) => !explained.includes(code)).sort() }).toEqual({ missing: [] });
  expect({ gone: explained.filter((code) => !thrown.has(code)).sort() }).toEqual({ gone: [] });
});
