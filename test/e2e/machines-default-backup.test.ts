// Proves that a cluster with default settings survives the loss of all its machines: one default backup, and the file that
// `keelson init` has named, bring every object and Secret back on new ones. Neither shows anything without the other.
import { copyFileSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { type JoinLines, type LabMachine, MachineLab, placeFlags } from "../fixtures/machines/machine-lab.ts";
import { keelson, type Ran, temporaryDirectory } from "./local-cluster.ts";

type Item = { readonly kind: string; readonly metadata: Record<string, unknown>; readonly status?: unknown };

const lab = new MachineLab("127.9.87");
const patience = { timeout: 90_000, interval: 1_000 };
const password = "swordfish-in-the-default-backup";
/** The machines write these by themselves, or a restore does. */
const ofMachines =
  /^(events|leases|nodes|endpoints|endpointslices|pods|componentstatuses|certificatesigningrequests|csinodes)\b|metrics|history/;
const rewritten =
  /kube-system\/(kubeadm-|keelson-|extension-apiserver)|kube-public\/cluster-info|admin\.conf|keelson:admin/;

async function outputOf(running: Promise<Ran>): Promise<string> {
  const { code, out, err } = await running;
  expect(code, err).toBe(0);
  return out;
}

/** Every object's UID and content, by kind and name. */
async function objectsOn(machine: LabMachine): Promise<Record<string, unknown>> {
  const served = await outputOf(lab.kubectl(machine, "api-resources", "--verbs=list,create", "--output=name"));
  const resources = served.split("\n").filter((name) => name !== "" && !ofMachines.test(name));
  const listed = await outputOf(lab.kubectl(machine, "get", resources.join(), "--all-namespaces", "--output=json"));
  const entries = (JSON.parse(listed) as { items: readonly Item[] }).items.map((item) => {
    const { metadata, status: _, ...content } = item;
    const { namespace = "", name, uid } = metadata as Record<string, string>;
    return [`${content.kind} ${namespace}/${name}`, { uid, ...content }] as const;
  });
  return Object.fromEntries(entries.filter(([name]) => !rewritten.test(name)));
}

test("one default backup and its passphrase bring everything back on new machines", { timeout: 600_000 }, async () => {
  const [cp1, cp2, new1, new2] = [lab.machine("cp1"), lab.machine("cp2"), lab.machine("new11"), lab.machine("new12")];
  const safe = temporaryDirectory("kept");
  onTestFinished(async () => {
    await lab.close([cp1, cp2, new1, new2]);
    rmSync(safe, { recursive: true, force: true });
  });

  const created = JSON.parse(await outputOf(keelson("init", "--json", ...placeFlags(cp1)))) as {
    readonly join: JoinLines;
    readonly backups: { readonly directory: string; readonly passphraseFile: string };
  };
  const passphrase = join(safe, "passphrase");
  copyFileSync(created.backups.passphraseFile, passphrase);
  await lab.join(cp2, created.join.controlPlane);
  const schedule = (): Promise<string> => outputOf(keelson("backup", "schedule", "--data-dir", cp2.dataDir));
  await expect.poll(schedule, patience).toMatch(/on cp1: saved[^]*on cp2: saved/);

  writeFileSync(join(safe, "bytes"), Buffer.from(Array.from({ length: 256 }, (_, i) => i)));
  for (const words of [
    ["namespace", "shop"],
    ["secret", "generic", "db", "-n=shop", `--from-literal=password=${password}`, `--from-file=${join(safe, "bytes")}`],
    ["configmap", "settings", "-n=shop", "--from-literal=colour=ultramarine"],
    ["deployment", "web", "-n=shop", "--image=web"],
    ["service", "clusterip", "web", "-n=shop", "--tcp=80"],
    ["rolebinding", "ada", "-n=shop", "--clusterrole=view", "--user=ada"],
  ])
    await outputOf(lab.kubectl(cp1, "create", ...words));
  const before = await objectsOn(cp1);
  expect(before["Secret shop/db"]).toMatchObject({ data: { password: btoa(password) } });
  expect(Object.keys(before).length).toBeGreaterThan(100);
  // In place of waiting twelve hours, this does what the agent would do then.
  await outputOf(keelson("backup", "schedule", "--run-now", "--data-dir", cp2.dataDir));
  const directory = created.backups.directory.replace(cp1.root, cp2.root);
  const newest = readdirSync(directory).toSorted().at(-1) ?? "";
  mkdirSync(join(safe, "backups"));
  const backup = join(safe, "backups", newest);
  copyFileSync(join(directory, newest), backup);
  for (const text of [password, btoa(password), "ultramarine", "PRIVATE KEY", "aesgcm"])
    expect(readFileSync(backup).includes(text), text).toBe(false);

  lab.powerCut(cp1, cp2);
  for (const { root } of [cp1, cp2]) rmSync(root, { recursive: true, maxRetries: 5 });

  const withoutPassphrase = await keelson("restore", backup, ...placeFlags(new1));
  expect(withoutPassphrase).toMatchObject({ code: 1, err: expect.stringContaining("pki/backup-passphrase") as string });
  const restoring = keelson("restore", backup, "--passphrase-file", passphrase, "--json", ...placeFlags(new1));
  const restored = JSON.parse(await outputOf(restoring)) as { readonly join: JoinLines; readonly warnings: string[] };
  expect(restored.warnings).toEqual([]);
  await lab.join(new2, restored.join.controlPlane);
  for (const machine of [new1, new2]) expect(await objectsOn(machine)).toMatchObject(before);

  // The new machines back themselves up, and the copy of the passphrase still opens their backups.
  const verify = (): Promise<Ran> =>
    keelson("backup", "verify", join(new2.dataDir, "backups"), "--passphrase-file", passphrase);
  await expect.poll(async () => (await verify()).out, patience).toContain("its keys decrypt");
});
