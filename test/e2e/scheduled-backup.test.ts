// Proves on a machine that an encrypted backup carries the cluster's keys, and that the agent follows a schedule and reports
// its failure.
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fetchBackup } from "@keelson/backup";
import { afterAll, beforeAll, expect, test } from "vitest";
import { MachineLab } from "../fixtures/machines/machine-lab.ts";
import { keelson, type Ran, temporaryDirectory } from "./local-cluster.ts";

const lab = new MachineLab("127.9.41");
const cp1 = lab.machine("cp1");
const directory = temporaryDirectory("backup");
const at = (name: string): string => join(directory, name);
const withPassphrase = ["--passphrase-file", at("passphrase")];
const onMachine = (...words: string[]): Promise<Ran> => keelson(...words, "--data-dir", cp1.dataDir);
const patience = { timeout: 90_000, interval: 2_000 };

beforeAll(async () => {
  writeFileSync(at("passphrase"), "correct horse\r\n");
  await lab.init(cp1);
}, 240_000);

afterAll(async () => {
  await lab.close([cp1]);
  rmSync(directory, { recursive: true, force: true });
});

test("a backup is a snapshot without a passphrase, and carries the keys with one", async () => {
  const plain = await onMachine("backup", at("plain.db"));
  expect(plain.out).toMatch(/^saved .*plain\.db: revision \d+/);
  expect(plain.err).toContain("does not carry the cluster's keys");

  expect(await onMachine("backup", at("keys.enc"), ...withPassphrase)).toMatchObject({ code: 0, err: "" });
  const flags = { "s3-endpoint": undefined, "s3-region": undefined, "s3-ca-file": undefined };
  const backup = await fetchBackup(at("keys.enc"), { ...flags, "passphrase-file": at("passphrase") }, {}, directory);
  backup.dispose();
  expect(backup.manifest?.controlPlanes).toEqual([cp1.address]);
  expect(backup.manifest?.pki["etcd/ca.key"]).toBe(
    readFileSync(join(cp1.root, "etc/kubernetes/pki/etcd/ca.key"), "utf8"),
  );

  expect((await keelson("store", "snapshot", "status", at("keys.enc"))).err).toContain("keelson backup extract");
  const extracted = await keelson("backup", "extract", at("keys.enc"), at("out.db"), ...withPassphrase);
  expect(extracted.out).toMatch(/out\.db: revision \d+/);
}, 120_000);

test("the agent follows the schedule, and status shows a failure", async () => {
  const refused = await onMachine("backup", "schedule", "--to", at("passphrase/below"));
  expect(refused).toMatchObject({ code: 1, err: expect.stringContaining("not a directory") as string });
  const set = await onMachine("backup", "schedule", "--to", at("good"), "--keep", "1", ...withPassphrase);
  expect(set).toMatchObject({ code: 0, err: "" });
  await expect.poll(async () => (await onMachine("backup", "schedule")).out, patience).toContain("on cp1: saved");
  expect((await onMachine("backup", "schedule", "--run-now")).code).toBe(0);
  expect(readdirSync(at("good"))).toEqual([expect.stringMatching(/-g0-000002-.*-cp1-scheduled\.enc$/)]);
  expect((await keelson("backup", "list", at("good"))).out).toContain("-000002-");

  await onMachine("backup", "schedule", "--to", at("bad"), "--every", "1m");
  rmSync(at("bad"), { recursive: true });
  writeFileSync(at("bad"), "");
  const status = async (): Promise<string> => (await onMachine("status", "--json")).out;
  await expect.poll(status, { ...patience, timeout: 150_000 }).toContain("the scheduled backup on cp1 failed");
  expect((await onMachine("backup", "schedule", "--off")).out).toContain("no backups are scheduled");
}, 300_000);
