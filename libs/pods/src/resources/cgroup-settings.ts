// Computes the settings of the pod-level and QoS-level cgroups, so that CPU is shared according to requests. Renders
// them for cgroup v1, cgroup v2 and systemd.
import { qosClassOf, type Pod } from "@keelson/api";
import { amountsOfPod, type ResourceAmounts } from "./amounts.ts";

export type CgroupSettings = {
  readonly cpuShares: number;
  /** Millicores; 0 means no limit. */
  readonly cpuLimit: number;
  /** 0: no limit. */
  readonly memoryLimitBytes: number;
};

/** A cgroup file. In cgroup v1 each controller has its own hierarchy. */
export type CgroupFile = { readonly controller: "cpu" | "memory"; readonly name: string; readonly text: string };

export const cpuSharesMin = 2;
const sharesOfOneCpu = 1024;
export const cpuPeriodUs = 100_000;
/** The kernel's minimum. */
const cpuQuotaMinUs = 1_000;
const sharesMax = 262_144;
const weightMax = 10_000;

export function cpuShares(milli: number): number {
  return Math.min(sharesMax, Math.max(cpuSharesMin, Math.floor((milli * sharesOfOneCpu) / 1000)));
}

export function cpuQuotaUs(milli: number): number {
  return Math.max(cpuQuotaMinUs, (milli * cpuPeriodUs) / 1000);
}

export function podCgroupSettings(pod: Pod): CgroupSettings {
  const { cpuRequest, cpuLimit, memoryLimitBytes }: ResourceAmounts = amountsOfPod(pod);
  return { cpuShares: cpuShares(cpuRequest), cpuLimit, memoryLimitBytes };
}

/** Settings of the Burstable and BestEffort QoS cgroups, given all pods of the node. */
export function qosCgroupSettings(pods: readonly Pod[]): Readonly<Record<"burstable" | "besteffort", CgroupSettings>> {
  const burstable = pods.filter((pod) => qosClassOf(pod) === "Burstable").map((pod) => amountsOfPod(pod).cpuRequest);
  const shared = (milli: number): CgroupSettings => ({ cpuShares: cpuShares(milli), cpuLimit: 0, memoryLimitBytes: 0 });
  return { burstable: shared(burstable.reduce((sum, milli) => sum + milli, 0)), besteffort: shared(0) };
}

/** The files to write for cgroup v1 or v2 (cgroups(7)). */
export function cgroupFiles(version: 1 | 2, settings: CgroupSettings): readonly CgroupFile[] {
  const { cpuLimit, memoryLimitBytes } = settings;
  const quota = cpuLimit === 0 ? undefined : cpuQuotaUs(cpuLimit);
  if (version === 2)
    return [
      { controller: "cpu", name: "cpu.weight", text: String(cpuWeight(settings.cpuShares)) },
      { controller: "cpu", name: "cpu.max", text: `${quota ?? "max"} ${cpuPeriodUs}` },
      { controller: "memory", name: "memory.max", text: memoryLimitBytes === 0 ? "max" : String(memoryLimitBytes) },
    ];
  const bytes = memoryLimitBytes === 0 ? -1 : memoryLimitBytes;
  return [
    { controller: "cpu", name: "cpu.shares", text: String(settings.cpuShares) },
    { controller: "cpu", name: "cpu.cfs_period_us", text: String(cpuPeriodUs) },
    { controller: "cpu", name: "cpu.cfs_quota_us", text: String(quota ?? -1) },
    { controller: "memory", name: "memory.limit_in_bytes", text: String(bytes) },
  ];
}

/** Slice properties (systemd.resource-control(5)). systemd would overwrite direct writes to the cgroup files. */
export function sliceProperties({ cpuLimit, cpuShares: shares, memoryLimitBytes }: CgroupSettings): readonly string[] {
  return [
    `CPUWeight=${cpuWeight(shares)}`,
    `CPUQuota=${cpuLimit === 0 ? "" : `${Math.max(1, Math.ceil(cpuLimit / 10))}%`}`,
    `MemoryMax=${memoryLimitBytes === 0 ? "infinity" : memoryLimitBytes}`,
  ];
}

/** Upstream's conversion from shares. */
function cpuWeight(shares: number): number {
  return Math.floor(1 + ((shares - cpuSharesMin) * (weightMax - 1)) / (sharesMax - cpuSharesMin));
}
