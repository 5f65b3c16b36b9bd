// Node-pressure eviction. Under disk pressure unused images are removed first. Then, as for lack of memory or process
// IDs, pods are evicted one at a time until the pressure ends. Meanwhile the Node's conditions keep new pods away.
import { formatQuantity, isTerminating, type Pod } from "@keelson/api";
import { messageOf } from "@keelson/base";
import {
  graceSeconds,
  isTerminalPhase,
  rankForEviction,
  rankForPidEviction,
  requested,
  type Shortage,
  shortages,
  type Thresholds,
  type UsageReport,
  type Verdict,
} from "@keelson/pods";
import type { Clock, Counter, Logger, Scope } from "@keelson/ports";
import { pressureEveryMs } from "../limits.ts";
import type { UsageMeter } from "../stats/usage-meter.ts";
import type { SoftEviction } from "./flags.ts";

export type NodePressureOptions = {
  readonly meter: Pick<UsageMeter, "measure">;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly thresholds: Thresholds;
  /** These thresholds set the conditions at once, and evict only after their grace periods. */
  readonly soft?: SoftEviction | undefined;
  /** How long a condition persists after its threshold was last crossed. */
  readonly transitionPeriodMs: number;
  readonly pods: () => readonly Pod[];
  readonly evict: (pod: Pod, verdict: Verdict) => void;
  /** Returns the number of a pod's processes and threads. */
  readonly pidCount: (pod: Pod) => Promise<number>;
  /** Removes images that nobody uses; true when there were any. */
  readonly freeImages: () => Promise<boolean>;
  readonly onChange: () => void;
  /** Counts evictions by `eviction_signal`. */
  readonly evictions: Counter;
};

/** It says which of the Node's pressure conditions hold. */
export type Pressure = { readonly memory: boolean; readonly disk: boolean; readonly pids: boolean };

/** A pod to evict, and the end of the message that it gets. */
type Victim = { readonly pod: Pod; readonly details: string };

/** With several shortages, the first of these decides which pod goes. */
const pressures = ["memory", "pids", "disk"] as const;
/** Eviction messages have these names for what is short. */
const resourceNames = { memory: "memory", pids: "pids", disk: "ephemeral-storage" } as const;

export class NodePressure {
  readonly #options: NodePressureOptions;
  /** Monotonic time at which each pressure was last seen. Conditions outlast their cause to prevent flapping. */
  readonly #seenMs = new Map<keyof Pressure, number>();
  #checkedMs = 0;
  /** Since when each soft threshold has been crossed without a break, by signal. */
  #crossedMs: ReadonlyMap<string, number> = new Map();
  /** Until then the last evicted pod may still be stopping, and has not freed what it uses. */
  #stoppingUntilMs = 0;

  constructor(options: NodePressureOptions) {
    this.#options = options;
  }

  get now(): Pressure {
    const sinceMs = this.#checkedMs - this.#options.transitionPeriodMs;
    const holds = (pressure: keyof Pressure): boolean =>
      (this.#seenMs.get(pressure) ?? Number.NEGATIVE_INFINITY) >= sinceMs;
    return { memory: holds("memory"), disk: holds("disk"), pids: holds("pids") };
  }

  async follow(scope: Scope): Promise<void> {
    const { logger, meter } = this.#options;
    while (!scope.stopped) {
      await scope.sleep(pressureEveryMs);
      if (scope.stopped) return;
      try {
        await this.#checkThresholds(await meter.measure());
      } catch (error) {
        logger.log("warn", "failed to check the eviction thresholds", { reason: messageOf(error) });
      }
    }
  }

  async #checkThresholds(report: UsageReport): Promise<void> {
    const { clock, freeImages, logger, onChange, soft, thresholds } = this.#options;
    const before = this.now;
    const hard = shortages(report.node, thresholds);
    const crossed = shortages(report.node, soft?.thresholds ?? {});
    this.#checkedMs = clock.monoMs();
    for (const shortage of [...hard, ...crossed]) this.#seenMs.set(pressureOf(shortage), this.#checkedMs);
    const { now } = this;
    if (pressures.some((pressure) => before[pressure] !== now[pressure])) {
      logger.log(pressures.some((pressure) => now[pressure]) ? "warn" : "info", "node pressure changed", { ...now });
      onChange();
    }
    const overdue = this.#overdue(crossed);
    const short = Map.groupBy(hard.length > 0 ? hard : overdue, pressureOf);
    // Re-measure before doing more, and evict at most one pod per round.
    const needsImageSpace = ({ signal }: Shortage): boolean =>
      report.node.layers === undefined || signal.startsWith("imagefs.");
    if (short.get("disk")?.some(needsImageSpace) === true && (await freeImages())) return;
    const [worst] = pressures.flatMap((pressure) => short.get(pressure) ?? []);
    if (worst !== undefined) await this.#evict(report, worst, hard.length > 0 ? 0 : (soft?.podGraceSecondsMax ?? 0));
  }

  /** Takes the soft thresholds that are crossed now, and returns those for which a pod must go. */
  #overdue(crossed: readonly Shortage[]): readonly Shortage[] {
    const nowMs = this.#checkedMs;
    const sinceMs = (signal: string): number => this.#crossedMs.get(signal) ?? nowMs;
    this.#crossedMs = new Map(crossed.map(({ signal }) => [signal, sinceMs(signal)]));
    if (nowMs <= this.#stoppingUntilMs) return [];
    const periodsMs = this.#options.soft?.gracePeriodsMs ?? {};
    return crossed.filter(
      ({ signal, configuredAs = signal }) => nowMs - sinceMs(signal) >= (periodsMs[configuredAs] ?? 0),
    );
  }

  async #evict(report: UsageReport, shortage: Shortage, graceSecondsMax: number): Promise<void> {
    const { evict, evictions, logger, pods } = this.#options;
    const { signal, threshold, available } = shortage;
    const resource = resourceNames[pressureOf(shortage)];
    const living = pods().filter((pod) => !isTerminating(pod) && !isTerminalPhase(pod.status?.phase));
    const victim = resource === "pids" ? await this.#victimForPids(living) : victimForBytes(living, report, resource);
    if (victim === undefined) return;
    const format = resource === "pids" ? count : amount;
    const message = `The node was low on resource: ${resource}. Threshold quantity: ${format(threshold)}, available: ${format(available)}. ${victim.details}`;
    logger.log("warn", "evicting a pod", { pod: victim.pod.metadata?.name, resource, signal });
    evictions.add(1, { eviction_signal: signal });
    const seconds = Math.max(1, Math.min(graceSeconds(victim.pod), graceSecondsMax));
    this.#stoppingUntilMs = this.#checkedMs + seconds * 1_000;
    evict(victim.pod, { reason: "Evicted", message, graceSeconds: seconds, isDisruption: true });
  }

  async #victimForPids(living: readonly Pod[]): Promise<Victim | undefined> {
    const counts = new Map<string, number>();
    for (const pod of living) counts.set(pod.metadata?.uid ?? "", await this.#options.pidCount(pod));
    const [pod] = rankForPidEviction(living, counts);
    return pod && { pod, details: "" };
  }
}

function pressureOf({ signal }: Shortage): keyof Pressure {
  if (signal === "memory.available") return "memory";
  return signal === "pid.available" ? "pids" : "disk";
}

function victimForBytes(
  living: readonly Pod[],
  { containers }: UsageReport,
  resource: "memory" | "ephemeral-storage",
): Victim | undefined {
  const [victim] = rankForEviction(living, containers, resource);
  if (victim === undefined) return undefined;
  const uses = containers
    .filter(({ pod }) => pod.uid === victim.metadata?.uid)
    .map(({ name, workingSetBytes, writtenBytes }) => {
      const used = amount(resource === "memory" ? workingSetBytes : writtenBytes);
      return `Container ${name} was using ${used}, request is ${amount(requested(victim, resource))}, has larger consumption of ${resource}. `;
    });
  return { pod: victim, details: uses.join("") };
}

function count(pids: number): string {
  return formatQuantity({ nanos: BigInt(Math.trunc(pids)) * 1_000_000_000n, format: "DecimalSI" });
}

function amount(bytes: number): string {
  return formatQuantity({ nanos: BigInt(Math.round(bytes / 1024) * 1024) * 1_000_000_000n, format: "BinarySI" });
}
