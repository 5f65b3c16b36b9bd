// Proves that the data of every earlier format are read as what they were written as, and that one changed byte is noticed.
import { execFileSync } from "node:child_process";
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { productVersion } from "@keelson/base";
import { expect, test } from "vitest";
import { changed, meaningOf, memberMeaning } from "./meaning.ts";
import { linesOf } from "./records.ts";

const keptOf = (record: string): readonly string[] => linesOf(join(import.meta.dirname, record, "meaning.txt"));

test("every version since 0.2.0 has a record", () => {
  const changelog = readFileSync(join(import.meta.dirname, "../../CHANGELOG.md"), "utf8");
  const listed = [...changelog.matchAll(/^## (\d+\.\d+\.\d+)/gm)].map(([, version]) => version);
  const files = ["meaning.txt", "local-cluster.tar.gz", "control-plane.tar.gz"];
  const unrecorded = [...new Set([productVersion, ...listed])]
    .filter((version) => version !== "0.1.0") // its record is that of format 2
    .filter((version) => !files.every((file) => existsSync(join(import.meta.dirname, `release-${version}`, file))));
  expect(unrecorded, "record it with: npm run compat -- --record .").toEqual([]);
});

// `npm run compat`, which CI runs, also decodes the releases' data.
test.each(globSync("format-*", { cwd: import.meta.dirname }).sort())("%s means what it meant", async (format) => {
  const now = await meaningOf(join(import.meta.dirname, format));
  expect(now.length).toBeGreaterThan(50);
  expect(changed(keptOf(format), now)).toEqual([]);
});

test("one byte that is another one is noticed, what is new is not", async () => {
  const directory = mkdtempSync(join(tmpdir(), "keelson-byte-"));
  try {
    execFileSync("tar", ["-xzf", join(import.meta.dirname, "format-1/store.tar.gz"), "-C", directory]);
    const path = join(directory, "m1/wal/0000000000000001.wal");
    const log = readFileSync(path);
    const at = log.indexOf("last 3");
    log[at] = 76;
    writeFileSync(path, log);
    expect(changed(keptOf("format-1"), await memberMeaning(join(directory, "m1")))).not.toEqual([]);
  } finally {
    rmSync(directory, { recursive: true });
  }
  const then = ['member {"id":"1","urls":["a"]}', "head _ 5"];
  expect(changed(then, ['member {"id":"1","urls":["a"],"zone":"b"}', "head _ 5", "more"])).toEqual([]);
  expect(changed(then, ['member {"id":"1","urls":["a","b"]}', "head _ 6"])).toEqual(then);
});
