// The links between the machines, and the API as each machine reaches it. The API is one linearizable server, which answers
// while most control planes reach each other. A request or a response waits for a link that is cut, as in TCP, so a write
// can take effect long after its caller has given up.
import type { ObjectLike } from "@keelson/api";
import { AppError, type Prng } from "@keelson/base";
import type { ApiClient, ApiWatch, WatchEvent } from "@keelson/control";
import { createMemoryApi, type MemoryApi } from "@keelson/memory-api";
import type { FailoverContext, Host, Program } from "./host.ts";

/** Tells whether a fault cuts the link in this direction. */
export type Cut = (from: Host, to: Host) => boolean;

const retransmitMs = 300;
/** After this long, a message that waits for its link is lost. */
const patienceMs = 15_000;
const callTimeoutMs = 4_000;
const conflict = { ok: false, status: { code: 409, reason: "Conflict", message: "not the leader" } };
const callVerbs = ["get", "list", "create", "update", "patch", "delete", "read"] as const;

export class Network {
  readonly api: MemoryApi;
  readonly cuts = new Set<Cut>();
  /** Each of these faults stops the store. */
  readonly outages = new Set<object>();
  /** The longest time that the store adds to a request. */
  storeDelayMs = 0;
  readonly #context: FailoverContext;
  readonly #prng: Prng;
  readonly #controlPlanes: readonly Host[];
  readonly #unacknowledged = new Set<Program>();

  constructor(context: FailoverContext, controlPlanes: readonly Host[], server: Program) {
    this.#context = context;
    this.#prng = context.prng.fork("network");
    this.#controlPlanes = controlPlanes;
    // `soon` keeps the order of a watch's events.
    this.api = createMemoryApi({ ...server.clock, after: (_delayMs, callback) => inOrder(server, callback) });
  }

  passes(from: Host, to: Host): boolean {
    if (!to.isAwake) return false;
    for (const cut of this.cuts) if (from !== to && cut(from, to)) return false;
    return true;
  }

  connects(one: Host, other: Host): boolean {
    return this.passes(one, other) && this.passes(other, one);
  }

  /** The control planes whose API server can reach a quorum. */
  get servers(): readonly Host[] {
    const all = this.#controlPlanes;
    const hasQuorum = (one: Host): boolean => 2 * all.filter((other) => this.connects(one, other)).length > all.length;
    return this.outages.size > 0 ? [] : all.filter(hasQuorum);
  }

  /** Sends a packet once. */
  send(from: Host, to: Host, deliver: () => void): void {
    if (this.passes(from, to)) this.#after(this.#latencyMs(), () => to.isAwake && deliver());
  }

  /** `rejects` is asked when a request arrives, with its verb and its first argument. */
  clientOf(host: Host, program: Program, rejects?: (verb: string, target: unknown) => boolean): ApiClient {
    const call = (verb: (typeof callVerbs)[number], args: readonly unknown[]): Promise<unknown> => {
      const { timeoutMs } = (args.at(-1) ?? {}) as { readonly timeoutMs?: number };
      const serve = this.api[verb] as (...given: readonly unknown[]) => Promise<unknown>;
      return this.#call(host, program, {
        timeoutMs,
        serve: () =>
          rejects?.(verb, args[0]) === true ? Promise.resolve(conflict) : serve.apply(this.api, [...args, {}]),
      });
    };
    const watch: ApiClient["watch"] = async (type, options) => {
      await this.#call(host, program, { serve: () => Promise.resolve() });
      const opened = await this.api.watch(type, options);
      return opened.ok ? { ok: true, object: this.#relay(host, program, opened.object) } : opened;
    };
    const calls = callVerbs.map((verb) => [verb, (...args: unknown[]) => call(verb, args)]);
    return { ...(Object.fromEntries(calls) as ApiClient), watch, close: () => undefined };
  }

  #call<T>(
    host: Host,
    program: Program,
    call: { timeoutMs?: number | undefined; serve: () => Promise<T> },
  ): Promise<T> {
    const { clock, process } = program;
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    let hasGivenUp = false;
    const timer = clock.after(call.timeoutMs ?? callTimeoutMs, () => {
      hasGivenUp = true;
      reject(new AppError("api.uncertain", "no response in time"));
    });
    const respond = (result: T): void =>
      this.#whenOpen(
        () => this.#hears(host),
        () =>
          void process.wake("net", 0, () => {
            timer.cancel();
            resolve(result);
          }),
      );
    const serve = (): void => {
      if (hasGivenUp) this.#context.count("requests served after their timeout");
      void call.serve().then(respond);
    };
    const isOpen = (): boolean => host.isAwake && this.#takesRequest(host, program);
    this.#whenOpen(isOpen, () =>
      this.storeDelayMs === 0 ? serve() : this.#after(this.#prng.float() * this.storeDelayMs, serve),
    );
    return promise;
  }

  /** Delivers a watch's events in order. If they have waited for too long, the watch breaks. */
  #relay<T extends ObjectLike>(host: Host, { process }: Program, source: ApiWatch<T>): ApiWatch<T> {
    const forget = process.onEnd(() => source.cancel());
    const arrival = (): Promise<boolean> =>
      new Promise((resolve) => {
        const finish = (hasArrived: boolean) => () => void process.wake("net", 0, () => resolve(hasArrived), source);
        this.#whenOpen(() => this.#hears(host), finish(true), finish(false));
      });
    async function* events(): AsyncGenerator<WatchEvent<T>> {
      for await (const event of source.events) {
        if (!(await arrival())) throw new AppError("net.reset", "the watch broke");
        yield event;
      }
    }
    const cancel = (): void => {
      forget();
      source.cancel();
    };
    return { events: events(), cancel };
  }

  /** A program that hears nothing gets one more request through, on the connection that it has. */
  #takesRequest(host: Host, program: Program): boolean {
    const reached = this.servers.filter((server) => this.passes(host, server));
    if (reached.some((server) => this.passes(server, host))) {
      this.#unacknowledged.delete(program);
      return true;
    }
    if (reached.length === 0 || this.#unacknowledged.has(program)) return false;
    this.#unacknowledged.add(program);
    return true;
  }

  #hears(host: Host): boolean {
    return this.servers.some((server) => this.passes(server, host));
  }

  #whenOpen(isOpen: () => boolean, deliver: () => void, giveUp?: () => void): void {
    const { scheduler } = this.#context;
    const deadlineMs = scheduler.nowMs + this.#prng.float() * patienceMs;
    const attempt = (waitMs: number): void => {
      if (isOpen()) deliver();
      else if (scheduler.nowMs > deadlineMs) giveUp?.();
      else this.#after(waitMs, () => attempt(Math.min(2 * waitMs, 4 * retransmitMs)));
    };
    this.#after(this.#latencyMs(), () => attempt(retransmitMs));
  }

  /** Most messages are much faster than the slowest. */
  #latencyMs(): number {
    return this.#prng.float() ** 3 * this.#context.options.latencyMs;
  }

  #after(delayMs: number, run: () => void): void {
    this.#context.scheduler.schedule(delayMs, 0, run);
  }
}

function inOrder({ clock }: Program, callback: () => void): { cancel(): void } {
  clock.soon(callback);
  return { cancel: () => undefined };
}
