// The workloads of upstream's scheduler_perf, with the same numbers of nodes and pods, requests, labels and
// constraints. Pods that upstream creates at intervals are created here per number of measured pods, as at 1,000 pods a
// second, so that the workload does not depend on the machine's speed.
import type { Node, Pod, PodSpec, Service } from "@keelson/api";

export type Template = {
  readonly namespace: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly cpu?: string;
  readonly spec?: Partial<PodSpec>;
};

/** Comes and stays, or takes the place of the one before it, with every `everyPods` measured pods. */
export type Churn = { readonly everyPods: number; readonly pod: Template; readonly isReplaced: boolean };

export type Shape = {
  readonly name: string;
  /** Pods a second at 5,000 nodes. */
  readonly wanted: number;
  readonly nodes: number;
  readonly placed: { readonly count: number; readonly pod: Template };
  readonly measured: { readonly count: number; readonly pod: Template };
  /** Nodes take turns. */
  readonly zones?: readonly string[];
  readonly services?: readonly Service[];
  readonly churn?: Churn;
};

export type Result = {
  readonly seconds: number;
  /** Of the scheduler. */
  readonly cpuSeconds: number;
  /** Of a decision. */
  readonly p99Ms: number;
  /** Of API server and store, where there are any. */
  readonly serverCpuSeconds?: number;
};

const host = "kubernetes.io/hostname";
const zone = "topology.kubernetes.io/zone";
const moons = ["moon-1", "moon-2", "moon-3"];
const namespaces = ["sched-1", "sched-0"];

const plain: Template = { namespace: "default" };
const stuck: Template = { namespace: "default", cpu: "9", spec: { priority: 10 } };

function near(color: string, topologyKey: string): NonNullable<PodSpec["affinity"]>["podAffinity"] {
  return { requiredDuringSchedulingIgnoredDuringExecution: [termOf(color, topologyKey)] };
}

function rather(color: string): NonNullable<PodSpec["affinity"]>["podAffinity"] {
  return { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, podAffinityTerm: termOf(color, host) }] };
}

function termOf(color: string, topologyKey: string) {
  return { labelSelector: { matchLabels: { color } }, topologyKey, namespaces };
}

function colored(color: string, affinity: NonNullable<PodSpec["affinity"]>): (namespace: string) => Template {
  return (namespace) => ({ namespace, labels: { color }, spec: { affinity } });
}

const apart = colored("green", { podAntiAffinity: near("green", host) });
const together = colored("blue", { podAffinity: near("blue", zone) });
const ratherTogether = colored("red", { podAffinity: rather("red") });
const ratherApart = colored("yellow", { podAntiAffinity: rather("yellow") });

function spread(whenUnsatisfiable: "DoNotSchedule" | "ScheduleAnyway"): Template {
  const labelSelector = { matchLabels: { color: "blue" } };
  const topologySpreadConstraints = [{ maxSkew: 5, topologyKey: zone, whenUnsatisfiable, labelSelector }];
  return { namespace: "default", labels: { color: "blue" }, spec: { topologySpreadConstraints } };
}

const inZones: Template = {
  namespace: "default",
  spec: {
    affinity: {
      nodeAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: {
          nodeSelectorTerms: [{ matchExpressions: [{ key: zone, operator: "In", values: ["zone1", "zone2"] }] }],
        },
      },
    },
  },
};

const web = { app: "web" };
const webService = {
  apiVersion: "v1",
  kind: "Service",
  metadata: { name: "web", namespace: "default" },
  spec: { selector: web },
} as Service;

/** Both kinds of pods alike, in a namespace each. */
function alike(
  template: (namespace: string) => Template,
  placed: number,
  measured: number,
): Pick<Shape, "placed" | "measured"> {
  return {
    placed: { count: placed, pod: template("sched-0") },
    measured: { count: measured, pod: template("sched-1") },
  };
}

const nodes = 5_000;

export const shapes: readonly Shape[] = [
  { name: "SchedulingBasic", wanted: 1_000, nodes, ...alike(() => plain, 1_000, 10_000) },
  { name: "SchedulingNodeAffinity", wanted: 1_000, nodes, zones: ["zone1"], ...alike(() => inZones, 5_000, 10_000) },
  { name: "SchedulingPodAntiAffinity", wanted: 500, nodes, ...alike(apart, 1_000, 2_000) },
  { name: "SchedulingPodAffinity", wanted: 500, nodes, zones: ["zone1"], ...alike(together, 5_000, 5_000) },
  { name: "SchedulingPreferredPodAffinity", wanted: 500, nodes, ...alike(ratherTogether, 5_000, 5_000) },
  { name: "SchedulingPreferredPodAntiAffinity", wanted: 500, nodes, ...alike(ratherApart, 5_000, 5_000) },
  {
    name: "TopologySpreading",
    wanted: 500,
    nodes,
    zones: moons,
    placed: { count: 5_000, pod: plain },
    measured: { count: 5_000, pod: spread("DoNotSchedule") },
  },
  {
    name: "PreferredTopologySpreading",
    wanted: 500,
    nodes,
    zones: moons,
    placed: { count: 5_000, pod: plain },
    measured: { count: 5_000, pod: spread("ScheduleAnyway") },
  },
  {
    name: "DefaultTopologySpreading",
    wanted: 500,
    nodes,
    zones: moons,
    services: [webService],
    placed: { count: 5_000, pod: plain },
    measured: { count: 10_000, pod: { namespace: "default", labels: web } },
  },
  {
    name: "Unschedulable",
    wanted: 1_000,
    nodes,
    ...alike(() => plain, 100, 10_000),
    churn: { everyPods: 200, pod: stuck, isReplaced: false },
  },
  {
    name: "SchedulingWithMixedChurn",
    wanted: 1_000,
    nodes,
    ...alike(() => plain, 0, 10_000),
    churn: { everyPods: 1_000, pod: stuck, isReplaced: true },
  },
  {
    name: "PreemptionBasic",
    wanted: 500,
    nodes,
    placed: { count: 20_000, pod: { namespace: "default", cpu: "900m" } },
    measured: { count: 5_000, pod: { namespace: "default", cpu: "3", spec: { priority: 10 } } },
  },
];

export function makeNode(index: number, zones: readonly string[] = []): Node {
  const name = `node-${String(index).padStart(6, "0")}`;
  const zoneName = zones[index % zones.length];
  const amounts = { cpu: "4", memory: "32Gi", pods: "110" };
  return {
    apiVersion: "v1",
    kind: "Node",
    metadata: { name, uid: name, labels: { [host]: name, ...(zoneName === undefined ? {} : { [zone]: zoneName }) } },
    spec: {},
    status: { capacity: amounts, allocatable: amounts, conditions: [{ type: "Ready", status: "True" }] },
  };
}

/** A new object each time, as it would come off the wire. */
export function makePod(name: string, template: Template, nodeName?: string): Pod {
  const requests = { cpu: template.cpu ?? "100m", memory: "500Mi" };
  const { namespace, labels = {} } = template;
  const expected = { operator: "Exists", effect: "NoExecute", tolerationSeconds: 300 };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace, uid: `uid-${name}`, labels: { ...labels }, creationTimestamp: "2026-01-01T00:00:00Z" },
    spec: {
      containers: [
        {
          name: "pause",
          image: "registry.k8s.io/pause:3.10.1",
          ports: [{ containerPort: 80 }],
          resources: { requests },
        },
      ],
      tolerations: [
        { key: "node.kubernetes.io/not-ready", ...expected },
        { key: "node.kubernetes.io/unreachable", ...expected },
      ],
      schedulerName: "default-scheduler",
      ...(template.spec === undefined ? {} : structuredClone(template.spec)),
      ...(nodeName === undefined ? {} : { nodeName }),
    },
    status: { phase: "Pending" },
  };
}
