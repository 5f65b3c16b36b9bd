// Proves backups to and from a real S3 service: multipart uploads, retention, and that failures leave nothing behind.
import { createHash, randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import {
  applyRetention,
  type BackupStorage,
  bucketWarnings,
  fetchBackup,
  formatName,
  listBackups,
  nextName,
  openStorage,
  parseLocation,
  probeStorage,
  saveBackup,
} from "@keelson/backup";
import { AwsClient } from "aws4fetch";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { hasSeaweedFs, noSeaweedFs, type SeaweedFs, startSeaweedFs } from "./seaweedfs.ts";

const directory = mkdtempSync(join(tmpdir(), "keelson-s3-"));
const archive = { passphrase: "correct horse", manifest: undefined, cost: 10 };
const origin = { clusterId: "one", generation: 0, machine: "cp1", kind: "scheduled", now: new Date(0) } as const;
let s3: SeaweedFs;

beforeAll(async () => {
  if (hasSeaweedFs()) s3 = await startSeaweedFs({ host: "127.0.0.1", directory: join(directory, "weed") });
}, 150_000);
beforeEach(({ skip }) => skip(!hasSeaweedFs(), noSeaweedFs));
afterAll(async () => {
  if (hasSeaweedFs()) await s3.stop();
  rmSync(directory, { recursive: true, force: true });
});

function flags(): Parameters<typeof fetchBackup>[1] {
  return { "s3-endpoint": s3.endpoint, "s3-region": undefined, "s3-ca-file": undefined, "passphrase-file": undefined };
}

function storageAt(path: string, env = s3.env): BackupStorage {
  return openStorage(parseLocation(`s3://${path}`, flags(), env));
}

function snapshotOf(length: number): Buffer {
  const body = randomBytes(length);
  return Buffer.concat([body, createHash("sha256").update(body).digest()]);
}

async function fetched(location: string): Promise<Buffer> {
  const env = { ...s3.env, KEELSON_BACKUP_PASSPHRASE: archive.passphrase };
  const backup = await fetchBackup(location, flags(), env, directory);
  const bytes = readFileSync(backup.snapshotFile);
  backup.dispose();
  return bytes;
}

test("a backup of several parts comes back by its prefix and by its name", async () => {
  const storage = storageAt("backups/a b+c/é&d");
  await probeStorage(storage);
  const snapshot = snapshotOf(17 * 1024 * 1024);
  const file = formatName(await nextName(storage, origin, true));
  await saveBackup(storage, file, { snapshot: Readable.from([snapshot]), archive });
  expect((await storage.list()).map((stored) => stored.file)).toEqual([file]);
  expect((await fetched("s3://backups/a b+c/é&d/")).equals(snapshot)).toBe(true);
  expect((await fetched(storage.locate(file))).equals(snapshot)).toBe(true);
}, 120_000);

test("an object of any name can be fetched", async () => {
  const snapshot = snapshotOf(512);
  await saveBackup(storageAt("backups"), "etcd.db", { snapshot: Readable.from([snapshot]), archive: undefined });
  expect(await fetched("s3://backups/etcd.db")).toEqual(snapshot);
  await expect(fetched("s3://backups/etcd.bd")).rejects.toMatchObject({ code: "backup.not-found" });
});

test("a failed upload and a backup that fails verification leave nothing", async () => {
  const storage = storageAt("backups/failed");
  async function* breaking(): AsyncGenerator<Uint8Array> {
    yield* Readable.from([Buffer.alloc(9 * 1024 * 1024)]);
    throw new Error("the store went away");
  }
  await expect(saveBackup(storage, "a", { snapshot: breaking(), archive: undefined })).rejects.toThrow("went away");
  const cut = Readable.from([snapshotOf(512).subarray(0, 500)]);
  await expect(saveBackup(storage, "b", { snapshot: cut, archive })).rejects.toMatchObject({ code: "backup.damaged" });
  expect([await storage.list(), await storage.listUnfinished()]).toEqual([[], []]);
}, 120_000);

test("retention removes old backups and the upload of a killed writer", async () => {
  const storage = storageAt("backups/kept");
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = s3.env;
  const killed = formatName({ ...(await nextName(storage, origin, true)), machine: "cp2" });
  const client = new AwsClient({ accessKeyId, secretAccessKey, service: "s3", retries: 0 });
  await client.fetch(`${s3.endpoint}/backups/kept/${killed}?uploads`, { method: "POST" });
  expect(await storage.listUnfinished()).toHaveLength(1);
  for (let i = 0; i < 4; i++) {
    const name = await nextName(storage, origin, true);
    await saveBackup(storage, formatName(name), { snapshot: Readable.from([snapshotOf(512)]), archive });
    await applyRetention(storage, name, { keep: 2, isPerMachine: false });
  }
  expect((await listBackups(storage)).map(({ sequence }) => sequence)).toEqual([3, 4]);
  expect(await storage.listUnfinished()).toEqual([]);
});

test("wrong credentials and a missing bucket are named", async () => {
  const wrong = storageAt("backups/x", { ...s3.env, AWS_SECRET_ACCESS_KEY: "wrong" });
  await expect(probeStorage(wrong)).rejects.toMatchObject({ code: "backup.bucket-denied" });
  await expect(probeStorage(storageAt("bakcups/x"))).rejects.toThrow("has no bucket bakcups");
});

test("a listing can be limited to the names with a prefix that follow a given one", async () => {
  const storage = storageAt("backups/ranges");
  for (const file of ["a-1", "b-1", "b-2-x", "b-3", "c-1"]) await storage.put(file, Buffer.from(file));
  const listed = await storage.list({ prefix: "b-", after: "b-2" });
  expect(listed.map(({ file }) => file)).toEqual(["b-2-x", "b-3"]);
});

test.each([
  ["versioned", "has versioning"],
  ["locked", "has Object Lock"],
])("a %s bucket is told from a plain one, and gets a warning until it has the lifecycle rule", async (bucket, text) => {
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = s3.env;
  const client = new AwsClient({ accessKeyId, secretAccessKey, service: "s3", retries: 0 });
  const put = async (query: string, request: RequestInit): Promise<void> => {
    const response = await client.fetch(`${s3.endpoint}/${bucket}${query}`, { method: "PUT", ...request });
    expect(response.ok, await response.text()).toBe(true);
  };
  const warningsOf = (name: string): Promise<readonly string[]> =>
    bucketWarnings(parseLocation(`s3://${name}/prod`, flags(), s3.env), 3_600_000);
  await put("", bucket === "locked" ? { headers: { "x-amz-bucket-object-lock-enabled": "true" } } : {});
  if (bucket === "versioned")
    await put("?versioning", { body: "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>" });
  expect(await warningsOf(s3.bucket)).toEqual([]);
  const [warning = ""] = await warningsOf(bucket);
  expect(warning).toContain(text);

  const { Rules } = JSON.parse(warning.slice(warning.indexOf("\n"))) as { Rules: [object] };
  const asXml = (value: unknown): string =>
    typeof value === "object" && value !== null
      ? Object.entries(value)
          .map(([name, field]) => `<${name}>${asXml(field)}</${name}>`)
          .join("")
      : String(value);
  await put("?lifecycle", { body: asXml({ LifecycleConfiguration: { Rule: Rules[0] } }) });
  expect(await warningsOf(bucket)).toEqual([]);
});
