// Test fixture: candidates for one Lease in virtual time, sharing an in-memory API server. Each runs on its own
// machine, which can be slow, paused or partitioned.
import { createPrng, AppError } from "@keelson/base";
import { createMemoryApi, type MemoryApi } from "@keelson/memory-api";
import type { Clock, Lifelines, Logger, OnBeat, OwnedScope } from "@keelson/ports";
import { createVirtualClock, type VirtualClock } from "@keelson/sim";
import type { ApiClient } from "../src/client/contract.ts";
import { defaultLeadershipTerms, type Leadership } from "../src/leadership/contract.ts";
import { createLeadership } from "../src/leadership/leader-elector.ts";
import { createScope } from "@keelson/process";

/** A process's clock and its connection to the API. */
class Machine {
  readonly clock: Clock;
  readonly client: ApiClient;
  /** Round-trip time of the next request. */
  answerMs: () => number = () => 0;
  /** Requests are never answered. */
  isCutOff = false;
  readonly #world: VirtualClock;
  #held: (() => void)[] | undefined;

  constructor(world: VirtualClock, api: MemoryApi) {
    this.#world = world;
    this.clock = {
      monoMs: () => world.monoMs(),
      wallMs: () => world.wallMs(),
      after: (delayMs, callback) => {
        let isCancelled = false;
        const timer = world.after(delayMs, () => this.#run(() => (isCancelled ? undefined : callback())));
        return {
          cancel: () => {
            isCancelled = true;
            timer.cancel();
          },
        };
      },
      soon: (callback) => world.soon(() => this.#run(callback)),
    };
    this.client = new Proxy(api as ApiClient, {
      get:
        (target, name: keyof ApiClient) =>
        (...args: unknown[]) =>
          this.#request(() => (target[name] as (...given: unknown[]) => unknown).apply(target, args), args.at(-1)),
    });
  }

  /** SIGSTOP. */
  pause(): void {
    this.#held ??= [];
  }

  /** SIGCONT: runs everything that became due during the pause. */
  resume(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const callback of held) callback();
  }

  #run(callback: () => void): void {
    if (this.#held === undefined) callback();
    else this.#held.push(callback);
  }

  /** A request that times out for the client is still applied. */
  async #request(serve: () => unknown, options: unknown): Promise<unknown> {
    const { timeoutMs = 10_000 } = (options ?? {}) as { readonly timeoutMs?: number };
    const tookMs = this.answerMs();
    if (this.isCutOff) return await new Promise(() => undefined);
    if (tookMs > 0) await this.#passes(Math.min(timeoutMs, tookMs / 2));
    if (tookMs / 2 >= timeoutMs) {
      this.#world.after(tookMs / 2 - timeoutMs, () => void serve());
      throw new AppError("api.unreachable", "no answer in time", { retryable: true });
    }
    const answer = await serve();
    if (tookMs > 0) await this.#passes(Math.min(timeoutMs, tookMs) - tookMs / 2);
    else await new Promise<void>((resolve) => this.#run(resolve));
    if (tookMs > timeoutMs) throw new AppError("api.unreachable", "no answer in time", { retryable: true });
    return answer;
  }

  #passes(ms: number): Promise<void> {
    return new Promise((resolve) => void this.clock.after(ms, resolve));
  }
}

export type Candidate = {
  readonly machine: Machine;
  readonly scope: OwnedScope;
  readonly leadership: Leadership;
  /** Whether its work would write now. */
  readonly acting: () => boolean;
  /** Revisions in which its terms began. */
  readonly terms: readonly number[];
};

function createClock(): VirtualClock {
  return createVirtualClock(async () => {
    for (let i = 0; i < 3; i++) await new Promise<void>((resolve) => setImmediate(resolve));
  });
}

export class Election {
  /** The messages that the candidates have logged. */
  readonly logged: string[] = [];
  readonly #logger: Logger = { log: (_level, message) => void this.logged.push(message), with: () => this.#logger };
  readonly clock = createClock();
  readonly api = createMemoryApi(this.clock);
  readonly candidates: Candidate[] = [];

  readonly #lost = new Set<string>();
  readonly #lossListeners: (() => void)[] = [];

  /** From now on, every candidate knows that this machine cannot be reached. */
  reportLost(host: string): void {
    this.#lost.add(host);
    for (const listener of this.#lossListeners) listener();
  }

  add(identity: string, lifelines?: Lifelines): Candidate {
    const machine = new Machine(this.clock, this.api);
    const scope = createScope(identity, {
      clock: machine.clock,
      onFailure: (_path, error) => {
        throw error;
      },
    });
    const lostNodes = {
      has: (name: string) => this.#lost.has(name),
      onChange: (listener: () => void) => void this.#lossListeners.push(listener),
    };
    const leadership = createLeadership(
      {
        client: machine.client,
        clock: machine.clock,
        prng: createPrng(identity),
        logger: this.#logger,
        lifelines,
        lostNodes,
      },
      { namespace: "kube-system", name: "lock", identity, releaseOnCancel: true, ...defaultLeadershipTerms },
    );
    const terms: number[] = [];
    let inTerm = false;
    leadership.start(scope, async (term, revision) => {
      terms.push(revision);
      inTerm = true;
      term.onStop(() => (inTerm = false));
    });
    const candidate = { machine, scope, leadership, terms, acting: () => inTerm && leadership.leading };
    this.candidates.push(candidate);
    return candidate;
  }

  /** Candidates that are currently acting as leader. */
  get acting(): readonly Candidate[] {
    return this.candidates.filter((one) => one.acting());
  }

  /** Total number of terms begun by all candidates. */
  get terms(): number {
    return this.candidates.reduce((sum, { terms }) => sum + terms.length, 0);
  }

  /** Their last requests need time. */
  async stop(): Promise<void> {
    let isStopped = false;
    void Promise.all(this.candidates.map(({ scope }) => scope.stop())).then(() => (isStopped = true));
    await this.clock.until(() => isStopped, 60_000);
  }
}

type Held = { readonly ended: () => void; readonly beat: OnBeat };

/** Fake lifelines: `die` reports a process's exit to everyone connected to it. */
export class Lives {
  readonly #held = new Map<string, Set<Held>>();

  of(identity: string): Lifelines {
    return {
      own: { address: identity, boot: "1" },
      follow: ({ address }, ended, beat = () => undefined) => {
        const all = this.#held.get(address) ?? new Set();
        const held = { ended, beat };
        this.#held.set(address, all.add(held));
        return { close: () => void all.delete(held) };
      },
      beat: (patienceMs) => {
        const all = [...(this.#held.get(identity) ?? [])];
        for (const { beat } of all) beat(patienceMs);
        return all.length;
      },
    };
  }

  die(identity: string): void {
    for (const { ended } of [...(this.#held.get(identity) ?? [])]) ended();
  }

  /** Breaks the connections and prevents reconnecting. */
  cut(identity: string): void {
    const all = [...(this.#held.get(identity) ?? [])];
    this.#held.get(identity)?.clear();
    for (const { beat } of all) beat(undefined);
  }
}
