// Proves the whole life of a standby by docs/cluster/standby.md, under the ledger's traffic: an upgrade from 0.8.0, a takeover
// while a worker is away, the way back to three control planes at the first site, and a second takeover.
// KEELSON_PACKAGE names a Debian package of this checkout, and KEELSON_EARLIER_RELEASE a checkout of 0.8.0. Without them both are made.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { productVersion } from "@keelson/base";
import type { ClusterStatus } from "@keelson/machine";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { checkOutRelease } from "../harness/earlier-release.ts";
import { followPage } from "../fixtures/machines/follow-page.ts";
import { adminKubeconfig, Lab, outputOf } from "../fixtures/machines/lab.ts";
import { LaterReleases } from "../fixtures/machines/later-releases.ts";
import { secondSite } from "../fixtures/machines/real-machines.ts";
import { plainEnvironment } from "../runners/suite/bundled-programs.ts";
import { buildPackage } from "../interop/vm/packages.ts";
import type { TimedVerdict } from "./ledger-program.ts";
import { eventually } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const previousCommit = "72ed7fc0";
/** The version that this checkout is packaged as. */
const nextVersion = productVersion.replace(/\d+$/, "99");
const ledgerProgram = join(import.meta.dirname, "ledger-program.ts");
const controlPlanes = ["cp-1", "cp-2", "cp-3"];
const names = [...controlPlanes, "standby", "worker-1", "worker-2"];
const limitMs = 1_200_000;
const waitMs = 180_000;

/** A takeover may lose the writes that were acknowledged in this span of wall time. */
type LossWindow = { readonly fromMs: number; readonly toMs: number };

describe.skipIf(whyNoMachine() !== undefined)(`a cluster of ${previousCommit} with a standby in another subnet`, () => {
  let lab: Lab;
  let next: (expected: string) => Promise<string>;
  let release: string;
  let kubeconfig: string;

  /** Writes from a worker through all API servers. The returned function stops it and judges it. */
  async function startLedger(namespace: string, by: string): Promise<(window: LossWindow) => Promise<void>> {
    await lab.kubectl(by, "create", "namespace", namespace);
    const servers = ["standby", ...controlPlanes].map((name) => `https://${lab.address(name)}:6443`);
    const ledger = lab.start("worker-1", [process.execPath, ledgerProgram, kubeconfig, namespace, ...servers]);
    await awaitWrites(by, namespace);
    return async ({ fromMs, toMs }) => {
      await awaitWrites("standby", namespace);
      const output = await ledger.stop();
      process.stdout.write(`ledger in ${namespace}: ${output}`);
      const { accepted, findings } = JSON.parse(output) as TimedVerdict;
      const isAdmitted = ({ rule, request }: (typeof findings)[number]): boolean =>
        rule === "lost" && request !== undefined && request.endedAtMs >= fromMs && request.sentAtMs <= toMs;
      expect(findings.filter((finding) => !isAdmitted(finding))).toEqual([]);
      expect(accepted).toBeGreaterThan(100);
    };
  }

  /** Waits until the ledger's objects have changed ten times. */
  async function awaitWrites(by: string, namespace: string): Promise<void> {
    const versions = ["get", "configmaps", "-n", namespace, "-o=jsonpath={.items[*].metadata.resourceVersion}"];
    const seen = new Set<string>();
    await eventually("the ledger's writes", async () => seen.add(await lab.kubectl(by, ...versions)).size > 10, waitMs);
  }

  async function awaitHealthy(by: string, wanted: readonly string[]): Promise<ClusterStatus> {
    const read = async () => JSON.parse((await lab.keelson(by, "status", "--all", "--json")).out) as ClusterStatus;
    const isSo = async (): Promise<boolean> => {
      const { machines } = await read();
      const healthy = machines.filter(
        (one) => one.node === "Ready" && one.report === "current" && one.notReady.length === 0,
      );
      return wanted.every((name) => healthy.some((one) => one.name === name));
    };
    await eventually(`healthy ${wanted.join(", ")}`, isSo, waitMs);
    return read();
  }

  async function loseSiteAndTakeOver(): Promise<LossWindow> {
    // All cables go first, or a machine would outlive the others by the time that a power cut takes here.
    const unplugAll = controlPlanes.map((name) => `link set ${lab.link(name)} down\n`).join("");
    await lab.runOutside(["ip", "-batch", "-"], unplugAll);
    const toMs = Date.now();
    for (const name of controlPlanes) await lab.act("cut", name);
    const [, completeAt = ""] = /every write from before (\S+),/.exec(await next("keelson takeover\n")) ?? [];
    return { fromMs: Date.parse(completeAt), toMs };
  }

  async function rehearse(): Promise<void> {
    const passes = async (): Promise<boolean> => (await lab.keelson("standby", "takeover", "--dry-run")).code === 0;
    // If it never passes, the page's own command says why.
    await eventually("a dry run that passes", passes, 60_000).catch(() => undefined);
    expect(await next("--dry-run")).toContain("This standby could take over.");
  }

  /** Only a worker that has followed the takeover starts a new pod. */
  async function expectNewPodOn(nodeName: string, pod: string): Promise<void> {
    const overrides = `--overrides=${JSON.stringify({ spec: { nodeName } })}`;
    await lab.kubectl("standby", "run", pod, "--image=keelson.local/web:1", overrides);
    await lab.kubectl("standby", "wait", `pod/${pod}`, "--for=condition=Ready", "--timeout=180s");
    process.stdout.write(`${new Date().toISOString()} ${nodeName} runs the new pod ${pod}\n`);
  }

  beforeAll(async () => {
    lab = new Lab("hollow");
    next = followPage(lab, "docs/cluster/standby.md");
    const previous =
      process.env["KEELSON_EARLIER_RELEASE"] ?? checkOutRelease(previousCommit, join(lab.folder, "previous"));
    Object.assign(lab.env, plainEnvironment, { KEELSON_RELEASE: previous });
    const built = process.env["KEELSON_PACKAGE"] ?? join(lab.folder, "built.deb");
    if (!existsSync(built)) await buildPackage(built);
    release = new LaterReleases(join(lab.folder, "releases"), built).build(nextVersion);
    await lab.act("up", "3", "2");
    await lab.act("on", "standby", String(secondSite + 1));
    await next("keelson token create");
    await next("--standby");
    kubeconfig = join(lab.folder, "admin.conf");
    await lab.run("cp-1", ["cp", adminKubeconfig, kubeconfig]);
  }, limitMs);
  afterAll(() => lab.close());

  test("is upgraded, and its standby takes over while a worker's cable is out", { timeout: limitMs }, async () => {
    const judgeLedger = await startLedger("first", "cp-1");
    const upgrade = ["upgrade", "--all", "--min-ready=3s", "--package", release];
    process.stdout.write(outputOf(await lab.keelson("cp-1", ...upgrade), upgrade));
    const { machines } = await awaitHealthy("cp-1", names);
    expect(machines.map(({ version }) => version)).toEqual(names.map(() => nextVersion));
    await rehearse();

    await lab.act("unplug", "worker-2");
    const window = await loseSiteAndTakeOver();
    await expectNewPodOn("worker-1", "present");
    await lab.act("plug", "worker-2");
    await expectNewPodOn("worker-2", "unplugged");
    await next("keelson leave");
    await judgeLedger(window);
  });

  test("moves back to the first site, and takes over again while a worker is off", { timeout: limitMs }, async () => {
    const judgeLedger = await startLedger("second", "standby");
    for (const name of controlPlanes) await lab.act("boot", name);
    for (const name of controlPlanes) {
      const hasStopped = async (): Promise<boolean> =>
        (await lab.keelson(name, "status")).out.includes("the cluster was restored on another machine");
      await eventually(`${name} to stop`, hasStopped, waitMs);
    }
    // A reset removes the release that the upgrade has unpacked, so the page says to install it first.
    delete lab.env["KEELSON_RELEASE"];
    for (const block of ["keelson reset", "keelson reset", "keelson reset", "keelson token create", "--standby"])
      await next(block);
    const { machines, store } = await awaitHealthy("cp-1", names);
    expect(store.voters.toSorted()).toEqual(controlPlanes);
    expect(machines.find(({ name }) => name === "standby")).toMatchObject({ role: "standby", storeRole: "replica" });
    await rehearse();

    // This worker forgets the standby, so the new control plane has to find it.
    const forget = ["(", "-name", "peer-addresses", "-o", "-name", "api-servers.json", ")", "-delete"];
    outputOf(await lab.run("worker-2", ["find", "/var/lib/keelson", ...forget]), []);
    await lab.act("cut", "worker-2");
    const window = await loseSiteAndTakeOver();
    await expectNewPodOn("worker-1", "present-again");
    await lab.act("boot", "worker-2");
    await expectNewPodOn("worker-2", "booted");
    await judgeLedger(window);
    expect((await awaitHealthy("standby", ["standby", "worker-1", "worker-2"])).store.voters).toEqual(["standby"]);
    const log = ["log", "namespace/first", "--kubeconfig", adminKubeconfig];
    expect(outputOf(await lab.keelson("standby", ...log), log)).toMatch(/creat/i);
  });
});
