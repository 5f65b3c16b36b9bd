// The kubelet's `/metrics/cadvisor`, with cAdvisor's names and labels. There is a series for each container, for each pod
// (without `container` and `image`), and for the node (`id="/"`). Network series belong to pods.
import { type Labels, metricFamily, type Sample } from "./exposition.ts";
import type { CgroupStats, DiskStats, InterfaceStats, Traffic } from "./kernel-stats.ts";
import { type NodeStalls, stallResources, type Stalls } from "./pressure-stalls.ts";
import { sum } from "./summary.ts";
import type { ContainerUsage, Usage, UsageReport } from "./usage.ts";

export type ContainerDetails = {
  /** The path of its cgroup. */
  readonly id: string;
  readonly image: string;
  /** Undefined for a simulated container, and for one that has just ended. */
  readonly cgroup: CgroupStats | undefined;
};

export type PodDetails = {
  readonly id: string;
  readonly interfaces: readonly InterfaceStats[];
  /** By container ID. */
  readonly containers: ReadonlyMap<string, ContainerDetails>;
};

export type CadvisorInput = {
  readonly report: UsageReport;
  /** By pod UID. A pod without an entry is left out. */
  readonly pods: ReadonlyMap<string, PodDetails>;
  readonly machine: { readonly cpus: number; readonly memoryBytes: number };
  readonly stalls?: NodeStalls | undefined;
};

type Group = { readonly labels: Labels; readonly usage: Usage; readonly stalls: Stalls | undefined };
type Container = Group & { readonly usage: ContainerUsage; readonly cgroup: CgroupStats | undefined };
type Pod = Group & { readonly interfaces: readonly InterfaceStats[] };
type Family<From> = readonly [name: string, help: string, value: (from: From) => number | undefined];

const usageFamilies: readonly Family<Usage>[] = [
  ["cpu_usage_seconds_total", "CPU time in core-seconds.", (usage) => usage.cpuNanoseconds / 1e9],
  ["memory_working_set_bytes", "Working set in bytes.", (usage) => usage.workingSetBytes],
  ["memory_rss", "Anonymous memory in bytes.", (usage) => usage.rssBytes],
];

const containerFamilies: readonly Family<Container>[] = [
  ["start_time_seconds", "Start time since the Unix epoch.", ({ usage }) => Math.floor(usage.startedMs / 1000)],
  ["fs_usage_bytes", "Size of the writable layer in bytes.", ({ usage }) => usage.writtenBytes],
  ["memory_usage_bytes", "Memory in bytes, including the page cache.", ({ cgroup }) => cgroup?.usageBytes],
  ["memory_cache", "Page cache in bytes.", ({ cgroup }) => cgroup?.cacheBytes],
  ["memory_swap", "Swap in bytes.", ({ cgroup }) => cgroup?.swapBytes],
];

/** Only a container with a CPU limit has periods. */
const throttlingFamilies: readonly Family<CgroupStats>[] = [
  ["cpu_cfs_periods_total", "Periods in which the CPU limit was enforced.", (cgroup) => cgroup.periods],
  ["cpu_cfs_throttled_periods_total", "Periods in which it was throttled.", (cgroup) => cgroup.throttledPeriods],
  ["cpu_cfs_throttled_seconds_total", "Time for which it was throttled.", (cgroup) => cgroup.throttledSeconds],
];

const diskFamilies: readonly Family<DiskStats>[] = [
  ["fs_reads_total", "Completed reads.", (disk) => disk.reads],
  ["fs_writes_total", "Completed writes.", (disk) => disk.writes],
  ["fs_reads_bytes_total", "Bytes read.", (disk) => disk.readBytes],
  ["fs_writes_bytes_total", "Bytes written.", (disk) => disk.writtenBytes],
];

const trafficFamilies: readonly Family<Traffic>[] = [
  ["bytes_total", "Bytes.", (traffic) => traffic.bytes],
  ["packets_total", "Packets.", (traffic) => traffic.packets],
  ["packets_dropped_total", "Dropped packets.", (traffic) => traffic.dropped],
  ["errors_total", "Errors.", (traffic) => traffic.errors],
];

const stallFamilies: readonly Family<Stalls>[] = stallResources.flatMap((name): readonly Family<Stalls>[] => [
  [
    `pressure_${name}_stalled_seconds_total`,
    "Time in which all tasks waited.",
    ({ [name]: psi }) => psi && psi.full.total / 1e6,
  ],
  [
    `pressure_${name}_waiting_seconds_total`,
    "Time in which some task waited.",
    ({ [name]: psi }) => psi && psi.some.total / 1e6,
  ],
]);

export function cadvisorMetrics(input: CadvisorInput): string {
  const { containers, pods } = groupsOf(input);
  const node = { labels: labelsOf({ id: "/" }), usage: input.report.node, stalls: input.stalls?.node };
  const throttled = containers.flatMap(({ labels, cgroup }) => (cgroup?.periods ? [[labels, cgroup] as const] : []));
  const disks = containers.flatMap(({ labels, cgroup }) =>
    (cgroup?.disks ?? []).map((disk) => [{ ...labels, device: disk.device }, disk] as const),
  );
  const network = (["receive", "transmit"] as const).map((way) => {
    const links = pods.flatMap(({ labels, interfaces }) =>
      interfaces.map((link) => [{ ...labels, interface: link.name }, link[way]] as const),
    );
    return render(trafficFamilies, links, `network_${way}_`);
  });
  const machine = (value: number): readonly Sample[] => [{ labels: {}, value }];
  return [
    render(
      usageFamilies,
      [node, ...pods, ...containers].map(({ labels, usage }) => [labels, usage] as const),
    ),
    render(
      containerFamilies,
      containers.map((container) => [container.labels, container] as const),
    ),
    render(
      input.stalls === undefined ? [] : stallFamilies,
      [node, ...pods, ...containers].map(({ labels, stalls = {} }) => [labels, stalls] as const),
    ),
    render(throttlingFamilies, throttled),
    render(diskFamilies, disks),
    ...network,
    metricFamily("machine_cpu_cores", "gauge", "Logical CPU cores.", machine(input.machine.cpus)),
    metricFamily("machine_memory_bytes", "gauge", "Installed memory in bytes.", machine(input.machine.memoryBytes)),
  ].join("");
}

function groupsOf({ report, pods: details, stalls }: CadvisorInput): { containers: Container[]; pods: Pod[] } {
  const [containers, pods]: [Container[], Pod[]] = [[], []];
  for (const [uid, usages] of Map.groupBy(report.containers, ({ pod }) => pod.uid)) {
    const pod = details.get(uid);
    if (pod === undefined) continue;
    const names = { namespace: usages[0]?.pod.namespace ?? "", pod: usages[0]?.pod.name ?? "" };
    pods.push({
      labels: labelsOf({ ...names, id: pod.id }),
      usage: sum(usages),
      stalls: stalls?.pods.get(uid),
      interfaces: pod.interfaces,
    });
    for (const usage of usages) {
      const container = pod.containers.get(usage.id);
      if (container === undefined) continue;
      const { id, image, cgroup } = container;
      containers.push({
        labels: labelsOf({ ...names, container: usage.name, id, image, name: usage.id }),
        usage,
        stalls: stalls?.containers.get(usage.id),
        cgroup,
      });
    }
  }
  return { containers, pods };
}

function labelsOf(known: Labels): Labels {
  return { container: "", id: "", image: "", name: "", namespace: "", pod: "", ...known };
}

function render<From>(
  families: readonly Family<From>[],
  rows: readonly (readonly [Labels, From])[],
  prefix = "",
): string {
  const texts = families.map(([name, help, value]) => {
    const samples = rows.map(([labels, from]) => ({ labels, value: value(from) }));
    return metricFamily(`container_${prefix}${name}`, name.endsWith("_total") ? "counter" : "gauge", help, samples);
  });
  return texts.join("");
}
