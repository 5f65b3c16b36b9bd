// Proves that trouble which loses no machine replaces no pod: overload, a slow store, a rolling upgrade, and the loss of every
// control plane. Each machine runs a pod of a Deployment and one of a fenced StatefulSet. The last test loses a machine, to
// show that a replacement would be noticed. KEELSON_OVERLOAD_MINUTES sets the length of the overload, and KEELSON_PACKAGE
// names a Debian package of this checkout; without it one is built.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  failoverAnnotation,
  fenceLeaseOf,
  isTerminating,
  neverSuspendedLabel,
  type Node,
  type Pod,
} from "@keelson/api";
import { must } from "@keelson/base";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { dropAtRandom, repairNetwork } from "../../chaos/faults/machine-network.ts";
import { saturateCpus } from "../../chaos/faults/starve.ts";
import { SyncFaults } from "../../chaos/faults/syscalls.ts";
import { Lab, outputOf } from "../fixtures/machines/lab.ts";
import { LaterReleases } from "../fixtures/machines/later-releases.ts";
import { buildPackage } from "../interop/vm/packages.ts";
import { plainEnvironment } from "../runners/suite/bundled-programs.ts";
import { eventually } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const overloadMs = Number(process.env["KEELSON_OVERLOAD_MINUTES"] ?? 2) * 60_000;
const controlPlanes = ["cp-1", "cp-2", "cp-3"];
const workers = ["worker-1", "worker-2"];
const machines = [...controlPlanes, ...workers];
const limitMs = 900_000;
/** Longer than a node's grace period, and the time that its kubelet then has to withdraw a fence. */
const outageMs = 75_000;
/** A replacement that a fault has set off would have begun by then. */
const aftermathMs = 20_000;

describe.skipIf(whyNoMachine() !== undefined)("no pod is replaced", { timeout: limitMs + overloadMs }, () => {
  let lab: Lab;
  let release: string;
  /** Each pod as its name, its node and its UID. */
  let original: readonly string[];

  beforeAll(async () => {
    lab = new Lab();
    Object.assign(lab.env, plainEnvironment);
    const base = process.env["KEELSON_PACKAGE"] ?? join(lab.folder, "base.deb");
    if (!existsSync(base)) await buildPackage(base);
    release = new LaterReleases(join(lab.folder, "releases"), base).build("91.0.0");
    await lab.act("up", String(controlPlanes.length), String(workers.length));
    await lab.kubectl("cp-1", "label", "nodes", "--all", `${neverSuspendedLabel}=true`);
    const items = [workload("Deployment", "web", {}), workload("StatefulSet", "db", { [failoverAnnotation]: "fence" })];
    await lab.apply("cp-1", JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    original = await settledPods();
  }, limitMs);
  afterAll(() => lab.close(), limitMs);

  test("while all CPUs are busy, and frames are lost", async () => {
    const stopBurners = saturateCpus();
    onTestFinished(stopBurners);
    await dropAtRandom(lab, 2);
    await sleep(overloadMs);
    stopBurners();
    await repairNetwork(lab);
    await expectOriginalPods();
  });

  test("while every sync of the store takes 2.5 s", async () => {
    const syncs = new SyncFaults();
    onTestFinished(() => syncs.stop());
    for (const name of controlPlanes) {
      const store = (await lab.processes(name)).processes.find((one) => one.name.startsWith("store"));
      await syncs.begin(must(store, `${name} runs a store`).pid, { kind: "slow", ms: 2_500 });
    }
    await sleep(outageMs);
    await syncs.stop();
    await expectOriginalPods();
  });

  test("by upgrade --all", async () => {
    const upgrade = ["upgrade", "--all", "--package", release];
    expect(outputOf(await lab.keelson("cp-1", ...upgrade), upgrade)).toContain("(5/5): ready with 91.0.0");
    await expectOriginalPods();
  });

  test("by the loss of every control plane, and the workers' fenced pods serve meanwhile", async () => {
    const fenced = (await list<Pod>("pods")).filter(
      ({ metadata, spec }) => metadata.labels?.["app"] === "db" && workers.includes(spec?.nodeName ?? ""),
    );
    expect(fenced.length).toBeGreaterThan(0);
    await Promise.all(controlPlanes.map((name) => lab.freeze(name)));
    try {
      await sleep(outageMs);
      for (const { metadata, spec, status } of fenced) {
        const caller = must(
          workers.find((name) => name !== spec?.nodeName),
          "there is another worker",
        );
        const curl = ["curl", "--silent", "--noproxy", "*", "--max-time", "10", `http://${status?.podIP}`];
        expect((await lab.run(caller, curl)).out.trim()).toBe(metadata.name);
      }
    } finally {
      await Promise.all(controlPlanes.map((name) => lab.thaw(name)));
    }
    await expectOriginalPods();
  });

  test("until a machine is lost, and then only its own", async () => {
    await lab.freeze("cp-3");
    onTestFinished(() => lab.thaw("cp-3"));
    const kept = async (): Promise<readonly string[]> => (await activePods()).filter((pod) => original.includes(pod));
    const others = original.filter((pod) => !pod.includes(" cp-3 "));
    expect(others.length).toBeLessThan(original.length);
    await expect.poll(kept, { timeout: 120_000, interval: 2_000 }).toEqual(others);
  });

  async function list<T>(resource: string): Promise<readonly T[]> {
    return (JSON.parse(await lab.kubectl("cp-1", "get", resource, "-o", "json")) as { readonly items: readonly T[] })
      .items;
  }

  async function activePods(): Promise<readonly string[]> {
    const pods = (await list<Pod>("pods")).filter((pod) => !isTerminating(pod) && pod.status?.phase === "Running");
    return pods.map(({ metadata, spec }) => `${metadata.name} ${spec?.nodeName} ${metadata.uid}`);
  }

  /** Waits until all pods run, and the fenced ones would fail over. */
  function settledPods(): Promise<readonly string[]> {
    const look = async (): Promise<readonly string[] | false> => {
      await sleep(1_000);
      const leases = (await list<Node>("nodes")).flatMap((node) => fenceLeaseOf(node) ?? []);
      const guarded = leases.flatMap(({ pods, witnesses }) => (witnesses.length > 0 ? pods : []));
      const pods = await activePods();
      return guarded.length === machines.length && pods.length === 2 * machines.length && pods;
    };
    return eventually("running and fenced pods", look, 300_000);
  }

  async function expectOriginalPods(): Promise<void> {
    await sleep(aftermathMs);
    expect(await settledPods()).toEqual(original);
  }
});

function workload(kind: string, name: string, annotations: object): object {
  const labels = { app: name };
  const apart = { maxSkew: 1, topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: labels } };
  const spec = {
    containers: [{ name, image: "keelson.local/web:1" }],
    tolerations: [{ key: "node-role.kubernetes.io/control-plane", operator: "Exists" }],
    topologySpreadConstraints: [{ ...apart, whenUnsatisfiable: "DoNotSchedule" }],
  };
  const template = { metadata: { labels, annotations }, spec };
  const order = kind === "StatefulSet" ? { podManagementPolicy: "Parallel" } : {};
  return {
    apiVersion: "apps/v1",
    kind,
    metadata: { name },
    spec: { ...order, replicas: machines.length, selector: { matchLabels: labels }, template },
  };
}
