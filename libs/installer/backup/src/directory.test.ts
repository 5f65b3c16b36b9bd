// Proves, in a directory, which backup a restore picks, what retention removes, and that failures leave no file.
import { createHash } from "node:crypto";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { afterEach, beforeEach, expect, test } from "vitest";
import { directoryStorage } from "./directory-storage.ts";
import { fetchBackup, type FetchedBackup } from "./fetch-backup.ts";
import { type BackupName, formatName } from "./names.ts";
import { readPassphrase } from "./passphrase.ts";
import { applyRetention, type BackupOrigin, nextName, saveBackup } from "./save-backup.ts";
import type { BackupStorage } from "./storage.ts";

const flags = {
  "s3-endpoint": undefined,
  "s3-region": undefined,
  "s3-ca-file": undefined,
  "passphrase-file": undefined,
};
const archive = { passphrase: "pw", manifest: undefined, cost: 10 };
let root: string;
let scratch: string;
let storage: BackupStorage;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "keelson-backup-"));
  scratch = join(root, "scratch");
  mkdirSync(scratch);
  storage = directoryStorage(root);
});
afterEach(() => rmSync(root, { recursive: true }));

async function save(text: string, given: Partial<BackupOrigin> = {}): Promise<BackupName> {
  const origin = { clusterId: "one", generation: 0, machine: "cp1", kind: "scheduled", now: new Date(0) } as const;
  const name = await nextName(storage, { ...origin, ...given }, true);
  const snapshot = Readable.from([Buffer.from(text), createHash("sha256").update(text).digest()]);
  await saveBackup(storage, formatName(name), { snapshot, archive });
  return name;
}

const fetchWith = (passphrase: string | undefined): Promise<FetchedBackup> =>
  fetchBackup(root, flags, { KEELSON_BACKUP_PASSPHRASE: passphrase }, scratch);
const files = async (): Promise<string[]> => (await storage.list()).map(({ file }) => file).sort();

test("the backup written last is the newest, whatever the clocks said", async () => {
  await save("old", { now: new Date("2099-01-01") });
  const newest = await save("new", { now: new Date("2001-01-01") });
  const backup = await fetchWith("pw");
  expect(readFileSync(backup.snapshotFile).subarray(0, 3).toString()).toBe("new");
  expect(statSync(backup.snapshotFile).mode & 0o777).toBe(0o600);
  backup.dispose();
  expect(readdirSync(scratch)).toEqual([]);
  await applyRetention(storage, newest, { keep: 1, isPerMachine: true });
  expect(await files()).toEqual([formatName(newest)]);
});

test("retention spares manual backups, other clusters, other machines and other files", async () => {
  const spared = [
    await save("", { kind: "manual" }),
    await save("", { clusterId: "two" }),
    await save("", { machine: "cp2" }),
  ];
  writeFileSync(join(root, "notes.txt"), "");
  writeFileSync(join(root, `${formatName(await save("oldest"))}.0123abcd.part`), "");
  const [kept, newest] = [await save("kept"), await save("newest")];
  await applyRetention(storage, newest, { keep: 2, isPerMachine: true });
  expect(await files()).toEqual([...[...spared, kept, newest].map(formatName), "notes.txt"].sort());
  await expect(fetchWith("pw")).rejects.toMatchObject({ code: "backup.ambiguous" });
});

test("a cluster that was replaced by a restore cannot displace its successor's backups", async () => {
  const successor = formatName(await save("restored", { generation: 1 }));
  const retention = applyRetention(storage, await save("replaced"), { keep: 1, isPerMachine: false });
  await expect(retention).rejects.toMatchObject({ code: "backup.superseded" });
  const backup = await fetchWith("pw");
  backup.dispose();
  expect(backup.name).toBe(storage.locate(successor));
});

test("a fetch that fails leaves no file", async () => {
  await expect(fetchWith("pw")).rejects.toMatchObject({ code: "backup.not-found" });
  const file = formatName(await save("x".repeat(200_000)));
  await expect(fetchWith(undefined)).rejects.toMatchObject({ code: "backup.encrypted" });
  await expect(fetchWith("wp")).rejects.toMatchObject({ code: "backup.wrong-passphrase" });
  truncateSync(storage.locate(file), 150_000);
  await expect(fetchWith("pw")).rejects.toMatchObject({ code: "backup.damaged" });
  expect(readdirSync(scratch)).toEqual([]);
});

test("a backup that fails verification leaves the earlier file of that name", async () => {
  writeFileSync(join(root, "b"), "earlier");
  const saving = saveBackup(storage, "b", { snapshot: Readable.from([Buffer.alloc(100)]), archive });
  await expect(saving).rejects.toMatchObject({ code: "backup.damaged" });
  expect([await files(), readFileSync(join(root, "b"), "utf8")]).toEqual([["b"], "earlier"]);
});

test("a passphrase is the same in every encoding, and is never empty", () => {
  const read = (bytes: Buffer | string): string | undefined => {
    writeFileSync(join(root, "p"), bytes);
    return readPassphrase(join(root, "p"), {});
  };
  const utf16 = (): Buffer => Buffer.from("\uFEFFcaf\u00E9\r\n", "utf16le");
  for (const form of ["caf\u00E9", "cafe\u0301\n", "\uFEFFcaf\u00E9\r\n", utf16(), utf16().swap16()])
    expect(read(form)).toBe("caf\u00E9");
  expect(() => read("\uFEFF\r\n")).toThrow("is empty");
  expect(() => read(Buffer.from("caf\u00E9", "latin1"))).toThrow("save it as UTF-8");
  expect(() => readPassphrase(undefined, { KEELSON_BACKUP_PASSPHRASE: "" })).toThrow("is empty");
});
