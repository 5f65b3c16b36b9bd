// Renews the lease every second, from the witnesses or else from the API server, and keeps the kernel's rules current.
// Nothing here has to be timely for safety: a ticket runs from before its question, and the kernel ends it.
import { canRenewFenceLease, fenceLeaseMs, type FenceWitness, jsonEqual } from "@keelson/api";
import { AppError, type Prng } from "@keelson/base";
import type { LeaseRules, Ticket } from "@keelson/netrules";
import type { Clock, Logger, Scope } from "@keelson/ports";
import { Semaphore } from "../pods/semaphore.ts";
import type { FenceKernel } from "./contract.ts";
import { discardAfterMs, renewEveryMs, requestsBeforeApi, stampWaitsMs } from "./limits.ts";

export type RenewerWorld = {
  readonly kernel: FenceKernel;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  /** A quorum of each list is needed. Without any list, no pod needs a lease. */
  readonly witnessLists: () => readonly (readonly FenceWitness[])[];
  /** Of the pods that need the lease. */
  readonly addresses: () => readonly string[];
  /** Resolves with true if the API server grants a lease. */
  readonly askApi: () => Promise<boolean>;
  /** The lease had run out for this long, and is held again. */
  readonly onResumed: (pausedMs: number) => void;
};

type StartedTicket = Ticket & { readonly startedMs: number };

export class LeaseRenewer {
  readonly #world: RenewerWorld;
  readonly #writing = new Semaphore(1);
  #granted: StartedTicket | undefined;
  /** What the kernel was last given; "unknown" at the start and after a failure. */
  #enforced: LeaseRules | undefined | "unknown" = "unknown";
  #isAskingApi = false;
  #isFailing = false;

  constructor(world: RenewerWorld) {
    this.#world = world;
  }

  get isHeld(): boolean {
    return this.#granted !== undefined && this.#world.clock.monoMs() < this.#granted.startedMs + fenceLeaseMs;
  }

  /** Runs until the scope stops. */
  async run(scope: Scope): Promise<void> {
    const { clock, witnessLists } = this.#world;
    scope.run("discard late packets", (own) => this.#discardAfterLapses(own));
    while (!scope.stopped) {
      const startedMs = clock.monoMs();
      if (witnessLists().length > 0) await this.#attempt(() => this.#renew(scope));
      await scope.sleep(Math.max(0, startedMs + renewEveryMs - clock.monoMs()));
    }
  }

  /** Takes a lease without asking. That is safe only while nobody can fence the node, and it spares the pods a pause. */
  async takeFirstLease(): Promise<void> {
    this.#granted = await this.#startTicket();
  }

  /** Resolves when the kernel has the rules for the current addresses. Throws AppError. */
  enforce(): Promise<void> {
    const { addresses, kernel, witnessLists } = this.#world;
    return this.#writing.withPermit(async () => {
      const rules = witnessLists().length === 0 ? undefined : { addresses: addresses(), ticket: this.#granted };
      if (jsonEqual(rules, this.#enforced)) return;
      this.#enforced = "unknown";
      await kernel.enforce(rules);
      this.#enforced = rules;
    });
  }

  async #renew(scope: Scope): Promise<void> {
    const { kernel, witnessLists } = this.#world;
    const ticket = await this.#startTicket();
    const stamped = new Set<string>();
    for (const [index, waitMs] of stampWaitsMs.entries()) {
      if (index === requestsBeforeApi) this.#askApi(ticket, scope);
      const asked = witnessLists()
        .flat()
        .filter(({ name }) => !stamped.has(name));
      kernel.ask(asked, ticket);
      await scope.sleep(waitMs);
      if (scope.stopped) return;
      for (const name of kernel.takeStamps(asked, ticket)) stamped.add(name);
      if (witnessLists().every((witnesses) => canRenewFenceLease(witnesses, ({ name }) => stamped.has(name))))
        return await this.#grant(ticket);
    }
    // Without a new ticket nothing else would bring back rules that another program has flushed.
    this.#enforced = "unknown";
    await this.enforce();
  }

  /** With its cable pulled, a node holds packets for three seconds, and would send them if the cable came back. */
  async #discardAfterLapses(scope: Scope): Promise<void> {
    const { clock, kernel, witnessLists } = this.#world;
    let lapsed: StartedTicket | undefined;
    while (!scope.stopped) {
      const ticket = this.#granted;
      const isWatched = ticket !== undefined && ticket !== lapsed;
      await scope.sleep(isWatched ? Math.max(0, ticket.startedMs + discardAfterMs - clock.monoMs()) : renewEveryMs);
      if (!isWatched || ticket !== this.#granted || scope.stopped) continue;
      lapsed = ticket;
      if (witnessLists().length > 0) await this.#attempt(() => kernel.discardQueued());
    }
  }

  /** In the background, so that a slow API server does not delay the next request to the witnesses. */
  #askApi(ticket: StartedTicket, scope: Scope): void {
    if (this.#isAskingApi) return;
    this.#isAskingApi = true;
    scope.run("renew through the API", async () => {
      const isGranted = await this.#world.askApi();
      this.#isAskingApi = false;
      if (isGranted) await this.#attempt(() => this.#grant(ticket));
    });
  }

  async #startTicket(): Promise<StartedTicket> {
    const { clock, kernel, prng } = this.#world;
    const startedMs = clock.monoMs();
    return { ...(await kernel.startTicket(prng.below(2 ** 31))), startedMs };
  }

  async #grant(ticket: StartedTicket): Promise<void> {
    const { clock, onResumed, witnessLists } = this.#world;
    const before = this.#granted;
    if (before !== undefined && before.startedMs >= ticket.startedMs) return;
    if (clock.monoMs() >= ticket.startedMs + fenceLeaseMs) return;
    this.#granted = ticket;
    await this.enforce();
    const pausedMs = before === undefined ? 0 : clock.monoMs() - (before.startedMs + fenceLeaseMs);
    // After a fence, the pods that paused are dead and need no lease.
    if (pausedMs > 0 && witnessLists().length > 0) onResumed(pausedMs);
  }

  /** Logs only the first of consecutive failures. */
  async #attempt(step: () => Promise<void>): Promise<void> {
    try {
      await step();
      this.#isFailing = false;
    } catch (cause) {
      if (!(cause instanceof AppError)) throw cause;
      if (!this.#isFailing) this.#world.logger.log("warn", "cannot renew the lease of fenced pods", { cause });
      this.#isFailing = true;
    }
  }
}
