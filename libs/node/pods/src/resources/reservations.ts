// What a node keeps from its pods (--kube-reserved, --system-reserved), and the limits of the cgroups that enforce it.
import { parseQuantity, quantityMilliValue, quantityValue } from "@keelson/api";
import { cpuShares, type CgroupSettings } from "./cgroup-settings.ts";
import { unlimitedHugePages, type HugePagePool } from "./huge-pages.ts";

const reservable = ["cpu", "memory", "ephemeral-storage", "pid"] as const;

/** `cpu` in millicores, `memory` and `ephemeral-storage` in bytes. */
export type Reservation = Readonly<Partial<Record<(typeof reservable)[number], number>>>;

export type HostCapacity = {
  readonly cpus: number;
  readonly memoryBytes: number;
  /** 0 if unknown. */
  readonly pids: number;
  readonly hugePages: readonly HugePagePool[];
};

/** Reads `resource=quantity` pairs, such as `cpu=500m`. */
export function parseReservation(items: readonly string[]): {
  readonly reservation: Reservation;
  readonly problems: readonly string[];
} {
  const reservation: Partial<Record<keyof Reservation, number>> = {};
  const problems: string[] = [];
  for (const item of items) {
    const [, given = "", amount = ""] = /^\s*([^=\s]+)\s*=\s*(\S+)\s*$/.exec(item) ?? [];
    const name = reservable.find((known) => known === given);
    const quantity = parseQuantity(amount);
    if (given !== "" && name === undefined) problems.push(`cannot reserve "${given}", only ${reservable.join(", ")}`);
    else if (name === undefined || quantity === undefined || quantity.nanos < 0n)
      problems.push(`"${item}" is not a resource and an amount, such as memory=1Gi`);
    else reservation[name] = name === "cpu" ? quantityMilliValue(quantity) : quantityValue(quantity);
  }
  return { reservation, problems };
}

export function totalReservation(a: Reservation, b: Reservation): Reservation {
  const names = reservable.filter((name) => (a[name] ?? b[name]) !== undefined);
  return Object.fromEntries(names.map((name) => [name, (a[name] ?? 0) + (b[name] ?? 0)]));
}

/** Why the host cannot spare the reservation; undefined if it can. */
export function reservationProblem(
  host: HostCapacity,
  { cpu = 0, memory = 0, pid = 0 }: Reservation,
): string | undefined {
  const mebibytes = (bytes: number): string => `${Math.floor(bytes / 2 ** 20)}Mi`;
  const memoryBytes = ordinaryMemoryBytes(host);
  if (cpu > host.cpus * 1000) return `${cpu}m of cpu are reserved, but the host has ${host.cpus * 1000}m`;
  if (memory >= memoryBytes)
    return `${mebibytes(memory)} of memory are reserved, but the host has ${mebibytes(memoryBytes)}`;
  if (host.pids > 0 && pid >= host.pids) return `${pid} PIDs are reserved, but the host has ${host.pids}`;
  return undefined;
}

/** The limits of `kubepods`. They include what the eviction thresholds keep free, so that eviction precedes the OOM killer. */
export function allocatableCgroupSettings(
  host: HostCapacity,
  { cpu = 0, memory = 0, pid = 0 }: Reservation,
): CgroupSettings {
  return {
    cpuShares: cpuShares(host.cpus * 1000 - cpu),
    cpuLimit: 0,
    memoryLimitBytes: Math.max(0, host.memoryBytes - memory),
    pidsMax: Math.max(0, host.pids - pid),
    hugePages: unlimitedHugePages(host.hugePages),
  };
}

/** The limits of the cgroup that a reservation is meant for. */
export function reservedCgroupSettings({ cpu, memory, pid }: Reservation): Partial<CgroupSettings> {
  return {
    ...(cpu === undefined ? {} : { cpuShares: cpuShares(cpu) }),
    ...(memory === undefined ? {} : { memoryLimitBytes: memory }),
    ...(pid === undefined ? {} : { pidsMax: pid }),
  };
}

function ordinaryMemoryBytes({ memoryBytes, hugePages }: HostCapacity): number {
  return hugePages.reduce((left, { pageBytes, pages }) => left - pageBytes * pages, memoryBytes);
}
