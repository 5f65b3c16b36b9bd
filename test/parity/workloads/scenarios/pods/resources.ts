// Requests and limits: cgroups, OOM kills, in-place resize and storage limits.
import type { Pod, ResourceRequirements } from "@keelson/api";
import { idle, shell } from "../../manifests.ts";
import { podState, stateText, statusOf } from "../../pod-state.ts";
import type { Context, Scenario } from "../../scenario.ts";
import { createPod, observeEvent, prints, running, scenario, type Setup, sidecar, withVolume } from "./steps.ts";

/** Prints the CPU quota and the memory limit of the cgroup below `path`, alike for cgroup v1 and v2. */
const limitsAt = (path: string): string =>
  `cd /sys/fs/cgroup; cat .${path}/cpu.max cpu${path}/cpu.cfs_quota_us .${path}/memory.max memory${path}/memory.limit_in_bytes 2>/dev/null | awk '{print ($1 == "max" || $1 < 0 || $1 > 1e15) ? "none" : $1}' | xargs`;
const limits = limitsAt("");
const oomScore = "cat /proc/self/oom_score_adj";
const sized = (cpu: string, memory: string): ResourceRequirements => ({
  requests: { cpu: "5m", memory: "16Mi" },
  limits: { cpu, memory },
});
const fill = (path: string): string => `dd if=/dev/zero of=${path} bs=1M count=5 2>/dev/null; sleep 3600`;
const storageLimit = { resources: { limits: { "ephemeral-storage": "2Mi" } } };

/** The limits of the pod's own cgroup. The pod must be on node-1. */
async function podLimits(t: Context, { metadata }: Pod): Promise<string> {
  const found = `find /sys/fs/cgroup/memory /sys/fs/cgroup -maxdepth 7 -name pod${metadata?.uid} -print -quit 2>/dev/null`;
  const path = (await t.onNode("node-1", found)).out.trim().replace(/^\/sys\/fs\/cgroup(\/memory)?/, "");
  return (await t.onNode("node-1", limitsAt(path))).out.trim();
}

const resize = (t: Context, resources: ResourceRequirements, name = "main") =>
  t.patch("Pod", "p/resize", { spec: { [name === "main" ? "containers" : "initContainers"]: [{ name, resources }] } });
const resizeConditions = ({ status }: Pod) =>
  status?.conditions?.filter(({ type }) => type.startsWith("PodResize")) ?? [];
const resized = (t: Context, memory: string, name = "main") =>
  t.until(
    "Pod",
    "p",
    (pod) =>
      statusOf(pod, name)?.resources?.limits?.["memory"] === memory &&
      statusOf(pod, name)?.ready &&
      resizeConditions(pod).length === 0,
  );

function evicted(name: string, script: string, setup: Setup): Scenario {
  return {
    ...scenario(name, { ...setup, slow: true }, async (t) => {
      await createPod(t, script, setup);
      const pod = await t.finished("p");
      t.observe("status", [
        pod.status?.phase,
        pod.status?.reason,
        pod.status?.message,
        pod.status?.conditions?.some(({ type }) => type === "DisruptionTarget"),
      ]);
      await observeEvent(t, "Evicted");
    }),
    timeoutSeconds: 300,
  };
}

export const scenarios: readonly Scenario[] = [
  prints("a container without resources has no limits, and is killed first", `${limits}; ${oomScore}`),
  prints("a container's limits", limits, {
    fields: ["Container.resources.limits"],
    container: { resources: sized("250m", "64Mi") },
  }),
  prints(
    "a CPU request is the container's weight",
    "cd /sys/fs/cgroup; cat cpu/cpu.shares 2>/dev/null || awk '{print ($1 == 1 || $1 == 6) ? 20 : $1}' cpu.weight",
    { fields: ["ResourceRequirements.requests"], container: { resources: { requests: { cpu: "20m" } } } },
  ),
  prints("a container without resources in a Burstable pod is not killed first", oomScore, {
    spec: { initContainers: [shell("init", "true", { resources: { requests: { cpu: "5m" } } })] },
  }),
  scenario("the pod's cgroup has the sum of its containers' and sidecars' limits", {}, async (t) => {
    await t.pod("p", {
      nodeName: "node-1",
      initContainers: [shell("side", idle, { ...sidecar, resources: sized("200m", "32Mi") })],
      containers: [shell("main", idle, { resources: sized("300m", "64Mi") })],
    });
    const pod = await t.ready("p");
    t.observe("limits", await podLimits(t, pod));
    const { resources, allocatedResources } = statusOf(pod) ?? {};
    t.observe("status", [pod.status?.qosClass, resources, allocatedResources]);
  }),
  scenario("the pod's cgroup has room for the overhead of its RuntimeClass", { slow: true }, async (t) => {
    await t.create({
      kind: "RuntimeClass",
      metadata: { name: t.namespace },
      handler: "runc",
      overhead: { podFixed: { cpu: "10m", memory: "8Mi" } },
    });
    const setup = {
      spec: { nodeName: "node-1", runtimeClassName: t.namespace },
      container: { resources: sized("300m", "64Mi") },
    };
    await t.eventually("admission to know the class", () => createPod(t, idle, setup).then(() => true));
    t.observe("limits", await podLimits(t, await t.ready("p")));
  }),
  scenario(
    "pod-level limits hold for the pod and for containers without their own",
    { fields: ["PodSpec.resources"] },
    async (t) => {
      await t.pod("p", { nodeName: "node-1", resources: sized("400m", "80Mi") });
      const pod = await t.ready("p");
      t.observe("limits", [pod.status?.qosClass, await podLimits(t, pod), await t.sh("p", limits)]);
    },
  ),
  scenario("a container that exceeds its memory limit is OOMKilled", {}, async (t) => {
    await createPod(t, "sleep 2; exec dd if=/dev/zero of=/dev/null bs=200M count=1", {
      spec: { restartPolicy: "Never" },
      container: { resources: { limits: { memory: "32Mi" } } },
    });
    const pod = await t.finished("p");
    t.observe("state", [pod.status?.phase, statusOf(pod)?.state?.terminated?.exitCode]);
  }),
  scenario("a container is resized in place, up and down", {}, async (t) => {
    await createPod(t, idle, { spec: { nodeName: "node-1" }, container: { resources: sized("300m", "64Mi") } });
    await t.ready("p");
    for (const [cpu, memory] of [
      ["600m", "96Mi"],
      ["200m", "48Mi"],
    ] as const) {
      await resize(t, sized(cpu, memory));
      const pod = await resized(t, memory);
      t.observe(memory, [podState(pod), await t.sh("p", limits), await podLimits(t, pod)]);
    }
  }),
  scenario("a sidecar is resized in place", { slow: true }, async (t) => {
    await t.pod("p", { initContainers: [shell("side", idle, { ...sidecar, resources: sized("300m", "64Mi") })] });
    await t.ready("p");
    await resize(t, sized("300m", "96Mi"), "side");
    t.observe("resized", [podState(await resized(t, "96Mi", "side")), await t.sh("p", limits, "side")]);
  }),
  scenario(
    "a resize policy restarts the container",
    { fields: ["Container.resizePolicy.resourceName", "ContainerResizePolicy.restartPolicy"] },
    async (t) => {
      const container = {
        resources: sized("300m", "64Mi"),
        resizePolicy: [{ resourceName: "memory", restartPolicy: "RestartContainer" }],
      };
      await createPod(t, idle, { spec: { nodeName: "node-1", terminationGracePeriodSeconds: 60 }, container });
      await t.ready("p");
      await resize(t, sized("300m", "96Mi"));
      await running(t, "main", 1);
      const pod = await resized(t, "96Mi");
      t.observe("resized", [podState(pod), await t.sh("p", limits), await podLimits(t, pod)]);
    },
  ),
  scenario("a resize beyond the node is infeasible, also when the container restarts", { slow: true }, async (t) => {
    await createPod(t, "until rm /tmp/exit 2>/dev/null; do sleep 0.5; done", {
      container: { resources: sized("300m", "64Mi") },
    });
    await t.ready("p");
    const isAdmitted = await resize(t, { requests: { cpu: "4000" }, limits: { cpu: "4000", memory: "96Mi" } }).then(
      () => true,
      (error: unknown) => (String(error).includes("enough allocatable resources") ? false : Promise.reject(error)),
    );
    const pod = await t.until("Pod", "p", (one) => !isAdmitted || resizeConditions(one).length > 0);
    t.observe(
      "conditions",
      resizeConditions(pod).map(({ type, status, reason, message }) => [
        type,
        status,
        reason,
        message?.replace(/capacity: \d+/, "…"),
      ]),
    );
    await t.sh("p", "touch /tmp/exit");
    const { resources, allocatedResources } = statusOf(await running(t, "main", 1)) ?? {};
    t.observe("restarted", [resources, allocatedResources, await t.sh("p", limits)]);
  }),
  scenario("a memory limit is not lowered below the usage", { slow: true }, async (t) => {
    await createPod(t, `dd if=/dev/zero of=/dev/shm/f bs=1M count=40 2>/dev/null; echo full; ${idle}`, {
      container: { resources: sized("500m", "96Mi") },
    });
    await t.eventually("the memory to be used", () => t.logs("p"));
    await t.ready("p");
    await resize(t, sized("500m", "20Mi"));
    const pod = await t.until("Pod", "p", (one) => resizeConditions(one).some(({ reason }) => reason === "Error"));
    t.observe("state", [
      stateText(statusOf(pod)?.state),
      statusOf(pod)?.restartCount,
      resizeConditions(pod).map(({ type }) => type),
      await t.sh("p", limits),
    ]);
  }),
  scenario("a downward API volume follows a resize", { slow: true }, async (t) => {
    const items = [
      { path: "memory", resourceFieldRef: { containerName: "main", resource: "limits.memory", divisor: "1Mi" } },
    ];
    await createPod(
      t,
      idle,
      withVolume({ downwardAPI: { items } }, { container: { resources: sized("300m", "64Mi") } }),
    );
    await t.ready("p");
    await resize(t, sized("300m", "96Mi"));
    t.observe("file", await t.eventually("the update", () => t.sh("p", "grep -v 64 /v/memory")));
  }),
  evicted("a pod is evicted for its writable layer", fill("/big"), { container: storageLimit }),
  evicted(
    "a pod is evicted for an emptyDir's sizeLimit",
    fill("/v/big"),
    withVolume({ emptyDir: { sizeLimit: "2Mi" } }),
  ),
  evicted("a pod is evicted for its logs", "yes | head -c 400000; sleep 3600", { container: storageLimit }),
  scenario("a node's allocatable storage is less than its capacity", {}, async (t) => {
    const { capacity = {}, allocatable = {} } = (await t.get("Node", "node-1")).status ?? {};
    const bytes = (text = ""): number => Number.parseInt(text, 10) * (text.endsWith("Ki") ? 1_024 : 1);
    t.observe("less", bytes(allocatable["ephemeral-storage"]) < bytes(capacity["ephemeral-storage"]));
  }),
];
