// Proves that a cluster of the last release without encryption is upgraded under the ledger's traffic, and ends encrypted
// and backed up with no further command; that nothing is encrypted while a rollback may come; and that it can still go back.
// One of its store members has data format 3, and a first upgrade fails.
// KEELSON_EARLIER_RELEASE names a checkout of that release, and KEELSON_PACKAGE a Debian package of this one.
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { ClusterStatus } from "@keelson/machine";
import type { LedgerVerdict } from "@keelson/operator-chaos";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { readOn } from "../fixtures/machines/flag-files.ts";
import { adminKubeconfig, Lab, outputOf } from "../fixtures/machines/lab.ts";
import { LaterReleases } from "../fixtures/machines/later-releases.ts";
import { searchMachines } from "../fixtures/machines/search.ts";
import { checkOutRelease } from "../harness/earlier-release.ts";
import { buildPackage } from "../interop/vm/packages.ts";
import { plainEnvironment } from "../runners/suite/bundled-programs.ts";
import { eventually } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const earlierCommit = "72ed7fc0";
const ledgerProgram = join(import.meta.dirname, "ledger-program.ts");
const controlPlanes = ["cp-1", "cp-2", "cp-3"];
const names = [...controlPlanes, "worker-1"];
const keyringFile = "/etc/kubernetes/pki/encryption-config.json";
const passphraseFile = "/etc/kubernetes/pki/backup-passphrase";
const newMarker = (): string => randomBytes(15).toString("hex");
const values = { current: newMarker(), replaced: newMarker(), deleted: newMarker(), during: newMarker() };
const limitMs = 1_200_000;
const waitMs = 240_000;

describe.skipIf(whyNoMachine() !== undefined)(`a cluster installed by ${earlierCommit}`, { timeout: limitMs }, () => {
  let lab: Lab;
  let release: string;
  let broken: string;
  let ledger: { readonly stop: () => Promise<string> } | undefined;

  async function keelson(name: string, ...words: readonly string[]): Promise<string> {
    const out = outputOf(await lab.keelson(name, ...words), words);
    process.stdout.write(`${name}$ keelson ${words.join(" ")}\n${out}`);
    return out;
  }
  const setSecret = (name: string, password: string): Promise<void> =>
    lab.apply(
      "cp-1",
      JSON.stringify({ apiVersion: "v1", kind: "Secret", metadata: { name }, stringData: { password } }),
    );
  const passwordOn = async (machine: string, name: string): Promise<string> => {
    const server = `--server=https://${lab.address(machine)}:6443`;
    return atob(await lab.kubectl(machine, server, "get", "secret", name, "-o=jsonpath={.data.password}"));
  };
  const copiesOf = (path: string): Promise<(string | undefined)[]> =>
    Promise.all(names.map((name) => readOn(lab, name, path)));
  const statusOf = async (name: string): Promise<string> => (await lab.keelson(name, "status")).out;

  beforeAll(async () => {
    lab = new Lab("hollow");
    const earlier =
      process.env["KEELSON_EARLIER_RELEASE"] ?? checkOutRelease(earlierCommit, join(lab.folder, "earlier"));
    Object.assign(lab.env, plainEnvironment, { KEELSON_RELEASE: earlier });
    const base = process.env["KEELSON_PACKAGE"] ?? join(lab.folder, "base.deb");
    if (!existsSync(base)) await buildPackage(base);
    const releases = new LaterReleases(join(lab.folder, "releases"), base);
    broken = releases.build("90.0.0", "kubelet crashes on workers");
    release = releases.build("91.0.0");
    await lab.act("up", "3", "1");
    await keelson("cp-2", "reconfigure", "--extra-args=store.data-format=3");
    await setSecret("db", values.replaced);
    await setSecret("db", values.current);
    await setSecret("gone", values.deleted);
    await lab.kubectl("cp-1", "delete", "secret", "gone");
    const revision = await lab.kubectl(
      "cp-1",
      "create",
      "namespace",
      "ledger",
      "-o=jsonpath={.metadata.resourceVersion}",
    );
    // This moves the earlier values to the archive.
    await keelson("cp-1", "etcdctl", "compact", revision);
    const servers = controlPlanes.map((name) => `https://${lab.address(name)}:6443`);
    ledger = lab.start("cp-1", [process.execPath, ledgerProgram, adminKubeconfig, "ledger", ...servers]);
  }, limitMs);
  afterAll(async () => {
    await ledger?.stop();
    await lab.close();
  }, limitMs);

  test("rolls a failing upgrade back, also on the member that it has converted", async () => {
    const { out, err } = await lab.keelson("cp-1", "upgrade", "--all", "--min-ready=2s", "--package", broken);
    expect(err).toMatch(/was rolled back\. worker-1: kubelet keeps exiting/);
    expect(out.match(/ready with 90\.0\.0/g)).toHaveLength(3);
    expect(await readOn(lab, "cp-2", "/var/lib/keelson/logs/store.log")).toContain('"from":3,"to":4');
    const isBack = async (): Promise<boolean> => {
      const { machines } = JSON.parse((await lab.keelson("cp-1", "status", "--all", "--json")).out) as ClusterStatus;
      return machines.filter(({ version, notReady }) => version === "0.8.0" && notReady.length === 0).length === 4;
    };
    await eventually("healthy machines with the earlier release", isBack, waitMs);
  });

  test("gets no key while one machine has the earlier release", async () => {
    await keelson("cp-1", "upgrade", "--all", "--min-ready=2s", "--skip=worker-1", "--package", release);
    const isWaiting = async () => (await statusOf("cp-2")).includes("waiting for worker-1 to be upgraded");
    await eventually("the reason in the status", isWaiting, waitMs);
    await setSecret("during", values.during);
    expect(await copiesOf(keyringFile)).toEqual(names.map(() => undefined));
    const found = await searchMachines(lab, ["cp-1"], Object.values(values));
    expect(new Set(found.map(({ marker }) => marker))).toEqual(new Set(Object.values(values)));
    for (const place of ["/before-rollout.db", "/archive/", "/wal/"])
      expect(found.map(({ path }) => path)).toContainEqual(expect.stringContaining(place));
  });

  test("ends encrypted and backed up, and loses no write", async () => {
    await keelson("cp-1", "upgrade", "--all", "--min-ready=2s", "--package", release);
    const isFinished = async () =>
      (await readOn(lab, "cp-1", keyringFile)) !== undefined && !(await statusOf("cp-1")).includes("is unfinished");
    await eventually("the end of the encryption", isFinished, waitMs);
    await expect
      .poll(() => searchMachines(lab, names, Object.values(values)), { timeout: waitMs, interval: 5_000 })
      .toEqual([]);
    const { accepted, findings } = JSON.parse((await ledger?.stop()) ?? "") as LedgerVerdict;
    process.stdout.write(`the ledger had ${accepted} writes accepted\n`);
    expect(accepted).toBeGreaterThan(100);
    expect(findings).toEqual([]);

    for (const path of [keyringFile, passphraseFile]) {
      const [first, ...others] = await copiesOf(path);
      expect(others).toEqual([first, first, undefined]);
      expect(first).toBeDefined();
    }
    for (const name of controlPlanes) {
      expect([await passwordOn(name, "db"), await passwordOn(name, "during")]).toEqual([values.current, values.during]);
      await eventually(
        `a backup on ${name}`,
        () => keelson(name, "backup", "verify", "/var/lib/keelson/backups").then(() => true),
        waitMs,
      );
    }
    expect(await keelson("cp-3", "status")).toContain("backup-passphrase");
  });

  test("goes back to the earlier release, which reads the Secrets once a flag names the keys", async () => {
    const flag = `--extra-args=apiserver.encryption-provider-config=${keyringFile}`;
    await keelson("cp-1", "reconfigure", "--all", "--min-ready=1s", flag);
    await keelson("cp-2", "upgrade", "--allow-downgrade");
    expect(await keelson("cp-2", "--version")).toBe("keelson 0.8.0\n");
    expect(await passwordOn("cp-2", "db")).toBe(values.current);
  });
});
