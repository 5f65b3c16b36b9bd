// Node-pressure eviction thresholds in upstream's syntax: `memory.available<100Mi`, `nodefs.available<10%`. Each signal
// has one threshold and maps to one Node condition.
import { parseQuantity, quantityMilliValue, quantityValue } from "@keelson/api";
import type { Reservation } from "../resources/reservations.ts";
import type { NodeUsage } from "../stats/usage.ts";

const pressureSignals = [
  "memory.available",
  "nodefs.available",
  "nodefs.inodesFree",
  "imagefs.available",
  "imagefs.inodesFree",
  "pid.available",
] as const;
export type PressureSignal = (typeof pressureSignals)[number];

/** An amount, or a share of the capacity from 0 to 1. */
export type Threshold = { readonly bytes: number } | { readonly share: number };
export type Thresholds = Readonly<Partial<Record<PressureSignal, Threshold>>>;

/** Upstream's defaults for Linux. */
export const defaultThresholds =
  "memory.available<100Mi,nodefs.available<10%,nodefs.inodesFree<5%,imagefs.available<15%,imagefs.inodesFree<5%";

export type ParsedThresholds =
  | { readonly ok: true; readonly thresholds: Thresholds }
  | { readonly ok: false; readonly problems: readonly string[] };

/** Reads `signal<amount` pairs; an amount is a quantity or a percentage. */
export function parseThresholds(items: readonly string[]): ParsedThresholds {
  const thresholds: Partial<Record<PressureSignal, Threshold>> = {};
  const problems: string[] = [];
  for (const item of items) {
    const [, name = "", amount = ""] = /^\s*([A-Za-z.]+)\s*<\s*(\S+)\s*$/.exec(item) ?? [];
    const signal = pressureSignals.find((known) => known === name);
    const threshold = thresholdIn(amount);
    if (signal === undefined || threshold === undefined)
      problems.push(
        `"${item}" is not a valid threshold; expected a form such as memory.available<100Mi or nodefs.available<10%`,
      );
    else thresholds[signal] = threshold;
  }
  return problems.length === 0 ? { ok: true, thresholds } : { ok: false, problems };
}

function thresholdIn(text: string): Threshold | undefined {
  const percent = /^(\d+(?:\.\d+)?)%$/.exec(text)?.[1];
  if (percent !== undefined) return Number(percent) <= 100 ? { share: Number(percent) / 100 } : undefined;
  const quantity = parseQuantity(text);
  return quantity === undefined ? undefined : { bytes: quantityValue(quantity) };
}

/** The capacity without what is reserved, what the thresholds keep free, and the memory of huge pages. */
export function allocatableOf(capacity: Resources, thresholds: Thresholds, reserved: Reservation = {}): Resources {
  const amount = (name: string) => parseQuantity(capacity[name] ?? "") ?? { nanos: 0n, format: "DecimalSI" as const };
  const hugeBytes = Object.keys(capacity)
    .filter((name) => name.startsWith("hugepages-"))
    .reduce((sum, name) => sum + quantityValue(amount(name)), 0);
  const allocatable = { ...capacity };
  const reduce = (name: string, reservedBytes: number, threshold: Threshold | undefined): void => {
    if (capacity[name] === undefined || (threshold === undefined && reservedBytes === 0)) return;
    const bytes = quantityValue(amount(name));
    const left = bytes - reservedBytes - (threshold === undefined ? 0 : amountOf(threshold, bytes));
    allocatable[name] = left < 1_024 ? "0" : `${Math.floor(left / 1_024)}Ki`;
  };
  reduce("memory", (reserved.memory ?? 0) + hugeBytes, thresholds["memory.available"]);
  reduce("ephemeral-storage", reserved["ephemeral-storage"] ?? 0, thresholds["nodefs.available"]);
  if (reserved.cpu !== undefined) {
    const milli = Math.max(0, quantityMilliValue(amount("cpu")) - reserved.cpu);
    allocatable["cpu"] = milli % 1000 === 0 ? String(milli / 1000) : `${milli}m`;
  }
  return allocatable;
}

function amountOf(threshold: Threshold, capacity: number): number {
  return "bytes" in threshold ? threshold.bytes : threshold.share * capacity;
}

type Resources = Readonly<Record<string, string>>;

/** As upstream, these signals have no thresholds of their own, and take those of `nodefs`. */
const containerfsSignals = {
  "containerfs.available": "nodefs.available",
  "containerfs.inodesFree": "nodefs.inodesFree",
} as const;

type MeasuredSignal = PressureSignal | keyof typeof containerfsSignals;

export type Shortage = {
  readonly signal: MeasuredSignal;
  /** The signal whose threshold and grace period apply, if that is another. */
  readonly configuredAs?: PressureSignal;
  readonly available: number;
  readonly threshold: number;
};

/** Signals that are below their threshold. */
export function shortages(node: NodeUsage, thresholds: Thresholds): readonly Shortage[] {
  const own = pressureSignals.flatMap((signal) => shortage(node, signal, thresholds));
  const { layers } = node;
  if (layers === undefined) return own;
  const ofLayers = Object.entries(containerfsSignals).flatMap(([signal, configuredAs]) =>
    shortage({ ...node, disk: layers }, configuredAs, thresholds).map((found) => ({
      ...found,
      signal: signal as MeasuredSignal,
      configuredAs,
    })),
  );
  return [...own, ...ofLayers];
}

function shortage(node: NodeUsage, signal: PressureSignal, thresholds: Thresholds): readonly Shortage[] {
  const threshold = thresholds[signal];
  const [available, capacity] = measured(node, signal);
  // Some file systems report no inodes.
  if (threshold === undefined || capacity === 0) return [];
  const least = amountOf(threshold, capacity);
  return available < least ? [{ signal, available, threshold: least }] : [];
}

function measured(
  { availableBytes, workingSetBytes, disk, images, pids, podsMemory }: NodeUsage,
  signal: PressureSignal,
): [number, number] {
  switch (signal) {
    case "memory.available":
      // With reservations, the pods run out of memory before the node does.
      if (podsMemory !== undefined && podsMemory.limitBytes - podsMemory.workingSetBytes < availableBytes)
        return [Math.max(0, podsMemory.limitBytes - podsMemory.workingSetBytes), podsMemory.limitBytes];
      return [availableBytes, availableBytes + workingSetBytes];
    case "nodefs.available":
      return [disk.availableBytes, disk.capacityBytes];
    case "nodefs.inodesFree":
      return [disk.inodesFree, disk.inodes];
    case "imagefs.available":
      return [images.availableBytes, images.capacityBytes];
    case "imagefs.inodesFree":
      return [images.inodesFree, images.inodes];
    case "pid.available":
      return pids === undefined ? [0, 0] : [pids.max - pids.used, pids.max];
  }
}
