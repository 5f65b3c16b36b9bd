// Proves on a machine that the cluster backs itself up, that backups are encrypted and carry its keys, that the agent follows
// a schedule and reports its failure, and that no command destroys a last copy unasked.
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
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

test("the cluster backs itself up, and says that those backups share its disks", async () => {
  await expect
    .poll(async () => (await onMachine("backup", "schedule")).out, patience)
    .toMatch(/^the default schedule: every 12h[^]*on cp1: saved/);
  expect((await onMachine("backup", "verify", join(cp1.dataDir, "backups"))).out).toContain("its keys decrypt");
  expect((await keelson("backup", "verify", join(cp1.dataDir, "backups"))).err).toContain("pki/backup-passphrase");
  await expect.poll(async () => (await onMachine("status")).out, patience).toContain("on the cluster's own disks");
}, 240_000);

test("a backup replaces only a backup, and a mistyped subcommand is an error", async () => {
  expect(await onMachine("backup", at("passphrase"), ...withPassphrase)).toMatchObject({ code: 1, out: "" });
  expect(readFileSync(at("passphrase"), "utf8")).toBe("correct horse\r\n");
  expect((await onMachine("backup", "verfy")).err).toContain("there is no subcommand verfy");
  for (const flags of [["--plain"], [], ["--plain"]])
    expect((await onMachine("backup", at("again.db"), ...flags)).code).toBe(0);
}, 120_000);

test("a backup is encrypted and carries the keys, unless it is plain", async () => {
  const plain = await onMachine("backup", at("plain.db"), "--plain");
  expect(plain.out).toMatch(/^saved .*plain\.db: revision \d+/);
  expect(plain.err).toMatch(/does not carry the cluster's keys.*pki\/encryption-config.json/);
  expect((await onMachine("backup", at("usual.enc"))).err).toContain(
    join(cp1.root, "etc/kubernetes/pki/backup-passphrase"),
  );
  expect(readFileSync(at("usual.enc")).includes("/registry/")).toBe(false);

  expect(await onMachine("backup", at("keys.enc"), ...withPassphrase)).toMatchObject({ code: 0, err: "" });
  const flags = { "s3-endpoint": undefined, "s3-region": undefined, "s3-ca-file": undefined };
  const backup = await fetchBackup(at("keys.enc"), { ...flags, "passphrase-file": at("passphrase") }, {}, directory);
  backup.dispose();
  expect(backup.manifest?.controlPlanes).toEqual([cp1.address]);
  expect(backup.manifest?.pki["etcd/ca.key"]).toBe(
    readFileSync(join(cp1.root, "etc/kubernetes/pki/etcd/ca.key"), "utf8"),
  );

  expect((await keelson("store", "snapshot", "status", at("keys.enc"))).err).toContain("keelson backup extract");
  const extracted = await keelson(
    "backup",
    "extract",
    at("keys.enc"),
    at("out.db"),
    "--keyring-to",
    at("keyring"),
    ...withPassphrase,
  );
  expect(extracted.out).toMatch(/out\.db: revision \d+/);
  expect(readFileSync(at("keyring"))).toEqual(
    readFileSync(join(cp1.root, "etc/kubernetes/pki/encryption-config.json")),
  );
}, 120_000);

test("the agent follows the schedule, and status shows a failure", async () => {
  const refused = await onMachine("backup", "schedule", "--to", at("passphrase/below"));
  expect(refused).toMatchObject({ code: 1, err: expect.stringContaining("not a directory") as string });
  const set = await onMachine("backup", "schedule", "--to", at("good"), "--keep", "1", ...withPassphrase);
  expect(set).toMatchObject({ code: 0, err: "" });
  await expect.poll(async () => (await onMachine("backup", "schedule")).out, patience).toContain("on cp1: saved");
  expect((await onMachine("backup", "schedule", "--run-now")).code).toBe(0);
  expect(readdirSync(at("good")).filter((name) => name !== ".gitignore")).toEqual([
    expect.stringMatching(/-g0-000002-.*-cp1-scheduled\.enc$/),
  ]);
  expect((await keelson("backup", "list", at("good"))).out).toContain("-000002-");

  await onMachine("backup", "schedule", "--to", at("bad"), "--every", "1m");
  rmSync(at("bad"), { recursive: true });
  writeFileSync(at("bad"), "");
  const status = async (): Promise<string> => (await onMachine("status", "--json")).out;
  await expect.poll(status, { ...patience, timeout: 150_000 }).toContain("the scheduled backup on cp1 failed");
  expect((await onMachine("backup", "schedule", "--off")).out).toContain("no backups are scheduled");
}, 300_000);

test("a restore finds the passphrase, and keeps the previous store as a backup that takes it back", async () => {
  await lab.kubectl(cp1, "create", "secret", "generic", "later", "--from-literal=password=swordfish");
  const restore = async (backup: string): Promise<string> => {
    const { out, err } = await keelson("restore", backup, "--root", cp1.root, "--json");
    expect(err).toBe("");
    return (JSON.parse(out) as { readonly before: string }).before;
  };
  const password = async (): Promise<string> =>
    atob((await lab.kubectl(cp1, "get", "secret", "later", "--output=jsonpath={.data.password}")).out);
  const before = await restore(at("usual.enc"));
  expect(before).toMatch(/backups\/before-restore-.*\.enc$/);
  expect(readdirSync(cp1.dataDir).filter((name) => name.startsWith("before-"))).toEqual([]);
  expect(await password()).toBe("");
  await restore(before);
  expect(await password()).toBe("swordfish");
}, 300_000);

test("the only control plane is reset only after a confirmation", async () => {
  for (const flags of [[], ["--force"]]) {
    const { code, err } = await keelson("reset", "--root", cp1.root, ...flags);
    expect([code, err]).toEqual([1, expect.stringMatching(/cp1 may hold the last copy.*--erase-last-copy/)]);
  }
  expect((await lab.kubectl(cp1, "get", "secret", "later")).code).toBe(0);
  expect((await keelson("reset", "--root", cp1.root, "--erase-last-copy")).code).toBe(0);
  expect(existsSync(cp1.dataDir)).toBe(false);
}, 180_000);
