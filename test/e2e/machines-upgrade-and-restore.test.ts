// Proves that a cluster of the previous release, with its history and a running continuous backup, is upgraded by that
// release's `upgrade --all` and converted to data format 3 and back under the ledger's traffic. It is then restored on new
// machines to moments from before and after the upgrade.
import { join } from "node:path";
import { productVersion } from "@keelson/base";
import type { ClusterStatus } from "@keelson/machine";
import type { LedgerVerdict } from "@keelson/operator-chaos/internal";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { checkOutRelease } from "../harness/earlier-release.ts";
import { adminKubeconfig, Lab, outputOf } from "../fixtures/machines/lab.ts";
import { LaterReleases } from "../fixtures/machines/later-releases.ts";
import { plainEnvironment } from "../runners/suite/bundled-programs.ts";
import { buildPackage } from "../interop/vm/packages.ts";
import { eventually } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const previous = { commit: "cbf1a943", version: "0.7.0" };
/** The version that this checkout is packaged as. */
const nextVersion = productVersion.replace(/\d+$/, "99");
const ledgerProgram = join(import.meta.dirname, "ledger-program.ts");
const listLedger = ["get", "configmaps", "-n=ledger", "-o=jsonpath={range .items[*]}{.metadata.uid}{.data}{end}"];
const asAdmin = `--kubeconfig=${adminKubeconfig}`;
const controlPlanes = ["cp-1", "cp-2", "cp-3"];
const names = [...controlPlanes, "worker-1"];
const limitMs = 1_200_000;

describe.skipIf(whyNoMachine() !== undefined)(`a cluster installed by ${previous.commit}`, () => {
  let lab: Lab;
  let location: string;
  let release: string;
  /** The ledger's objects at each tag. */
  const ledgerAt = new Map<string, string>();

  async function keelson(name: string, ...words: readonly string[]): Promise<string> {
    const out = outputOf(await lab.keelson(name, ...words), words);
    process.stdout.write(`${name}$ keelson ${words.join(" ")}\n${out}`);
    return out;
  }

  /** Writes the color to a ConfigMap and a Secret, and tags that moment with it. */
  async function setColor(color: string): Promise<void> {
    const object = { apiVersion: "v1", metadata: { name: "theme" } };
    await lab.apply("cp-1", JSON.stringify({ ...object, kind: "ConfigMap", data: { color } }));
    await lab.apply("cp-1", JSON.stringify({ ...object, kind: "Secret", stringData: { color } }));
    await keelson("cp-1", "tag", color, asAdmin);
    ledgerAt.set(color, outputOf(await lab.keelson("cp-1", "at", asAdmin, color, ...listLedger), listLedger));
  }

  /** The colors in the ConfigMap's history, oldest first. */
  async function pastColors(name: string): Promise<string[]> {
    const log = await keelson(name, "log", "configmap/theme", "--patch", asAdmin);
    return [...log.matchAll(/^\+ +color: (\w+)$/gm)].map(([, color = ""]) => color).toReversed();
  }

  /** Waits until all machines are healthy and have the version. */
  async function expectOn(version: string): Promise<void> {
    const isSo = async (): Promise<boolean> => {
      const { machines } = JSON.parse((await lab.keelson("cp-1", "status", "--all", "--json")).out) as ClusterStatus;
      return machines.filter((one) => one.version === version && one.notReady.length === 0).length === names.length;
    };
    await eventually(`healthy machines with ${version}`, isSo, 180_000);
  }

  /** Writes through all API servers, until the returned function is called. */
  async function startLedger(namespace: string): Promise<() => Promise<LedgerVerdict>> {
    await lab.kubectl("cp-1", "create", "namespace", namespace);
    const servers = controlPlanes.map((name) => `https://${lab.address(name)}:6443`);
    const ledger = lab.start("cp-1", [process.execPath, ledgerProgram, adminKubeconfig, namespace, ...servers]);
    return async () => {
      const verdict = await ledger.stop();
      process.stdout.write(`ledger in ${namespace}: ${verdict}`);
      return JSON.parse(verdict) as LedgerVerdict;
    };
  }

  /** Changes the data format of all store members. */
  async function convert(from: number, to: number): Promise<void> {
    await keelson("cp-1", "reconfigure", "--all", "--min-ready=3s", `--extra-args=store.data-format=${to}`);
    await expectOn(nextVersion);
    for (const name of controlPlanes) {
      const { out } = await lab.run(name, ["grep", "-rh", "converting the data directory", "/var/lib/keelson/logs"]);
      expect(out).toContain(`"from":${from},"to":${to}`);
    }
  }

  beforeAll(async () => {
    lab = new Lab("hollow");
    location = join(lab.folder, "backup");
    Object.assign(lab.env, plainEnvironment, {
      KEELSON_RELEASE: checkOutRelease(previous.commit, join(lab.folder, "previous")),
      KEELSON_BACKUP_PASSPHRASE: "correct horse battery staple",
    });
    const built = join(lab.folder, "built.deb");
    await buildPackage(built);
    release = new LaterReleases(join(lab.folder, "releases"), built).build(nextVersion);
    await lab.act("up", "3", "1");
  }, limitMs);
  afterAll(() => lab.close());

  test(
    "is upgraded and converted while its backup runs, and keeps every write and its history",
    { timeout: limitMs },
    async () => {
      await expectOn(previous.version);
      const stopUpgrading = await startLedger("ledger");
      await setColor("red");
      expect(await keelson("cp-2", "backup", "continuous", "--to", location)).toContain("timeline 1");
      await setColor("green");

      await keelson("cp-1", "upgrade", "--all", "--min-ready=3s", "--package", release);
      await expectOn(nextVersion);
      const { accepted, findings } = await stopUpgrading();
      expect(accepted).toBeGreaterThan(100);
      expect.soft(findings).toEqual([]);

      const stopConverted = await startLedger("converted");
      await convert(4, 3);
      await convert(3, 4);

      await setColor("blue");
      await setColor("black");
      expect.soft((await stopConverted()).findings).toEqual([]);
      expect(ledgerAt.get("blue")).not.toBe(ledgerAt.get("green"));
      expect(await pastColors("cp-3")).toEqual(["red", "green", "blue", "black"]);
      const isShipped = async (): Promise<boolean> =>
        (await keelson("cp-1", "backup", "verify", location)).includes("tag black");
      await eventually("the last tag in the backup", isShipped, 120_000);
      expect((await lab.keelson("cp-1", "status")).out).not.toMatch(/warning: .*continuous backup/);
      for (const name of names) await lab.act("lose", name);
    },
  );

  // The restored history begins where the backup does.
  test.each([
    { tag: "blue", octet: "21", colors: ["green", "blue"] },
    { tag: "green", octet: "22", colors: ["green"] },
  ])("is restored to the tag $tag on a new machine", { timeout: limitMs }, async ({ tag, octet, colors }) => {
    const name = `new-${octet}`;
    delete lab.env["KEELSON_RELEASE"];
    await lab.act("on", name, octet);
    onTestFinished(async () => void (await lab.act("lose", name)), 60_000);
    await keelson(name, "restore", location, "--to", tag);
    const colorOf = (kind: string): Promise<string> =>
      lab.kubectl(name, "get", kind, "theme", "-o", "jsonpath={.data.color}");
    expect([await colorOf("configmap"), atob(await colorOf("secret"))]).toEqual([tag, tag]);
    expect(await pastColors(name)).toEqual(colors);
    expect(await lab.kubectl(name, ...listLedger)).toBe(ledgerAt.get(tag));
  });
});
