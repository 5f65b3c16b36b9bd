// Syncs the node's rules with the API: batches changes, writes them in one transaction, and retries on failure.
import { AppError, messageOf, nextBackoffMs } from "@keelson/base";
import type { Clock, Logger, Scope } from "@keelson/ports";
import type { ProxyConfig } from "./config.ts";
import type { Departures } from "./departures.ts";
import type { ConntrackCleaner } from "./conntrack-cleaner.ts";
import type { Forwarder } from "./forwarder.ts";
import { batchMs, retryBaseMs, retryMaxMs, staleRulesMs } from "./limits.ts";
import type { RuleHealth } from "./node-health.ts";
import type { ProxyMetrics } from "./proxy-metrics.ts";
import { RuleChecker } from "./rule-checker.ts";
import type { ForwardChanges, ServiceView } from "./service-view.ts";

export type RuleLoopWorld = {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: ProxyMetrics;
  readonly view: ServiceView;
  readonly forwarder: Forwarder;
  readonly flows: ConntrackCleaner;
  readonly departures: Pick<Departures, "beforeWrite">;
  readonly checkPeriodMs: number;
  readonly nodePortAddresses: ProxyConfig["nodePortAddresses"];
  /** Called with the changes after their rules are written. */
  readonly onChanges: (changes: ForwardChanges) => void;
};

export class RuleLoop {
  readonly #world: RuleLoopWorld;
  readonly #checker: RuleChecker;
  #wake: () => void = () => undefined;
  #problem: string | undefined = "no rules written yet";
  /** When the oldest pending change arrived. */
  #waitingSinceMs: number | undefined;
  #writtenMs: number | undefined;
  /** Those of the rules that are written. Undefined makes the next step start from an empty state. */
  #nodePortCidrs: string | undefined;

  constructor(world: RuleLoopWorld) {
    this.#world = world;
    this.#checker = new RuleChecker(world, () => this.#wake());
  }

  /** Why the rules are out of date, if they are. */
  get problem(): string | undefined {
    return this.#problem;
  }

  get health(): RuleHealth {
    const { clock } = this.#world;
    const waitedMs = this.#waitingSinceMs === undefined ? 0 : clock.monoMs() - this.#waitingSinceMs;
    return { isHealthy: this.#writtenMs !== undefined && waitedMs < staleRulesMs, writtenMs: this.#writtenMs };
  }

  /** Something changed. */
  wake(): void {
    this.#wake();
  }

  /** Compares the kernel's rules with ours now, instead of at the next period. */
  check(): void {
    this.#checker.checkSoon();
    this.#wake();
  }

  /** Writes all rules again, whatever the kernel has. */
  rewrite(): void {
    this.#nodePortCidrs = undefined;
    this.#wake();
  }

  async run(scope: Scope): Promise<void> {
    const { clock } = this.#world;
    scope.onStop(() => this.#wake());
    let pauseMs = batchMs;
    while (!scope.stopped) {
      const woken = new Promise<void>((resolve) => (this.#wake = resolve));
      pauseMs = (await this.#step(scope)) ? batchMs : nextBackoffMs(pauseMs, retryBaseMs, retryMaxMs);
      if (this.#problem === undefined && !scope.stopped) {
        await this.#checker.checkIfDue(scope);
        const timer = clock.after(this.#checker.dueInMs, () => this.#wake());
        await woken;
        timer.cancel();
      }
      await scope.sleep(pauseMs);
    }
  }

  /** True if the rules are in sync. */
  async #step(scope: Scope): Promise<boolean> {
    const { clock, departures, flows, forwarder, logger, metrics, onChanges, view } = this.#world;
    this.#followNodeAddresses();
    const changes = view.takeChanges();
    const written = departures.beforeWrite();
    const startMs = clock.monoMs();
    if (changes.size > 0) {
      this.#waitingSinceMs ??= startMs;
      this.#checker.noteChange();
    }
    for (const [service, forwards] of changes) forwarder.replace(service, forwards);
    metrics.changed(changes.size);
    flows.note(changes);
    onChanges(changes);
    try {
      await forwarder.write();
      written();
      if (changes.size > 0) metrics.written((clock.monoMs() - startMs) / 1000, clock.wallMs());
      if (this.#waitingSinceMs !== undefined) metrics.programmed((clock.monoMs() - this.#waitingSinceMs) / 1000);
      this.#waitingSinceMs = undefined;
      this.#writtenMs = clock.wallMs();
      if (this.#problem !== undefined) logger.log("info", "rules written", { mode: forwarder.mode });
      this.#problem = undefined;
      scope.run("delete stale flows", () => flows.clean());
      return true;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      metrics.failed();
      const problem = messageOf(error);
      if (problem !== this.#problem) logger.log("warn", "failed to sync the proxy rules", { reason: problem });
      this.#problem = problem;
      this.#waitingSinceMs ??= startMs;
      return false;
    }
  }

  #followNodeAddresses(): void {
    const { forwarder, nodePortAddresses, view } = this.#world;
    const cidrs = nodePortAddresses === "primary" ? view.node.cidrs : nodePortAddresses;
    const text = cidrs?.join(" ") ?? "all";
    if (text === this.#nodePortCidrs) return;
    this.#nodePortCidrs = text;
    this.#checker.noteChange();
    forwarder.begin(cidrs);
    view.changeAll();
  }
}
