// The kubelet's flags for reserving the host's resources and limiting those of pods.
import { type MemoryQos, parseReservation, type Reservation, totalReservation } from "@keelson/pods";
import type { FlagSpec, FlagValues } from "@keelson/process";
import { cpuConfigOf, cpuFlags, type StaticCpuPolicy } from "../cpus/flags.ts";

const enforceable = [
  "pods",
  "kube-reserved",
  "system-reserved",
  "kube-reserved-compressible",
  "system-reserved-compressible",
  "none",
];

export const resourceFlags = {
  ...cpuFlags,
  "kube-reserved": {
    kind: "list",
    default: [],
    help: "resources kept from pods for the cluster's own processes, e.g. cpu=250m,memory=1Gi,ephemeral-storage=1Gi,pid=1000",
  },
  "system-reserved": { kind: "list", default: [], help: "resources kept from pods for the operating system" },
  "enforce-node-allocatable": {
    kind: "list",
    default: ["pods"],
    help: `which cgroups get limits: ${enforceable.join(", ")}`,
  },
  "kube-reserved-cgroup": { kind: "string", default: "", help: "existing cgroup on which --kube-reserved is enforced" },
  "system-reserved-cgroup": {
    kind: "string",
    default: "",
    help: "existing cgroup on which --system-reserved is enforced",
  },
  "pod-max-pids": {
    kind: "int",
    default: -1,
    min: -1,
    max: 4_194_304,
    help: "maximum number of processes and threads per pod; -1 for no limit",
  },
  "single-process-oom-kill": {
    kind: "bool",
    default: false,
    help: "with cgroup v2, let the OOM killer end one process instead of its whole container",
  },
  "swap-behavior": {
    kind: "string",
    default: "NoSwap",
    oneOf: ["NoSwap", "LimitedSwap"],
    help: "LimitedSwap gives Burstable containers swap in proportion to their memory request; needs cgroup v2",
  },
  "memory-reservation-policy": {
    kind: "string",
    default: "None",
    oneOf: ["None", "TieredReservation"],
    help: "TieredReservation protects requested memory with memory.min (Guaranteed) and memory.low (Burstable); needs cgroup v2",
  },
  "memory-throttling-factor": {
    kind: "string",
    default: undefined,
    help: "sets memory.high at this share of the way from a container's request to its limit, e.g. 0.9; needs cgroup v2",
  },
  "user-namespace-ids-per-pod": {
    kind: "int",
    default: 65_536,
    min: 65_536,
    max: 2 ** 32 - 65_536,
    help: "user and group IDs of each pod with hostUsers: false; a multiple of 65536",
  },
  "fail-cgroupv1": { kind: "bool", default: false, help: "do not start if the host has cgroup v1" },
  "fail-swap-on": { kind: "bool", default: false, help: "do not start if the host has swap" },
  "oom-score-adj": { kind: "int", default: -999, min: -1_000, max: 1_000, help: "oom_score_adj of the kubelet" },
  "set-kernel-tunables": {
    kind: "bool",
    default: false,
    help: "set the host's sysctls that upstream's kubelet sets, such as vm.overcommit_memory and kernel.panic",
  },
  "protect-kernel-defaults": { kind: "bool", default: false, help: "do not start if those sysctls have other values" },
} as const satisfies FlagSpec;

export type ResourceConfig = {
  /** Both reservations together. */
  readonly reserved: Reservation;
  readonly enforcesPods: boolean;
  /** The reservations that are enforced, with the path of their cgroup. */
  readonly reservedCgroups: readonly { readonly path: string; readonly reservation: Reservation }[];
  /** 0: no limit. */
  readonly podPidsMax: number;
  readonly singleProcessOomKill: boolean;
  readonly limitedSwap: boolean;
  readonly failSwapOn: boolean;
  readonly failCgroupV1?: boolean;
  /** Undefined: memory is neither protected nor throttled. */
  readonly memoryQos?: MemoryQos | undefined;
  readonly idsPerPod?: number;
  /** Undefined: no container gets exclusive CPUs. */
  readonly staticCpus?: StaticCpuPolicy | undefined;
  /** Undefined: it stays as it is. */
  readonly oomScoreAdj: number | undefined;
  readonly kernelTunables: "ignore" | "set" | "require";
};

/** For a configuration that was not made from flags. */
export const defaultResourceConfig: ResourceConfig = {
  reserved: {},
  enforcesPods: true,
  reservedCgroups: [],
  podPidsMax: 0,
  singleProcessOomKill: false,
  limitedSwap: false,
  failSwapOn: false,
  oomScoreAdj: undefined,
  kernelTunables: "ignore",
};

type Values = FlagValues<typeof resourceFlags>;

export function resourceConfigOf(values: Values, problems: string[]): ResourceConfig {
  const enforced = values["enforce-node-allocatable"];
  for (const name of enforced.filter((one) => !enforceable.includes(one)))
    problems.push(`--enforce-node-allocatable must list some of ${enforceable.join(", ")}, not "${name}"`);
  if (enforced.includes("none") && enforced.length > 1)
    problems.push("--enforce-node-allocatable cannot list none beside other values");
  const kube = reservationOf(values, "kube-reserved", problems);
  const system = reservationOf(values, "system-reserved", problems);
  const tunables = values["set-kernel-tunables"] ? "set" : "ignore";
  const idsPerPod = values["user-namespace-ids-per-pod"];
  if (idsPerPod % 65_536 !== 0) problems.push("--user-namespace-ids-per-pod must be a multiple of 65536");
  return {
    ...cpuConfigOf(values, { reserved: totalReservation(kube.reservation, system.reservation), problems }),
    enforcesPods: enforced.includes("pods"),
    reservedCgroups: [...kube.cgroups, ...system.cgroups],
    podPidsMax: Math.max(0, values["pod-max-pids"]),
    singleProcessOomKill: values["single-process-oom-kill"],
    limitedSwap: values["swap-behavior"] === "LimitedSwap",
    failSwapOn: values["fail-swap-on"],
    failCgroupV1: values["fail-cgroupv1"],
    memoryQos: memoryQosOf(values, problems),
    idsPerPod,
    oomScoreAdj: values["oom-score-adj"],
    kernelTunables: values["protect-kernel-defaults"] ? "require" : tunables,
  };
}

function memoryQosOf(values: Values, problems: string[]): MemoryQos | undefined {
  const factor = values["memory-throttling-factor"];
  const throttlingFactor = factor === undefined ? undefined : Number(factor);
  if (throttlingFactor !== undefined && !(throttlingFactor > 0 && throttlingFactor <= 1))
    problems.push(`--memory-throttling-factor must be above 0 and at most 1, not "${factor}"`);
  const reserves = values["memory-reservation-policy"] === "TieredReservation";
  return reserves || throttlingFactor !== undefined ? { reserves, throttlingFactor } : undefined;
}

function reservationOf(
  values: Values,
  flag: "kube-reserved" | "system-reserved",
  problems: string[],
): { readonly reservation: Reservation; readonly cgroups: ResourceConfig["reservedCgroups"] } {
  const { reservation, problems: found } = parseReservation(values[flag]);
  problems.push(...found.map((problem) => `--${flag}: ${problem}`));
  const isWhole = values["enforce-node-allocatable"].includes(flag);
  const isCpuOnly = values["enforce-node-allocatable"].includes(`${flag}-compressible`);
  if (!isWhole && !isCpuOnly) return { reservation, cgroups: [] };
  const names = values[`${flag}-cgroup`].split("/").filter((name) => name !== "");
  if (isWhole && isCpuOnly)
    problems.push(`--enforce-node-allocatable cannot list both ${flag} and ${flag}-compressible`);
  if (names.length === 0 || names.includes(".."))
    problems.push(`enforcing ${flag} needs --${flag}-cgroup, a path such as /system.slice`);
  const cpuOnly = reservation.cpu === undefined ? {} : { cpu: reservation.cpu };
  return { reservation, cgroups: [{ path: `/${names.join("/")}`, reservation: isWhole ? reservation : cpuOnly }] };
}
