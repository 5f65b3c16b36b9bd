// Computes the settings of the pod-level and QoS-level cgroups, so that CPU is shared according to requests. Renders
// them for cgroup v1, cgroup v2 and systemd.
import { qosClassOf, type Pod } from "@keelson/api";
import { amountsOfPod, type ResourceAmounts } from "./amounts.ts";

/** Only cgroup v2 has these. */
export type MemoryQosSettings = {
  readonly memoryMinBytes?: number;
  readonly memoryLowBytes?: number;
  /** 0: no throttling. */
  readonly memoryHighBytes?: number;
};

export type CgroupSettings = MemoryQosSettings & {
  readonly cpuShares: number;
  /** Millicores; 0 means no limit. */
  readonly cpuLimit: number;
  /** 0: no limit. */
  readonly memoryLimitBytes: number;
  /** 0: no limit. */
  readonly pidsMax?: number | undefined;
  /** Limits in bytes, by the kernel's name of the page size, such as `2MB`. */
  readonly hugePages?: Readonly<Record<string, number>>;
};

/** A cgroup file. In cgroup v1 each controller has its own hierarchy. */
export type CgroupFile = {
  readonly controller: "cpu" | "memory" | "pids" | "hugetlb";
  readonly name: string;
  readonly text: string;
  /** Older kernels lack it. */
  readonly isOptional?: boolean;
};

const cpuSharesMin = 2;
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

/** The files to write for cgroup v1 or v2 (cgroups(7)). A setting that is left out stays as it is. */
export function cgroupFiles(version: 1 | 2, settings: Partial<CgroupSettings>): readonly CgroupFile[] {
  const { cpuShares: shares, cpuLimit, memoryLimitBytes, pidsMax, hugePages = {} } = settings;
  const files: CgroupFile[] = [];
  const add = (controller: CgroupFile["controller"], name: string, value: number | string): void =>
    void files.push({ controller, name: `${controller}.${name}`, text: String(value) });
  const [limit, unlimited] = version === 2 ? ["max", "max"] : ["limit_in_bytes", "-1"];
  if (shares !== undefined && version === 2) add("cpu", "weight", cpuWeight(shares));
  if (shares !== undefined && version === 1) add("cpu", "shares", shares);
  if (cpuLimit !== undefined) {
    const quota = cpuLimit === 0 ? unlimited : cpuQuotaUs(cpuLimit);
    if (version === 2) add("cpu", "max", `${quota} ${cpuPeriodUs}`);
    else {
      add("cpu", "cfs_period_us", cpuPeriodUs);
      add("cpu", "cfs_quota_us", quota);
    }
  }
  if (memoryLimitBytes !== undefined) add("memory", limit, memoryLimitBytes || unlimited);
  const { memoryMinBytes, memoryLowBytes, memoryHighBytes } = version === 2 ? settings : {};
  if (memoryMinBytes !== undefined) add("memory", "min", memoryMinBytes);
  if (memoryLowBytes !== undefined) add("memory", "low", memoryLowBytes);
  if (memoryHighBytes !== undefined) add("memory", "high", memoryHighBytes || "max");
  if (pidsMax !== undefined) add("pids", "max", pidsMax || "max");
  for (const [size, bytes] of Object.entries(hugePages)) {
    const text = BigInt(bytes).toString();
    add("hugetlb", `${size}.${limit}`, text);
    files.push({ controller: "hugetlb", name: `hugetlb.${size}.rsvd.${limit}`, text, isOptional: true });
  }
  return files;
}

/** Slice properties (systemd.resource-control(5)). Without them, systemd would overwrite the cgroup files when it reloads. */
export function sliceProperties(settings: Partial<CgroupSettings>, version: 1 | 2 = 2): readonly string[] {
  const { cpuShares: shares, cpuLimit, memoryLimitBytes, pidsMax } = settings;
  const properties: string[] = [];
  if (shares !== undefined) properties.push(version === 2 ? `CPUWeight=${cpuWeight(shares)}` : `CPUShares=${shares}`);
  if (cpuLimit !== undefined)
    properties.push(`CPUQuota=${cpuLimit === 0 ? "" : `${Math.max(1, Math.ceil(cpuLimit / 10))}%`}`);
  if (memoryLimitBytes !== undefined)
    properties.push(`${version === 2 ? "MemoryMax" : "MemoryLimit"}=${memoryLimitBytes || "infinity"}`);
  const { memoryMinBytes, memoryLowBytes, memoryHighBytes } = version === 2 ? settings : {};
  if (memoryMinBytes !== undefined) properties.push(`MemoryMin=${memoryMinBytes}`);
  if (memoryLowBytes !== undefined) properties.push(`MemoryLow=${memoryLowBytes}`);
  if (memoryHighBytes !== undefined) properties.push(`MemoryHigh=${memoryHighBytes || "infinity"}`);
  if (pidsMax !== undefined) properties.push(`TasksMax=${pidsMax || "infinity"}`);
  return properties;
}

/** Upstream's conversion from shares. */
function cpuWeight(shares: number): number {
  return Math.floor(1 + ((shares - cpuSharesMin) * (weightMax - 1)) / (sharesMax - cpuSharesMin));
}
