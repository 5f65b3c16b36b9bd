// Proves that one command upgrades five machines under traffic, that broken releases are rolled back, and that a client that
// retries has no failed write meanwhile. KEELSON_PACKAGE names a Debian package of this checkout; without it one is built.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { productVersion } from "@keelson/base";
import type { ClusterStatus } from "@keelson/machine";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { awaitAnswers, deployApplication, podsOf, trafficSince } from "../fixtures/machines/application.ts";
import { Lab, outputOf } from "../fixtures/machines/lab.ts";
import { LaterReleases } from "../fixtures/machines/later-releases.ts";
import type { Written } from "../fixtures/machines/steady-writer.ts";
import { plainEnvironment } from "../runners/suite/bundled-programs.ts";
import { buildPackage } from "../interop/vm/packages.ts";
import { eventually, type Ran } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const writerProgram = join(import.meta.dirname, "steady-writer-program.ts");
const controlPlanes = ["cp-1", "cp-2", "cp-3"];
const names = [...controlPlanes, "worker-1", "worker-2"];
const limitMs = 1_500_000;

describe.skipIf(whyNoMachine() !== undefined)("five machines", () => {
  let lab: Lab;
  let releases: LaterReleases;
  beforeAll(async () => {
    lab = new Lab();
    Object.assign(lab.env, plainEnvironment);
    const base = process.env["KEELSON_PACKAGE"] ?? join(lab.folder, "base.deb");
    if (!existsSync(base)) await buildPackage(base);
    releases = new LaterReleases(join(lab.folder, "releases"), base);
    await lab.act("up", "3", "2");
    await deployApplication(lab, "cp-1");
  }, limitMs);
  afterAll(() => lab.close());

  async function keelson(name: string, ...words: readonly string[]): Promise<Ran> {
    const ran = await lab.keelson(name, ...words);
    process.stdout.write(`${name}$ keelson ${words.join(" ")}\n${ran.out}${ran.err}`);
    return ran;
  }

  async function underTraffic(work: () => Promise<void>): Promise<void> {
    const servers = controlPlanes.map((name) => `https://${lab.address(name)}:6443`);
    const writer = lab.start("cp-1", [process.execPath, writerProgram, "/etc/kubernetes/admin.conf", ...servers]);
    const sinceMs = Date.now();
    await work().finally(async () => {
      const { lost, errors, ...counts } = JSON.parse(await writer.stop()) as Written;
      process.stdout.write(`writes: ${JSON.stringify({ ...counts, lost, errors })}\n`);
      expect({ lost, errors }).toEqual({ lost: [], errors: [] });
      expect(counts.acknowledged).toBeGreaterThan(10);
    });
    await awaitAnswers(lab, "cp-1", names);
    const traffic = await trafficSince(lab, "cp-1", { sinceMs, machines: names });
    process.stdout.write(`application: ${JSON.stringify(traffic)}\n`);
    expect(traffic.failed).toBeLessThan(traffic.ok / 10);
  }

  async function expectAllOn(version: string): Promise<void> {
    const isSo = async (): Promise<boolean> => {
      const { machines } = JSON.parse((await lab.keelson("cp-1", "status", "--all", "--json")).out) as ClusterStatus;
      const healthy = machines.filter((one) => one.report === "current" && one.notReady.length === 0);
      return healthy.filter((one) => one.version === version).length === names.length;
    };
    await eventually(`five healthy machines with ${version}`, isSo, 120_000);
  }

  test("a release that breaks workers is taken back from the control planes too", { timeout: limitMs }, async () => {
    const broken = releases.build("90.0.0", "kubelet crashes on workers");
    const pods = await podsOf(lab, "cp-1", "web");
    await underTraffic(async () => {
      const { out, err } = await keelson("cp-1", "upgrade", "--all", "--package", broken);
      expect(out.match(/ready with 90\.0\.0/g)).toHaveLength(3);
      expect(err).toMatch(/was rolled back\. worker-1: kubelet keeps exiting.*rollout\.rolled-back/);
    });
    await expectAllOn(productVersion);
    expect(await podsOf(lab, "cp-1", "web")).toEqual(pods);
  });

  test("a good release is installed, although the command is killed in between", { timeout: limitMs }, async () => {
    const upgrade = ["upgrade", "--all", "--package", releases.build("91.0.0")];
    const pods = await podsOf(lab, "cp-1", "web");
    expect((await keelson("worker-1", ...upgrade)).err).toContain("machine.not-control-plane");
    await underTraffic(async () => {
      process.stdout.write(await lab.interrupt("cp-2", upgrade, /\(2\/5\): upgrading/));
      expect(outputOf(await keelson("cp-3", ...upgrade), upgrade)).toMatch(
        /continuing[^]*\(5\/5\): ready with 91\.0\.0/,
      );
    });
    await expectAllOn("91.0.0");
    expect(await podsOf(lab, "cp-1", "web")).toEqual(pods);
    expect((await keelson("cp-1", ...upgrade)).out).toContain("no machine has to change");
    outputOf(await keelson("cp-2", "backup", "verify", "/var/lib/keelson/before-rollout.db"), []);
  });

  test("a release whose agent cannot start is rolled back", { timeout: limitMs }, async () => {
    const broken = releases.build("92.0.0", "agent cannot start");
    await underTraffic(async () => {
      const { err } = await keelson("cp-1", "upgrade", "--all", "--package", broken);
      expect(err).toMatch(/was rolled back\. cp-\d: the service did not start.*rollout\.rolled-back/);
    });
    await expectAllOn("91.0.0");
  });

  test("settings are changed with a drain, and a Node that was cordoned stays so", { timeout: limitMs }, async () => {
    await lab.kubectl("cp-1", "cordon", "cp-2");
    await lab.kubectl("cp-1", "create", "pdb", "web", "--selector=app=web", "--min-available=1");
    const pods = (await podsOf(lab, "cp-1", "web")).map(({ name }) => name);
    await underTraffic(async () => {
      const flags = ["--drain", "--min-ready=2s", "--extra-args", "kubelet.max-pods=77"];
      outputOf(await keelson("cp-1", "reconfigure", "--all", ...flags), flags);
    });
    expect((await podsOf(lab, "cp-1", "web")).filter(({ name }) => pods.includes(name))).toEqual([]);
    const row = "jsonpath={range .items[*]}{.status.capacity.pods}{.spec.unschedulable} {end}";
    const isSo = async (): Promise<boolean> =>
      (await lab.kubectl("cp-1", "get", "nodes", "-o", row)) === "77 77true 77 77 77 ";
    await eventually("the new capacity of all Nodes", isSo, 60_000);
  });

  test("a machine keeps the release when its data directory is erased", { timeout: limitMs }, async () => {
    for (const action of ["cut", "wipe", "boot"]) await lab.act(action, "worker-2");
    await lab.awaitProcesses("worker-2");
    await expectAllOn("91.0.0");
  });

  test(
    "a machine keeps the release through a power cut, until it is told to leave it",
    { timeout: limitMs },
    async () => {
      for (const action of ["cut", "boot"]) await lab.act(action, "worker-2");
      await lab.awaitProcesses("worker-2");
      await expectAllOn("91.0.0");
      expect((await keelson("worker-2", "--version")).out).toBe("keelson 91.0.0\n");
      expect((await keelson("worker-2", "upgrade")).err).toContain("rollout.downgrade");
      outputOf(await keelson("worker-2", "upgrade", "--allow-downgrade"), []);
      expect((await keelson("worker-2", "--version")).out).toBe(`keelson ${productVersion}\n`);
      expect((await lab.run("worker-2", ["ls", "/var/lib/keelson/releases"])).out).not.toMatch(/[0-9a-f]{64}/);
    },
  );
});
