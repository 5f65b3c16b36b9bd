// What a machine keeps from its pods, by its role and size, and the kubelet flags that say so. Pure.
import type { Flags } from "@keelson/components";
import type { MachineRole } from "../settings/machine-settings.ts";

const mebibyte = 1024 * 1024;

export type MachineSize = {
  readonly memoryBytes: number;
  readonly cpus: number;
  /** How many threads the kernel allows in all. */
  readonly tasks: number;
};

export type Resources = { readonly milliCpu: number; readonly memoryMebibytes: number; readonly pids: number };

export type Reservation = {
  /** For Keelson's processes, containerd and its shims. */
  readonly kube: Resources;
  /** For the kernel and the host's other services. */
  readonly system: Resources;
  readonly podPidsMax: number;
};

/** A base for the idle processes, and a share of the machine, since a larger one runs more pods. */
const needs = {
  "control-plane": { milliCpu: 200, memoryMebibytes: 640, memoryShare: 0.1, memoryMebibytesMax: 4_096 },
  worker: { milliCpu: 50, memoryMebibytes: 256, memoryShare: 0.05, memoryMebibytesMax: 2_048 },
  store: { milliCpu: 50, memoryMebibytes: 200, memoryShare: 0, memoryMebibytesMax: 200 },
} as const;
const milliCpuPerCore = 10;

export function reservationOf(role: MachineRole, { memoryBytes, cpus, tasks }: MachineSize): Reservation {
  const need = needs[role];
  const memory = memoryBytes / mebibyte;
  const least = (...amounts: readonly number[]): number => Math.floor(Math.min(...amounts));
  return {
    kube: {
      milliCpu: need.milliCpu + milliCpuPerCore * cpus,
      memoryMebibytes: least(need.memoryMebibytes + need.memoryShare * memory, need.memoryMebibytesMax, memory / 2),
      pids: least(4_000, tasks / 5),
    },
    system: {
      milliCpu: 50,
      memoryMebibytes: least(128 + 0.02 * memory, 1_024, memory / 8),
      pids: least(1_000, tasks / 10),
    },
    // One pod cannot take the others' share, and an application with many threads still fits.
    podPidsMax: least(32_768, tasks / 4),
  };
}

/** What the operator has told the kubelet. */
export type KubeletChoices = {
  /** Names of flags. */
  readonly flags: readonly string[];
  /** The text of its configuration file, if it has one. */
  readonly configText: string;
};

export type KubeletProtection = {
  readonly flags: Flags;
  /** How long the kubelet may take to stop the pods when the machine shuts down. */
  readonly drainMs: number;
};

const shutdownSeconds = { all: 45, critical: 15 } as const;
const drainMarginSeconds = 15;
/** For periods that the operator chose. Within the service's `TimeoutStopSec`. */
const drainMsMax = 9 * 60_000;

/** A flag is left out where the operator has set the same thing, since flags would override the configuration file. */
export function kubeletProtection(
  { kube, system, podPidsMax }: Reservation,
  chosen: KubeletChoices,
): KubeletProtection {
  const isChosen = (flag: string, field: string): boolean =>
    chosen.flags.some((name) => name === flag || (flag.endsWith("-") && name.startsWith(flag))) ||
    new RegExp(`^[^#\\n]*\\b${field}["']?\\s*:`, "m").test(chosen.configText);
  const hasOwnShutdown = isChosen("shutdown-", "shutdownGracePeriod\\w*");
  return {
    flags: {
      ...(!isChosen("kube-reserved", "kubeReserved") && { "kube-reserved": listOf(kube) }),
      ...(!isChosen("system-reserved", "systemReserved") && { "system-reserved": listOf(system) }),
      ...(!isChosen("pod-max-pids", "podPidsLimit") && { "pod-max-pids": podPidsMax }),
      ...(!isChosen("protect-kernel-defaults", "protectKernelDefaults") && { "set-kernel-tunables": true }),
      ...(!hasOwnShutdown && {
        "shutdown-grace-period": `${shutdownSeconds.all}s`,
        "shutdown-grace-period-critical-pods": `${shutdownSeconds.critical}s`,
      }),
    },
    drainMs: hasOwnShutdown ? drainMsMax : (shutdownSeconds.all + drainMarginSeconds) * 1_000,
  };
}

function listOf({ milliCpu, memoryMebibytes, pids }: Resources): readonly string[] {
  return [`cpu=${milliCpu}m`, `memory=${memoryMebibytes}Mi`, `pid=${pids}`];
}

/**
 * systemd drop-ins by unit. A cgroup's protection is capped by its parent's, so the slice needs it too. The kubelet gives
 * the pods about 40 weight per CPU; with these the service gets at least half of the CPUs whenever it wants them.
 */
export function protectionDropIns({ kube, system }: Reservation, cpus: number): Readonly<Record<string, string>> {
  const sliceWeight = Math.min(10_000, Math.max(500, 100 * cpus));
  return {
    "system.slice": `[Slice]\nMemoryMin=${kube.memoryMebibytes + system.memoryMebibytes}M\nCPUWeight=${sliceWeight}\n`,
    "keelson.service": `[Service]\nMemoryMin=${kube.memoryMebibytes}M\nCPUWeight=1000\n`,
  };
}
