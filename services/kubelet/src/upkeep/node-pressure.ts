// Node-pressure eviction. Under disk pressure unused images are removed first. Then, as under memory pressure, pods are
// evicted one at a time until the pressure ends. Meanwhile the Node's conditions keep new pods away.
import { formatQuantity, type Pod } from "@keelson/api";
import { messageOf } from "@keelson/base";
import {
  isTerminalPhase,
  isTerminating,
  requested,
  shortages,
  rankForEviction,
  type Shortage,
  type Thresholds,
  type UsageReport,
  type Verdict,
} from "@keelson/pods";
import type { Clock, Counter, Logger, Scope } from "@keelson/ports";
import { pressureEveryMs } from "../limits.ts";
import type { UsageMeter } from "../stats/usage-meter.ts";

export type NodePressureOptions = {
  readonly meter: Pick<UsageMeter, "measure">;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly thresholds: Thresholds;
  /** How long a condition persists after its threshold was last crossed. */
  readonly transitionPeriodMs: number;
  readonly pods: () => readonly Pod[];
  readonly evict: (pod: Pod, verdict: Verdict) => void;
  /** Removes images that nobody uses; true when there were any. */
  readonly freeImages: () => Promise<boolean>;
  readonly onChange: () => void;
  /** Counts evictions by `eviction_signal`. */
  readonly evictions: Counter;
};

export type Pressure = { readonly memory: boolean; readonly disk: boolean };

export class NodePressure {
  readonly #options: NodePressureOptions;
  /** Monotonic time at which each pressure was last seen. Conditions outlast their cause to prevent flapping. */
  #memoryMs = Number.NEGATIVE_INFINITY;
  #diskMs = Number.NEGATIVE_INFINITY;
  #checkedMs = 0;

  constructor(options: NodePressureOptions) {
    this.#options = options;
  }

  get now(): Pressure {
    const sinceMs = this.#checkedMs - this.#options.transitionPeriodMs;
    return { memory: this.#memoryMs >= sinceMs, disk: this.#diskMs >= sinceMs };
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
    const { clock, freeImages, logger, onChange, thresholds } = this.#options;
    const before = this.now;
    const short = shortages(report.node, thresholds);
    const isMemory = ({ signal }: Shortage): boolean => signal === "memory.available";
    const [memory, disk] = [short.find(isMemory), short.find((shortage) => !isMemory(shortage))];
    this.#checkedMs = clock.monoMs();
    if (memory !== undefined) this.#memoryMs = this.#checkedMs;
    if (disk !== undefined) this.#diskMs = this.#checkedMs;
    const { now } = this;
    if (before.memory !== now.memory || before.disk !== now.disk) {
      logger.log(now.memory || now.disk ? "warn" : "info", "node pressure changed", { ...now });
      onChange();
    }
    // Re-measure before doing more, and evict at most one pod per round.
    if (disk !== undefined && (await freeImages())) return;
    const worst = memory ?? disk;
    if (worst !== undefined) this.#evict(report, worst);
  }

  #evict({ containers }: UsageReport, { signal, threshold, available }: Shortage): void {
    const { evict, logger, pods } = this.#options;
    const resource = signal === "memory.available" ? "memory" : "ephemeral-storage";
    const living = pods().filter((pod) => !isTerminating(pod) && !isTerminalPhase(pod.status?.phase));
    const [victim] = rankForEviction(living, containers, resource);
    if (victim === undefined) return;
    const uses = containers
      .filter(({ pod }) => pod.uid === victim.metadata?.uid)
      .map(({ name, workingSetBytes, writtenBytes }) => {
        const used = amount(resource === "memory" ? workingSetBytes : writtenBytes);
        return `Container ${name} was using ${used}, request is ${amount(requested(victim, resource))}, has larger consumption of ${resource}. `;
      });
    const message = `The node was low on resource: ${resource}. Threshold quantity: ${amount(threshold)}, available: ${amount(available)}. ${uses.join("")}`;
    logger.log("warn", "evicting a pod", { pod: victim.metadata?.name, resource, signal });
    this.#options.evictions.add(1, { eviction_signal: signal });
    evict(victim, { reason: "Evicted", message, graceSeconds: 1, isDisruption: true });
  }
}

function amount(bytes: number): string {
  return formatQuantity({ nanos: BigInt(Math.round(bytes / 1024) * 1024) * 1_000_000_000n, format: "BinarySI" });
}
