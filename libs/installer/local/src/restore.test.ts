// Proves that a restore changes all members or none, and that what they held before is kept.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { parseStoreUp } from "./options.ts";
import { plannedIdentity, saveIdentity } from "./cluster-file.ts";
import { restoreCluster } from "./restore.ts";

let dataDir: string;

beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), "keelson-restore-"));
  const parsed = parseStoreUp(["--members=2"], {});
  if (!parsed.ok) throw new Error(parsed.problems.join());
  const file = join(dataDir, "cluster.json");
  saveIdentity(file, plannedIdentity(file, parsed.request));
  for (const name of ["store-1", "store-2"]) fill(join(dataDir, "data", name), "old");
});

afterEach(() => rmSync(dataDir, { recursive: true, force: true }));

test("every member begins with the backup, under a new token", async () => {
  const before = readFileSync(join(dataDir, "cluster.json"), "utf8");
  const old = await restoreCluster(dataDir, async ({ dataDir: made, initialCluster }) => {
    expect(initialCluster.map(({ name }) => name)).toEqual(["store-1", "store-2"]);
    fill(made, "new");
  });
  expect(["store-1", "store-2"].map((name) => stateIn(join(dataDir, "data", name)))).toEqual(["new", "new"]);
  expect(old.map(stateIn)).toEqual(["old", "old"]);
  expect(readFileSync(join(dataDir, "cluster.json"), "utf8")).not.toBe(before);
});

test("nothing changes when one member cannot be made", async () => {
  const failing = restoreCluster(dataDir, async ({ name, dataDir: made }) => {
    fill(made, "new");
    if (name === "store-2") throw new Error("the disk is full");
  });
  await expect(failing).rejects.toThrow("the disk is full");
  expect(readdirSync(join(dataDir, "data"))).toEqual(["store-1", "store-2"]);
  expect(stateIn(join(dataDir, "data/store-1"))).toBe("old");
});

function fill(directory: string, text: string): void {
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, "state"), text);
}

function stateIn(directory: string): string {
  return readFileSync(join(directory, "state"), "utf8");
}
