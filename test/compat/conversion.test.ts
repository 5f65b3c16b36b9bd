// Proves that the conversion of each recorded member of an old data format ends with the recorded contents, wherever it is
// killed, that it changes nothing without room, and that the stored flags which chose a format are dropped.
import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { openLmdbStorage } from "@keelson/adapters";
import { emptyBytes } from "@keelson/base";
import { openStoreState, storedFormat } from "@keelson/etcd";
import { loadSettings } from "@keelson/machine";
import type { OrderedStorage } from "@keelson/ports";
import { openState } from "@keelson/service-store";
import { expect, onTestFinished, test } from "vitest";
import { loadIdentity } from "../../libs/installer/local/src/cluster-file.ts";
import { changed, memberMeaning } from "./meaning.ts";
import { linesOf } from "./records.ts";

const mebibyte = 2 ** 20;

/** Returns the member's directory. */
function unpack(record: string, archive = "store.tar.gz"): string {
  const directory = mkdtempSync(join(tmpdir(), "keelson-conversion-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  execFileSync("tar", ["-xzf", join(import.meta.dirname, record, archive), "-C", directory]);
  return join(directory, "m1");
}

/** Opens a copy of the member, as its next start would. */
async function expectRecorded(member: string, record: string): Promise<void> {
  const now = await memberMeaning(member);
  // The lines after the member's are of the record's other files.
  expect(changed(linesOf(join(import.meta.dirname, record, "meaning.txt")).slice(0, now.length), now)).toEqual([]);
  expect(now.length).toBeGreaterThan(50);
}

function rowsOf(storage: OrderedStorage): unknown {
  const names = ["current", "values", "events", "meta"].flatMap((name) => [`a.${name}`, `b.${name}`]);
  return ["root", ...names].map((name) => [...storage.table(name).range(emptyBytes, undefined)]);
}

test.each([
  { record: "format-1", format: 1, rows: 12 },
  { record: "format-2", format: 2, rows: 1 },
  { record: "format-3", format: 3, rows: 1 },
  { record: "format-3-interrupted", format: 3, rows: 12 },
])(
  "a conversion of $record that is killed at any step ends well",
  { timeout: 120_000 },
  async ({ record, format, rows }) => {
    const member = unpack(record);
    const storage = openLmdbStorage({ directory: join(member, "data") });
    onTestFinished(() => storage.close());
    const formats: number[] = [];
    for (const _ of openStoreState({ storage, stepSize: { rows, bytes: mebibyte } })) {
      formats.push(storedFormat(storage));
      // A kill in the last commit leaves its files beside the tables of the commit before.
      const torn = `${member}-torn`;
      if (formats.at(-1) !== format) cpSync(member, torn, { recursive: true });
      await storage.flush();
      await expectRecorded(member, record);
      if (formats.at(-1) === format) continue;
      cpSync(join(member, "data/log"), join(torn, "data/log"), { recursive: true });
      await expectRecorded(torn, record);
    }
    expect(formats.length).toBeGreaterThan(5);
    expect(formats).toEqual([...formats.slice(1).fill(format), 4]);
  },
);

test("without room, a conversion says how much it needs and changes nothing; with that room it succeeds", async () => {
  const member = unpack("format-3-interrupted");
  const open = (freeBytes: number) =>
    openLmdbStorage({ directory: join(member, "data"), freeDiskBytes: () => freeBytes });
  const full = open(20 * mebibyte);
  const before = rowsOf(full);
  await expect(openState({ storage: full })).rejects.toThrow(/format 3 to 4 needs 65 MiB .*, and 20 MiB are free/);
  expect([rowsOf(full), full.files.list()]).toEqual([before, []]);
  await full.close();

  const roomy = open(65 * mebibyte);
  await openState({ storage: roomy });
  expect(storedFormat(roomy)).toBe(4);
  await roomy.close();
  await expectRecorded(member, "format-3-interrupted");
});

test("a conversion during which the disk fills up removes its copy", async () => {
  const member = unpack("format-3");
  const storage = openLmdbStorage({ directory: join(member, "data") });
  onTestFinished(() => storage.close());
  const before = rowsOf(storage);
  const hasCopy = (): boolean => JSON.stringify(rowsOf(storage)) !== JSON.stringify(before);
  Object.defineProperty(storage.files, "roomBytes", { get: () => (hasCopy() ? 30 : 100) * mebibyte });
  await expect(openState({ storage, stepSize: { rows: 1, bytes: mebibyte } })).rejects.toThrow(
    "keeps format 3: free more than 65 MiB",
  );
  expect([rowsOf(storage), storage.files.list()]).toEqual([before, []]);
});

test("stored settings lose the flags that chose a format, and keep the others", () => {
  const root = dirname(unpack("format-3-72ed7fc0", "control-plane.tar.gz"));
  const { cluster } = loadSettings(join(root, "etc/keelson/machine.json"));
  expect(cluster.extraArgs).toEqual({ store: { "snapshot-count": "20000" } });
  const extraArgs = { store: { "data-format": "4" }, apiserver: { "history-index-bytes": "1" } };
  writeFileSync(join(root, "cluster.json"), JSON.stringify({ options: { extraArgs } }));
  expect(loadIdentity(join(root, "cluster.json")).options.extraArgs).toEqual({ apiserver: extraArgs.apiserver });
});
