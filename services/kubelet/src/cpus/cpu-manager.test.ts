// Proves that an exclusive CPU belongs to one pod at a time, across restarts, and that other containers leave it alone.
import type { Container, Pod } from "@keelson/api";
import { must, utf8 } from "@keelson/base";
import { emptyRuntimePod, formatCpuList, type RuntimeContainer } from "@keelson/pods";
import { createScope } from "@keelson/process";
import { createMemoryMachine, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { resourcesFromFlags } from "../../test/flags.ts";
import { makeDirectories } from "../volumes/directories.ts";
import { CpuManager } from "./cpu-manager.ts";

function asking(cpu: string, name = "main"): Container {
  return { name, resources: { requests: { cpu, memory: "1Gi" }, limits: { cpu, memory: "1Gi" } } };
}

function podOf(uid: string, cpu: string, initContainers: readonly Container[] = []): Pod {
  return { metadata: { uid }, spec: { initContainers, containers: [asking(cpu)] } };
}

/** One socket with four cores of two threads: CPUs n and n + 4 are siblings. A container without exclusive CPUs is running. */
async function setUp(...options: readonly string[]) {
  const { files } = createMemoryMachine();
  for (let id = 0; id < 8; id++) {
    const directory = `/sys/devices/system/cpu/cpu${id}/topology`;
    await makeDirectories(files, directory);
    await files.write(`${directory}/thread_siblings_list`, utf8(`${id % 4},${(id % 4) + 4}\n`), 0o644);
  }
  await files.write("/sys/devices/system/cpu/online", utf8("0-7\n"), 0o644);
  const flags = [
    "--cpu-manager-policy=static",
    "--kube-reserved=cpu=1500m",
    ...options.map((name) => `--cpu-manager-policy-options=${name}=true`),
  ];
  const node = { finished: new Set<string>(), sharedCpus: "", onCall: () => Promise.resolve() };
  const containers = [{ id: "c", name: "main", phase: "running" } as RuntimeContainer];
  const start = () =>
    new CpuManager({
      files,
      logger: silentTelemetry.logger,
      root: "/kubelet",
      policy: must(resourcesFromFlags(flags).staticCpus, "the policy is static"),
      runtime: {
        resizeContainer: async (_id, linux) => {
          await node.onCall();
          node.sharedCpus = (linux as { cpusetCpus: string }).cpusetCpus;
        },
      },
      runtimePods: () => [{ ...emptyRuntimePod("shared", "", ""), containers }],
      isActive: (uid) => !node.finished.has(uid),
    });
  /** Each call is a new kubelet. Returns the CPUs of each container. */
  const run = async (pod: Pod): Promise<string> => {
    const lists: string[] = [];
    for (const container of [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])])
      lists.push(formatCpuList(await start().assign(pod, container)));
    return lists.join(" ");
  };
  return { node, start, run };
}

test("Guaranteed containers get exclusive CPUs, whole cores first, until their pod has finished", async () => {
  const { node, start, run } = await setUp();
  expect([
    await run(podOf("a", "1")),
    await run(podOf("b", "2")),
    await run(podOf("c", "1")),
    await run(podOf("a", "1")),
  ]).toEqual(["1", "2,6", "5", "1"]);
  expect([node.sharedCpus, await run(podOf("fraction", "1500m"))]).toEqual(["0,3-4,7", "0,3-4,7"]);
  await expect(run(podOf("d", "3"))).rejects.toThrow("requested=3, available=2");
  node.finished.add("b");
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const scope = createScope("test", { clock, onFailure: () => undefined });
  scope.run("cpus", (own) => start().follow(own));
  await clock.advance(1);
  expect([node.sharedCpus, await run(podOf("d", "3"))]).toEqual(["0,2-4,6-7", "2-3,6"]);
  await scope.stop();
});

test("containers start while a call to the runtime hangs, and the last list of CPUs is applied after it", async () => {
  const { node, start } = await setUp();
  const cpus = start();
  const called = Promise.withResolvers<void>();
  const answered = Promise.withResolvers<void>();
  node.onCall = () => {
    called.resolve();
    return answered.promise;
  };
  const assign = async (uid: string, cpu: string) => formatCpuList(await cpus.assign(podOf(uid, cpu), asking(cpu)));
  const first = assign("a", "2");
  await called.promise;
  expect([await assign("b", "2"), await assign("c", "500m")]).toEqual(["2,6", "0,3-4,7"]);
  answered.resolve();
  expect([await first, node.sharedCpus]).toEqual(["1,5", "0,3-4,7"]);
});

test("a container takes over the CPUs of an init container, but not those of a sidecar", async () => {
  const { run } = await setUp();
  const sidecar = { ...asking("2", "side"), restartPolicy: "Always" };
  expect(await run(podOf("a", "4", [sidecar, asking("2", "init")]))).toBe("1,5 2,6 2-3,6-7");
});

test("strict-cpu-reservation keeps all containers off the reserved CPUs", async () => {
  expect(await (await setUp("strict-cpu-reservation")).run(podOf("a", "500m"))).toBe("1-3,5-7");
});

test("full-pcpus-only rejects half a core, and exclusive CPUs cannot be resized", async () => {
  const cpus = (await setUp("full-pcpus-only")).start();
  expect([(await cpus.verdict(podOf("a", "3")))?.reason, await cpus.verdict(podOf("a", "2"))]).toEqual([
    "SMTAlignmentError",
    undefined,
  ]);
  expect(["4", "2"].map((cpu) => cpus.resizeVerdict(podOf("a", "2"), podOf("a", cpu))?.reason)).toEqual([
    "Infeasible",
    undefined,
  ]);
});
