// The last minutes of a node's CPU and memory usage, for charts in a cluster without a metrics database. The samples of a
// deleted pod stay until they are too old.
import type { Pod } from "@keelson/api";
import type { Usage, UsageReport } from "./usage.ts";

export type UsagePoint = readonly [atMs: number, cpuCores: number, memoryBytes: number];

export type RecentContainer = {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly workloads: readonly string[];
  readonly points: UsagePoint[];
};

/** The kubelet's `/stats/recent`. */
export type RecentUsageDocument = {
  readonly node: readonly UsagePoint[];
  readonly containers: readonly RecentContainer[];
};

export class RecentUsage {
  readonly #keptMs: number;
  readonly #node: UsagePoint[] = [];
  readonly #containers = new Map<string, RecentContainer>();

  constructor(keptMs: number) {
    this.#keptMs = keptMs;
  }

  add({ node, containers }: UsageReport, pods: readonly Pod[]): void {
    const byUid = new Map(pods.map((pod) => [pod.metadata?.uid, pod]));
    const append = (points: UsagePoint[], { nanoCores, workingSetBytes }: Usage): void => {
      if (nanoCores !== undefined) points.push([node.atMs, nanoCores / 1e9, workingSetBytes]);
    };
    append(this.#node, node);
    for (const usage of containers) {
      const { uid, namespace, name: pod } = usage.pod;
      const key = `${uid}/${usage.name}`;
      const known = this.#containers.get(key) ?? {
        namespace,
        pod,
        container: usage.name,
        workloads: workloadsOf(byUid.get(uid)),
        points: [],
      };
      this.#containers.set(key, known);
      append(known.points, usage);
    }
    const trim = (points: UsagePoint[]): void => {
      while ((points[0]?.[0] ?? Infinity) < node.atMs - this.#keptMs) points.shift();
      // After the clock was set back, some earlier samples are in the future.
      points.splice(0, points.length, ...points.filter(([atMs]) => atMs <= node.atMs));
    };
    trim(this.#node);
    for (const [key, { points }] of this.#containers) {
      trim(points);
      if (points.length === 0) this.#containers.delete(key);
    }
  }

  /** The node, and the containers of one namespace. */
  read(namespace: string): RecentUsageDocument {
    return {
      node: this.#node,
      containers: [...this.#containers.values()].filter((one) => one.namespace === namespace),
    };
  }
}

/** `Kind/name` of the pod's controller, and of the Deployment or CronJob that the controller's generated name reveals. */
export function workloadsOf(pod: Pod | undefined): readonly string[] {
  const owner = pod?.metadata?.ownerReferences?.find(({ controller }) => controller === true);
  if (owner === undefined) return [];
  const { kind, name } = owner;
  const [, stem, suffix = ""] = /^(.+)-([^-]+)$/.exec(name) ?? [];
  const workloads = [`${kind}/${name}`];
  if (kind === "ReplicaSet" && suffix === pod?.metadata?.labels?.["pod-template-hash"])
    workloads.push(`Deployment/${stem}`);
  if (kind === "Job" && /^\d{8,}$/.test(suffix)) workloads.push(`CronJob/${stem}`);
  return workloads;
}
