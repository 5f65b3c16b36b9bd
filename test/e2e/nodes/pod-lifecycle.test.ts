// Pod behaviour that upstream's kubelet defines, on one node with real containers: security settings, sidecars, hooks,
// probes, restarts, logs and storage limits. All pods are created at the start, so that their waits overlap.
import { rmSync, statfsSync } from "node:fs";
import { parseQuantity, quantityValue, type Container, type Pod, type PodSpec } from "@keelson/api";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  cliMain,
  eventually,
  type LocalCluster,
  smallControlPlane,
  startLocalCluster,
  temporaryDirectory,
} from "../local-cluster.ts";
import { createOfflineMachine, type OfflineMachine, whyNoMachine } from "../offline-machine.ts";

const problem = whyNoMachine();
const dataDir = temporaryDirectory("pod-lifecycle");
const image = "keelson.local/web:1";
const hostPort = 8088;
let machine: OfflineMachine;
let cluster: LocalCluster;

const sh = (script: string) => ({ command: ["sh", "-c", script] });
const shell = (name: string, script: string, more: Partial<Container> = {}): Container => ({
  name,
  image,
  ...sh(script),
  ...more,
});
const idle = "sleep 3600";
const main = shell("main", idle);
const inVolume = { volumeMounts: [{ name: "v", mountPath: "/v" }] };
const untilGo = { postStart: { exec: sh("until [ -e /tmp/go ]; do sleep 0.2; done") } };
const fill = (path: string): string => `dd if=/dev/zero of=${path} bs=1M count=5; ${idle}`;

const pods: Readonly<Record<string, Partial<PodSpec>>> = {
  root: { securityContext: { runAsNonRoot: true, runAsUser: 0 } },
  group: { securityContext: { runAsGroup: 7, windowsOptions: { runAsUserName: "ContainerUser" } } },
  unsafe: { securityContext: { sysctls: [{ name: "kernel.msgmax", value: "65536" }] } },
  sidecar: {
    initContainers: [
      shell("side", "until [ -e /v/crash ]; do sleep 0.2; done; exit 1", { restartPolicy: "Always", ...inVolume }),
    ],
    containers: [{ ...main, ...inVolume }],
    volumes: [{ name: "v", emptyDir: {} }],
  },
  gate: { readinessGates: [{ conditionType: "example.com/gate" }] },
  hook: { initContainers: [shell("side", idle, { restartPolicy: "Always", lifecycle: untilGo })] },
  probes: {
    containers: [
      shell("main", idle, {
        startupProbe: { exec: sh("[ ! -e /tmp/started ]"), periodSeconds: 1, timeoutSeconds: 10, failureThreshold: 1 },
        readinessProbe: { exec: sh("true"), periodSeconds: 3, timeoutSeconds: 10, successThreshold: 3 },
      }),
    ],
  },
  port: {
    shareProcessNamespace: true,
    containers: [{ name: "main", image, ports: [{ containerPort: 80, hostPort }] }],
  },
  claim: {
    containers: [{ ...main, ...inVolume }],
    volumes: [{ name: "v", persistentVolumeClaim: { claimName: "data" } }],
  },
  layer: { containers: [shell("main", fill("/big"), { resources: { limits: { "ephemeral-storage": "2Mi" } } })] },
  "empty-dir": {
    containers: [shell("main", fill("/v/big"), inVolume)],
    volumes: [{ name: "v", emptyDir: { sizeLimit: "2Mi" } }],
  },
  crash: {
    initContainers: [shell("init", "echo >> /v/runs; wc -l < /v/runs; exit 1", inVolume)],
    volumes: [{ name: "v", emptyDir: {} }],
  },
};

beforeAll(async () => {
  if (problem !== undefined) return;
  machine = createOfflineMachine(`keelson-pods-${process.pid}`);
  cluster = await startLocalCluster(
    [...smallControlPlane, "--nodes=1", "--runtime=containerd"],
    dataDir,
    machine.enter,
  );
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
  const items = [
    { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "data" }, spec: claim },
    ...Object.entries(pods).map(([name, spec]) => ({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name },
      spec: { terminationGracePeriodSeconds: 1, containers: [main], ...spec },
    })),
  ];
  const { code, err } = await cluster.kubectlApply(JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  if (code !== 0) throw new Error(err);
});

afterAll(async () => {
  await cluster?.down();
  machine?.remove();
  rmSync(dataDir, { recursive: true, force: true });
});

async function kubectl(...args: string[]): Promise<string> {
  const { code, out, err } = await cluster.kubectl(...args);
  if (code !== 0) throw new Error(`kubectl ${args.join(" ")}: ${err}`);
  return out.trim();
}

const read = async (name: string): Promise<Pod> => JSON.parse(await kubectl("get", "pod", name, "-o", "json")) as Pod;
const exec = (pod: string, container: string, script: string) =>
  kubectl("exec", pod, "-c", container, "--", "sh", "-c", script);
const condition = ({ status }: Pod, type: string) => status?.conditions?.find((one) => one.type === type);
const isReady = (pod: Pod): boolean => condition(pod, "Ready")?.status === "True";
const mainOf = ({ status }: Pod) => status?.containerStatuses?.[0];
const initOf = ({ status }: Pod) => status?.initContainerStatuses?.[0];

function until(name: string, holds: (pod: Pod) => boolean, limitMs = 60_000): Promise<Pod> {
  const look = async (): Promise<Pod> => {
    const pod = await read(name);
    if (!holds(pod)) throw new Error(JSON.stringify(pod.status));
    return pod;
  };
  return eventually(`pod ${name}`, look, limitMs);
}

async function onNode(...command: string[]): Promise<string> {
  const [program = "", ...words] = cluster.report.nodes[0]?.enter ?? [];
  return (await cluster.run(program, [...words, ...command])).out.trim();
}

describe.skipIf(problem !== undefined)("pods on a real node", () => {
  test("runAsNonRoot stops runAsUser 0", async () => {
    const pod = await until("root", (one) => mainOf(one)?.state?.waiting?.reason === "CreateContainerConfigError");
    expect(mainOf(pod)?.state?.waiting?.message).toContain("breaks non-root policy");
  });

  test("runAsGroup alone runs as the image's user, and windowsOptions have no effect", async () => {
    await until("group", isReady);
    expect(await exec("group", "main", "echo $(id -u):$(id -g)")).toBe("0:7");
  });

  test("an unsafe sysctl is forbidden", async () => {
    expect((await until("unsafe", ({ status }) => status?.phase === "Failed")).status?.reason).toBe("SysctlForbidden");
  });

  test("a crashing sidecar makes the pod unready and leaves it initialized", async () => {
    await until("sidecar", isReady);
    await exec("sidecar", "main", "touch /v/crash");
    const pod = await until("sidecar", (one) => initOf(one)?.state?.waiting?.reason === "CrashLoopBackOff");
    expect([isReady(pod), condition(pod, "Initialized")?.status]).toEqual([false, "True"]);
  });

  test("Ready follows a readiness gate", async () => {
    for (const status of ["True", "False", "True"]) {
      const patch = { status: { conditions: [{ type: "example.com/gate", status }] } };
      await kubectl("patch", "pod", "gate", "--subresource=status", "-p", JSON.stringify(patch));
      expect(
        mainOf(await until("gate", (pod) => mainOf(pod)?.ready === true && condition(pod, "Ready")?.status === status))
          ?.restartCount,
      ).toBe(0);
    }
  });

  test("the next container waits for a sidecar's postStart hook", async () => {
    await eventually("the sidecar", () => exec("hook", "side", "sleep 2; echo runs"));
    const pod = await read("hook");
    expect([pod.status?.phase, mainOf(pod)?.containerID]).toEqual(["Pending", undefined]);
    await exec("hook", "side", "touch /tmp/go");
    await until("hook", isReady);
  });

  test("a host port answers again after the sandbox has died", async () => {
    const url = `http://${cluster.report.nodes[0]?.address}:${hostPort}/`;
    const answer = async () =>
      (await cluster.run("curl", ["--silent", "--max-time", "2", url])).out.trim() || undefined;
    await until("port", isReady);
    expect(await eventually("the first answer", answer)).toBe("port");
    await cluster.kubectl("exec", "port", "--", "kill", "1"); // ends the exec too
    await until("port", (pod) => isReady(pod) && (mainOf(pod)?.restartCount ?? 0) > 0);
    expect(await eventually("an answer from the new sandbox", answer)).toBe("port");
  });

  test("/var/log/containers links to a container's log", async () => {
    const { metadata, status } = await until("group", isReady);
    const id = status?.containerStatuses?.[0]?.containerID?.replace("containerd://", "");
    expect(await onNode("readlink", "-e", `/var/log/containers/group_default_main-${id}.log`)).toBe(
      `/var/log/pods/default_group_${metadata?.uid}/main/0.log`,
    );
  });

  test("the node reports its disk's size, and evicts pods that exceed their storage limits", async () => {
    const size = await kubectl("get", "node", "node-1", "-o", "jsonpath={.status.capacity.ephemeral-storage}");
    const [quantity, { blocks, bsize }] = [parseQuantity(size), statfsSync(dataDir)];
    expect(quantity && quantityValue(quantity)).toBe(blocks * bsize);
    const evicted = async (name: string) =>
      (await until(name, ({ status }) => status?.reason === "Evicted")).status?.message;
    expect(await evicted("layer")).toContain("exceeds the total limit of containers 2Mi");
    expect(await evicted("empty-dir")).toContain('EmptyDir volume "v" exceeds the limit "2Mi"');
  });

  test("logs --previous shows the last crash, and a new image ends the backoff", async () => {
    const isWaitingLong = (pod: Pod) => /^back-off (40s|\d+m)/.test(initOf(pod)?.state?.waiting?.message ?? "");
    const seen = initOf(await read("crash"))?.restartCount ?? 0;
    // A backoff that has only just begun.
    const pod = await until("crash", (one) => isWaitingLong(one) && (initOf(one)?.restartCount ?? 0) > seen, 200_000);
    const restarts = initOf(pod)?.restartCount ?? 0;
    expect(await kubectl("logs", "crash", "-c", "init", "--previous")).toBe(String(restarts + 1));
    await onNode("ctr", "-n", "k8s.io", "images", "tag", image, "keelson.local/web:2");
    await kubectl("set", "image", "pod/crash", "init=keelson.local/web:2");
    const next = await until("crash", (one) => (initOf(one)?.restartCount ?? 0) > restarts, 20_000);
    expect(next.spec?.initContainers?.[0]?.image).toBe("keelson.local/web:2");
  }, 240_000);

  test("a kubelet restart changes nothing for a pod with probes", async () => {
    const before = await until("probes", isReady);
    await exec("probes", "main", "touch /tmp/started");
    await cluster.killHard("node-1");
    await eventually("the new kubelet", () => exec("probes", "main", "sleep 8; echo runs"), 60_000);
    const after = await read("probes");
    expect([condition(after, "Ready"), mainOf(after)?.restartCount]).toEqual([condition(before, "Ready"), 0]);
  });

  test("a pod keeps a deleted claim across a node restart", async () => {
    await until("claim", isReady);
    await exec("claim", "main", "echo kept > /v/file");
    await kubectl("delete", "pvc", "data", "--wait=false");
    for (const action of [["stop", "--force"], ["start"]])
      expect(
        (await cluster.run(process.execPath, [cliMain, "node", ...action, "node-1", "--data-dir", dataDir])).code,
      ).toBe(0);
    await until("claim", (pod) => isReady(pod) && (mainOf(pod)?.restartCount ?? 0) > 0);
    expect(await exec("claim", "main", "cat /v/file")).toBe("kept");
  });
});
