// A node with real containers protects its host: the limits of its cgroups, the kubelet's open files, and graceful node
// shutdown. A script in place of systemctl says whether the host is stopping.
import { existsSync, mkdirSync, readdirSync, readFileSync, readlinkSync, rmSync, writeFileSync } from "node:fs";
import { totalmem } from "node:os";
import type { Node, Pod, PodSpec } from "@keelson/api";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  eventually,
  type LocalCluster,
  smallControlPlane,
  startLocalCluster,
  temporaryDirectory,
} from "../local-cluster.ts";
import { createOfflineMachine, type OfflineMachine, whyNoMachine } from "../offline-machine.ts";

const problem = whyNoMachine();
const dataDir = temporaryDirectory("node-protection");
const shared = temporaryDirectory("node-protection-host");
const isUnified = existsSync("/sys/fs/cgroup/cgroup.controllers");
const flags = [
  "kube-reserved=memory=1Gi",
  "pod-max-pids=50",
  // Without the file, the kubelet asks systemd, as on a machine.
  "shutdown-file=",
  "shutdown-grace-period=60s",
  "shutdown-grace-period-critical-pods=30s",
];
let machine: OfflineMachine;
let cluster: LocalCluster;

/** A pod whose preStop hook appends its name to a file of the host. */
function pod(name: string, spec: Partial<PodSpec> = {}): Pod {
  const container = {
    name: "main",
    image: "keelson.local/web:1",
    command: ["sh", "-c", "trap exit TERM; sleep 3600 & wait"],
    lifecycle: { preStop: { exec: { command: ["sh", "-c", `sleep 1; echo ${name} >> /host/hooks`] } } },
    volumeMounts: [{ name: "host", mountPath: "/host" }],
    resources: { requests: { memory: "16Mi" }, limits: { memory: "64Mi" } },
  };
  const volumes = [{ name: "host", hostPath: { path: shared } }];
  return { apiVersion: "v1", kind: "Pod", metadata: { name }, spec: { containers: [container], volumes, ...spec } };
}

async function apply(...items: readonly Pod[]): Promise<void> {
  const { code, err } = await cluster.kubectlApply(JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  if (code !== 0) throw new Error(err);
}

const get = async <T>(...what: string[]): Promise<T> =>
  JSON.parse((await cluster.kubectl("get", ...what, "-o", "json")).out) as T;

function until(name: string, holds: (found: Pod) => boolean): Promise<Pod> {
  const look = async (): Promise<Pod> => {
    const found = await get<Pod>("pod", name);
    if (!holds(found)) throw new Error(JSON.stringify(found.status));
    return found;
  };
  return eventually(`pod ${name}`, look, 120_000);
}

const untilRunning = (name: string): Promise<Pod> => until(name, ({ status }) => status?.phase === "Running");

async function kubelet(): Promise<{ readonly pid: number; readonly cgroupRoot: string }> {
  const { pid } = await cluster.process("node-1");
  if (typeof pid !== "number") throw new Error("the kubelet is not running");
  const cgroupRoot = /--cgroup-root[=\0]([^\0]+)/.exec(readFileSync(`/proc/${pid}/cmdline`, "utf8"))?.[1] ?? "";
  return { pid, cgroupRoot };
}

async function stopKubelet(systemState: string): Promise<void> {
  const { pid } = await kubelet();
  writeFileSync(`${shared}/bin/systemctl`, `#!/bin/sh\necho ${systemState}\n`, { mode: 0o755 });
  process.kill(pid, "SIGTERM");
  await eventually("the kubelet's exit", () => Promise.resolve(!existsSync(`/proc/${pid}`)), 120_000);
}

beforeAll(async () => {
  if (problem !== undefined) return;
  machine = createOfflineMachine(`keelson-protect-${process.pid}`);
  mkdirSync(`${shared}/bin`, { recursive: true });
  cluster = await startLocalCluster(
    [
      ...smallControlPlane,
      "--nodes=1",
      "--runtime=containerd",
      `--share-path=${shared}`,
      ...flags.map((flag) => `--extra-args=kubelet.${flag}`),
    ],
    dataDir,
    [...machine.enter, "env", `PATH=${shared}/bin:${process.env["PATH"] ?? ""}`],
  );
  await apply(
    pod("critical", { priorityClassName: "system-cluster-critical" }),
    pod("plain"),
    pod("users", { hostUsers: false }),
  );
});

afterAll(async () => {
  await cluster?.down();
  machine?.remove();
  for (const directory of [dataDir, shared]) rmSync(directory, { recursive: true, force: true });
});

describe.skipIf(problem !== undefined)("a real node", () => {
  test("limits all pods to allocatable, and each pod's processes", async () => {
    const { metadata } = await untilRunning("plain");
    const { cgroupRoot } = await kubelet();
    const read = (controller: string, path: string): number =>
      Number(readFileSync(`/sys/fs/cgroup/${isUnified ? "" : controller}${cgroupRoot}/kubepods/${path}`, "utf8"));
    expect(read("memory", isUnified ? "memory.max" : "memory.limit_in_bytes")).toBe(totalmem() - 2 ** 30);
    expect(read("pids", `burstable/pod${metadata?.uid}/pids.max`)).toBe(50);
    const { status } = await get<Node>("node", "node-1");
    expect(status?.allocatable?.["memory"]).toBe(`${(totalmem() - 2 ** 30) / 1024 - 100 * 1024}Ki`);
  });

  test("runs a pod in a user namespace, or says why not", async () => {
    const { status } = await get<Node>("node", "node-1");
    if (status?.runtimeHandlers?.some(({ name = "", features }) => name === "" && features?.userNamespaces) === true) {
      await untilRunning("users");
      const { out } = await cluster.kubectl("exec", "users", "--", "cat", "/proc/self/uid_map");
      expect(out.trim().split(/\s+/)).toEqual(["0", "65536", "65536"]);
    } else await until("users", (found) => JSON.stringify(found.status).includes("does not report user namespaces"));
    await cluster.kubectl("delete", "pod", "users");
    rmSync(`${shared}/hooks`, { force: true });
  });

  test("holds no inotify instance, and at most one file for a container", async () => {
    const { pid } = await kubelet();
    const names = ["a", "b", "c", "d"];
    await apply(...names.map((name) => pod(name)));
    const uids = (await Promise.all(names.map(untilRunning))).map(({ metadata }) => metadata?.uid ?? "");
    const open = readdirSync(`/proc/${pid}/fd`).flatMap((fd) => {
      try {
        return readlinkSync(`/proc/${pid}/fd/${fd}`);
      } catch {
        return []; // closed since it was listed
      }
    });
    expect(open.filter((path) => path.includes("inotify"))).toEqual([]);
    for (const uid of uids)
      expect(open.filter((path) => path.includes(uid) && path.endsWith(".log")).length).toBeLessThanOrEqual(1);
  });

  test("leaves its pods running when only the kubelet stops", async () => {
    await untilRunning("critical");
    await stopKubelet("running");
    await apply(pod("later"));
    await untilRunning("later");
    expect(existsSync(`${shared}/hooks`)).toBe(false);
    expect((await untilRunning("plain")).status?.containerStatuses?.[0]?.restartCount).toBe(0);
  });

  test("stops its pods by priority when the host shuts down", async () => {
    await stopKubelet("stopping");
    const hooks = readFileSync(`${shared}/hooks`, "utf8").trim().split("\n");
    expect([hooks.slice(0, -1).toSorted(), hooks.at(-1)]).toEqual([["a", "b", "c", "d", "later", "plain"], "critical"]);
    for (const name of ["plain", "critical"])
      expect((await get<Pod>("pod", name)).status).toMatchObject({ phase: "Failed", reason: "Terminated" });
    rmSync(`${shared}/bin/systemctl`);
  });
});
