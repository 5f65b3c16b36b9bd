// Acquires, renews and releases a Lease. Safety does not depend on the election: writes carry preconditions, so two
// processes that briefly both believe they lead cannot undo each other's work. A renewal counts from before its request
// was sent, and only the monotonic clock decides expiry. A holder whose process is known to have exited is replaced
// immediately.
//
// A holder that misses its renew deadline stops writing, but its term ends only when another process takes the Lease,
// so a slow renewal pauses the work in progress instead of discarding it.
//
// Every Lease write is a revision that all watchers receive. While standbys are connected to its lifeline, the holder
// therefore writes rarely: in between it reads the Lease to confirm that it still holds it, and sends a heartbeat.
import { formatApiVersion, formatMicroTime, objectKey } from "@keelson/api";
import { AppError, type Prng } from "@keelson/base";
import type { Clock, Lifelines, Logger, Scope } from "@keelson/ports";
import type { ApiClient, ApiOutcome, Authority } from "../client/contract.ts";
import { lifelineAnnotation, type Lead, type Leadership, type LeadershipOptions } from "./contract.ts";
import { HolderMonitor } from "./holder-monitor.ts";
import { type Lease, leases, type LeaseSpec } from "./lease.ts";
import {
  PeakLatency,
  heartbeatLeaseRemainingMs,
  heartbeatLeaseMs,
  effectiveLeaseMs,
  renewalPeriodMs,
  requestTimeoutMs,
  wholeSeconds,
} from "./lease-duration.ts";
import { watchLease } from "./lease-watch.ts";
import { withLifeline } from "./lifeline-annotation.ts";
import { type Renewal, SentRenewals } from "./sent-renewals.ts";

export type LeadershipWorld = {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  /** If undefined, a dead holder is detected only by lease expiry. */
  readonly lifelines?: Lifelines | undefined;
  /** If undefined, a holder on a lost machine keeps a Lease that it has extended. */
  readonly lostNodes?: LostNodes | undefined;
};

/** The nodes that neither this machine nor its witnesses can reach. */
export type LostNodes = {
  has(nodeName: string): boolean;
  /** `listener` runs after each change. */
  onChange(listener: () => void): void;
};

export function createLeadership(world: LeadershipWorld, options: LeadershipOptions): Leadership {
  return new LeaderElector(world, options);
}

/** Delay after a failed attempt, unless the retry period is shorter. */
const attemptPauseMaxMs = 250;
/** Delay after a failed attempt to replace a holder whose process has exited. */
const takeoverRetryMs = 20;
/** After this many fast retries, the failure is not a race with the dead holder's last renewal. */
const takeoverAttemptsMax = 50;

class LeaderElector implements Leadership {
  readonly #world: LeadershipWorld;
  readonly #options: LeadershipOptions;
  readonly #key: string;
  /** The Lease as last seen, and when (monotonic) this version of it was first seen. */
  #seen: { readonly lease: Lease; readonly atMs: number } | undefined;
  /** Monotonic time until which the holder may act; 0 for a standby. */
  #actsUntilMs = 0;
  /** When our last successful renewal (a write, or a confirming read) was sent. */
  #renewedMs = 0;
  /** When the Lease that we last wrote expires. */
  #writtenUntilMs = 0;
  /** Number of standbys that received our last heartbeat. */
  #followers = 0;
  /** As leader, the latency of our renewals; as standby, that of the last read before a takeover. */
  readonly #latency = new PeakLatency();
  /** Whether the standby's last read of the Lease failed. */
  #isApiDown = false;
  /** Requests without a response since this standby found the Lease free. Each doubles the next one's timeout. */
  #unanswered = 0;
  /** Monotonic time before which a living holder is not replaced, whatever its Lease says. */
  #notBeforeMs = 0;
  /** Counts the terms that have ended. */
  #term = 0;
  /** Ends the current term because another process holds the Lease. */
  #onDeposed: (() => void) | undefined;
  /** The leaseTransitions value of our latest term; unique per term. */
  #transitions = -1;
  readonly #sent = new SentRenewals();
  #wakeUp: (() => void) | undefined;
  readonly #holderMonitor: HolderMonitor;

  constructor(world: LeadershipWorld, options: LeadershipOptions) {
    this.#world = world;
    this.#options = options;
    this.#holderMonitor = new HolderMonitor(world.lifelines, world.clock, (isEnd) => {
      const which = { lease: options.name, holder: this.holder ?? "" };
      if (isEnd) world.logger.log("info", "the leader's process has exited", which);
      else this.#latency.is(0);
      this.#wakeUp?.();
    });
    world.lostNodes?.onChange(() => this.#wakeUp?.());
    this.#key = objectKey(options.namespace, options.name);
  }

  get leading(): boolean {
    return this.#world.clock.monoMs() < this.#actsUntilMs;
  }

  get authority(): Authority {
    const fence = (): string => `${this.#key}/${this.#transitions}/${this.#options.identity}`;
    return {
      holds: () => this.leading,
      get fence() {
        return fence();
      },
    };
  }

  get holder(): string | undefined {
    return this.#seen?.lease.spec?.holderIdentity;
  }

  start(scope: Scope, lead: Lead): void {
    scope.onStop(() => this.#holderMonitor.close());
    scope.run("lease watch", () => this.#watch(scope));
    scope.run("leadership", async () => {
      const { logger } = this.#world;
      const { identity, name } = this.#options;
      while (!scope.stopped) {
        await this.#acquire(scope);
        if (scope.stopped) return;
        const revision = Number(this.#seen?.lease.metadata?.resourceVersion ?? 0);
        logger.log("info", "became leader", { lease: name, identity, revision });
        const term = scope.child("leading");
        const deposed = new Promise<"deposed">((resolve) => (this.#onDeposed = () => resolve("deposed")));
        // A leader whose work fails must release the Lease.
        const failed = new Promise<"failed">((resolve) => {
          term.run("lead", () =>
            lead(term, revision).catch((error: unknown) => {
              resolve("failed");
              throw error;
            }),
          );
        });
        // A hanging renewal must not prolong the term: the watch may see the takeover first.
        const held = this.#hold(term);
        const ending = await Promise.race([held, deposed, failed]);
        this.#onDeposed = undefined;
        this.#actsUntilMs = 0;
        this.#term++;
        logger.log(scope.stopped ? "info" : "warn", "leadership ended", { lease: name, identity });
        await term.stop();
        if (ending === "failed") await held; // the release must follow the last renewal
        if ((scope.stopped && this.#options.releaseOnCancel) || ending === "failed") await this.#release();
        if (ending === "failed") await scope.sleep(this.#options.retryPeriodMs);
      }
    });
  }

  /** Tries until the Lease is ours or the scope stops. */
  async #acquire(scope: Scope): Promise<void> {
    let refused = 0;
    while (!scope.stopped) {
      if (this.#mustWaitMs() <= 0 && (await this.#isOverdue()) && (await this.#tryWrite())) return;
      const waitMs = this.#mustWaitMs();
      if (waitMs > 0) this.#unanswered = 0;
      if (!this.#holderMonitor.ended) refused = 0;
      // The attempt may have conflicted with the dead holder's last renewal, so retry quickly.
      const isTakeover = this.#holderMonitor.ended && refused++ < takeoverAttemptsMax;
      const attemptPauseMs = isTakeover ? takeoverRetryMs : this.#attemptPauseMs;
      await this.#pause(
        scope,
        waitMs > 0 ? waitMs + this.#world.prng.below(20) : attemptPauseMs * (1 + this.#world.prng.float() / 5),
      );
    }
  }

  /**
   * Re-reads the Lease before replacing a holder that may be alive. If this read is slow, the holder's requests are
   * probably slow too, and its renewal is only late.
   */
  async #isOverdue(): Promise<boolean> {
    if (!this.#heldByOther() || this.#holderMonitor.ended) return true;
    const { clock } = this.#world;
    const sentMs = clock.monoMs();
    const wasApiDown = this.#isApiDown;
    this.#isApiDown = !(await this.#attempt(() => this.#readLease()));
    if (this.#isApiDown) return false;
    // The API was unavailable, so give the holder the first chance to renew.
    if (wasApiDown) this.#notBeforeMs = clock.monoMs() + this.#options.retryPeriodMs;
    if (this.#seen !== undefined && this.#seen.atMs < sentMs) this.#latency.is(clock.monoMs() - sentMs);
    return this.#mustWaitMs() <= 0;
  }

  /** Renews until somebody else holds the Lease or the scope stops. */
  async #hold(scope: Scope): Promise<void> {
    while (!scope.stopped) {
      const tookMs = this.#world.clock.monoMs() - this.#renewedMs;
      const dueMs = this.#renewedMs + renewalPeriodMs(this.#options, tookMs, this.#actsUntilMs - this.#renewedMs);
      await scope.sleep(Math.max(0, dueMs - this.#world.clock.monoMs()));
      while (!scope.stopped && !(await this.#stillHolds(dueMs)) && !(await this.#tryWrite(dueMs))) {
        if (this.#isDeposed()) return;
        await scope.sleep(this.#attemptPauseMs);
      }
      if (!scope.stopped) this.#followers = this.#world.lifelines?.beat(this.#durationMs()) ?? 0;
    }
  }

  /** Whether heartbeats can replace writes. Not when latency is high: the extended duration must be in the Lease. */
  get #usesHeartbeats(): boolean {
    return this.#followers > 0 && this.#durationMs() <= this.#options.leaseDurationMs;
  }

  /** Renews without a write; false when the Lease has to be written. */
  async #stillHolds(dueMs: number): Promise<boolean> {
    const { clock } = this.#world;
    const { leaseDurationMs, renewDeadlineMs } = this.#options;
    const term = this.#term;
    const startedMs = clock.monoMs();
    if (!this.#usesHeartbeats || this.#writtenUntilMs - startedMs < heartbeatLeaseRemainingMs) return false;
    if (!(await this.#attempt(() => this.#readLease()))) return false;
    if (term !== this.#term || this.#seen === undefined || this.#isDeposed()) return false;
    this.#latency.note(clock.monoMs() - dueMs);
    const actsUntilMs = startedMs + (this.#durationMs() * renewDeadlineMs) / leaseDurationMs;
    this.#renewed({ startedMs, actsUntilMs, writtenUntilMs: this.#writtenUntilMs });
    return true;
  }

  #renewed({ startedMs, actsUntilMs, writtenUntilMs }: Renewal): void {
    const pausedMs = this.#inTerm ? Math.round(this.#world.clock.monoMs() - this.#actsUntilMs) : 0;
    if (pausedMs > 0) this.#world.logger.log("warn", "missed the renew deadline", { lease: this.#key, pausedMs });
    this.#unanswered = 0;
    this.#renewedMs = startedMs;
    this.#writtenUntilMs = writtenUntilMs;
    this.#actsUntilMs = actsUntilMs;
  }

  get #attemptPauseMs(): number {
    return Math.min(attemptPauseMaxMs, this.#options.retryPeriodMs);
  }

  #heldByOther(): boolean {
    const holder = this.holder ?? "";
    return holder !== "" && holder !== this.#options.identity;
  }

  /** During a term, whether the Lease shows a different term. A deleted Lease does not count. */
  #isDeposed(): boolean {
    const spec = this.#seen?.lease.spec;
    if (this.#seen === undefined) return false;
    return spec?.holderIdentity !== this.#options.identity || spec.leaseTransitions !== this.#transitions;
  }

  /** How long to wait before the current holder may be replaced. */
  #mustWaitMs(): number {
    if (this.#seen === undefined || !this.#heldByOther() || this.#holderMonitor.ended) return 0;
    const seconds = this.#seen.lease.spec?.leaseDurationSeconds ?? 0;
    const own = this.#options.leaseDurationMs;
    // The Lease stores whole seconds. If they match our configuration, assume our exact duration.
    const statedMs = seconds === wholeSeconds(own) ? own : seconds * 1000;
    const extendedMs = this.#durationMs() > own ? this.#durationMs() : 0;
    let untilMs = this.#seen.atMs + Math.max(statedMs, extendedMs);
    const { beat } = this.#holderMonitor;
    // A holder with high latency writes every renewal and its heartbeats are late; then only the Lease counts.
    if (beat !== undefined && statedMs >= heartbeatLeaseMs)
      untilMs = Math.min(untilMs, Math.max(beat.atMs, this.#seen.atMs) + Math.max(beat.patienceMs, extendedMs));
    // An extension is for a holder that is slow. One whose machine is lost may have got it from an earlier fault.
    if (this.#isHolderLost()) untilMs = Math.min(untilMs, this.#seen.atMs + own);
    return Math.max(this.#notBeforeMs, untilMs) - this.#world.clock.monoMs();
  }

  /** An identity begins with the host name, as upstream's does, and that is the usual name of a node. */
  #isHolderLost(): boolean {
    const [host = ""] = (this.holder ?? "").split("_");
    return this.#world.lostNodes?.has(host.toLowerCase()) === true;
  }

  #durationMs(): number {
    return effectiveLeaseMs(this.#options, this.#latency.ms);
  }

  /** Acquires or renews the Lease; `dueMs` is when that was due. Returns true on success. */
  async #tryWrite(dueMs = this.#world.clock.monoMs()): Promise<boolean> {
    const { clock, logger } = this.#world;
    const { leaseDurationMs, renewDeadlineMs } = this.#options;
    const term = this.#term;
    return await this.#attempt(async () => {
      if (this.#seen === undefined) await this.#readLease();
      if (this.#inTerm ? this.#isDeposed() : this.#mustWaitMs() > 0) return false;
      const startedMs = clock.monoMs();
      this.#latency.note(startedMs - dueMs);
      const lengthMs = this.#durationMs();
      const actsUntilMs = startedMs + (lengthMs * renewDeadlineMs) / leaseDurationMs;
      // Standbys may see a shortened duration before we receive the response.
      if (this.#inTerm) this.#actsUntilMs = Math.min(this.#actsUntilMs, actsUntilMs);
      const writtenMs = this.#usesHeartbeats ? Math.max(lengthMs, heartbeatLeaseMs) : lengthMs;
      const spec = this.#nextSpec(writtenMs);
      const renewal = { startedMs, actsUntilMs, writtenUntilMs: startedMs + writtenMs };
      if (this.#inTerm) this.#sent.add(spec, renewal);
      const outcome = await this.#write(this.#seen?.lease, spec);
      if (!outcome.ok) {
        // Another process wrote in between: re-read before the next attempt.
        if (outcome.status.code === 409 || outcome.status.code === 404) await this.#readLease();
        else logger.log("warn", "lease write was rejected", { lease: this.#key, reason: outcome.status.message });
        return false;
      }
      this.#observe(outcome.object);
      // A response that arrives after its term has ended grants nothing.
      if (term !== this.#term) return false;
      this.#latency.note(clock.monoMs() - dueMs);
      this.#transitions = spec.leaseTransitions;
      this.#renewed(renewal);
      return true;
    });
  }

  /** Returns the result of `ask`, or false if the API is unreachable. */
  async #attempt(ask: () => Promise<boolean>): Promise<boolean> {
    try {
      return await ask();
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      if (!this.#inTerm) this.#unanswered++;
      this.#world.logger.log("warn", "lease could not be read or written", { lease: this.#key, reason: error.message });
      return false;
    }
  }

  get #inTerm(): boolean {
    return this.#actsUntilMs > 0;
  }

  /** Regaining a lost Lease starts a new term even for the same holder, so that the old term's writes are fenced. */
  #nextSpec(lengthMs: number): LeaseSpec & { readonly leaseTransitions: number } {
    const before = this.#seen?.lease.spec;
    const now = formatMicroTime(this.#world.clock.wallMs());
    return {
      holderIdentity: this.#options.identity,
      leaseDurationSeconds: wholeSeconds(lengthMs),
      acquireTime: this.#inTerm ? (before?.acquireTime ?? now) : now,
      renewTime: now,
      leaseTransitions: this.#inTerm
        ? this.#transitions
        : Math.max(before?.leaseTransitions ?? -1, this.#transitions) + 1,
    };
  }

  async #write(present: Lease | undefined, spec: LeaseSpec): Promise<ApiOutcome<Lease>> {
    const { client } = this.#world;
    const options = { timeoutMs: this.#timeoutMs() };
    const lifeline = (spec.holderIdentity ?? "") === "" ? undefined : this.#world.lifelines?.own;
    const annotations = withLifeline(present?.metadata?.annotations, lifeline);
    if (present !== undefined)
      return await client.update(leases, { ...present, metadata: { ...present.metadata, annotations }, spec }, options);
    const { namespace, name } = this.#options;
    return await client.create(
      leases,
      { apiVersion: formatApiVersion(leases), kind: "Lease", metadata: { namespace, name, annotations }, spec },
      options,
    );
  }

  /** Reads the Lease; false if the read failed. */
  async #readLease(): Promise<boolean> {
    const outcome = await this.#world.client.get(leases, this.#key, { timeoutMs: this.#timeoutMs() });
    if (outcome.ok) this.#observe(outcome.object);
    else if (outcome.status.code === 404) this.#seen = undefined;
    return outcome.ok || outcome.status.code === 404;
  }

  /** Request timeout, short enough to fail over to another server before the renew deadline. */
  #timeoutMs(): number {
    const leftMs = this.#actsUntilMs - this.#world.clock.monoMs();
    return requestTimeoutMs(leftMs > 0 ? leftMs : this.#durationMs(), this.#unanswered);
  }

  #observe(lease: Lease): void {
    const known = Number(this.#seen?.lease.metadata?.resourceVersion ?? -1);
    const same = this.#seen?.lease.metadata?.uid === lease.metadata?.uid;
    // The watch may be behind our own writes.
    if (same && Number(lease.metadata?.resourceVersion ?? 0) <= known) return;
    this.#seen = { lease, atMs: this.#world.clock.monoMs() };
    this.#holderMonitor.of(this.#heldByOther() ? lease.metadata?.annotations?.[lifelineAnnotation] : undefined);
    if (this.#heldByOther()) this.#latency.is(0);
    const renewal = this.#inTerm && !this.#isDeposed() ? this.#sent.take(lease.spec) : undefined;
    if (renewal !== undefined) this.#renewed(renewal);
  }

  #watch(scope: Scope): Promise<void> {
    const onListed = (lease: Lease): void => this.#observe(lease);
    const onChanged = (lease: Lease | undefined): void => this.#noticed(lease);
    return watchLease(this.#world, { ...this.#options, retryMs: this.#attemptPauseMs, onListed, onChanged }, scope);
  }

  #noticed(lease: Lease | undefined): void {
    const before = this.holder;
    if (lease === undefined) this.#seen = undefined;
    else this.#observe(lease);
    if (this.#inTerm && this.#isDeposed()) this.#onDeposed?.();
    if (before !== this.holder || (this.holder ?? "") === "") this.#wakeUp?.();
  }

  async #release(): Promise<void> {
    const seen = this.#seen?.lease;
    if (seen?.spec?.holderIdentity !== this.#options.identity) return;
    const now = formatMicroTime(this.#world.clock.wallMs());
    const spec = { ...seen.spec, holderIdentity: "", leaseDurationSeconds: 1, renewTime: now, acquireTime: now };
    try {
      await this.#write(seen, spec);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      this.#world.logger.log("warn", "failed to release the lease; it will expire", {
        lease: this.#key,
        reason: error.message,
      });
    }
  }

  #pause(scope: Scope, delayMs: number): Promise<void> {
    if (scope.stopped) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = this.#world.clock.after(delayMs, done);
      const forget = scope.onStop(done);
      this.#wakeUp = done;
      function done(): void {
        timer.cancel();
        forget();
        resolve();
      }
    });
  }
}
