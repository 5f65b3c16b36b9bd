// A client-side load balancer over all members of a store. Calls go round robin to the healthy members. A dead,
// partitioned or unresponsive member is skipped at once and probed in the background with exponential backoff. Nothing
// runs while there are no calls.
import type { Init } from "@keelson/base";
import {
  type Clock,
  type RpcCallOptions,
  type RpcChannel,
  type RpcClient,
  RpcError,
  type RpcMethod,
  rpcStatus,
  type RpcStream,
} from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { mayHaveEffect } from "../store-errors.ts";
import { settlesWithin } from "../settles-within.ts";
import { namesKeptMs, namesRetryMs, hedgeDelayMs } from "./limits.ts";
import { type Credentials, Login } from "./login.ts";
import { MemberHealth } from "./member-health.ts";
import { resolveTargets, type Target, type TargetsOptions } from "./targets.ts";
import { canServe, serves } from "./serves.ts";

export type BalancedOptions = TargetsOptions & {
  readonly rpcClient: RpcClient;
  readonly clock: Clock;
  readonly credentials?: Credentials | undefined;
};

type Member = {
  readonly target: Target;
  readonly channel: RpcChannel;
  readonly health: MemberHealth;
  /** Cancels the streams that are open on this member. */
  readonly streams: Set<() => void>;
};

type Call<Request, Response> = {
  readonly method: RpcMethod<Request, Response>;
  readonly request: Init<Request>;
  readonly options: RpcCallOptions;
};

const { Cluster, KV, Lease } = etcdserverpb;
/** The reads that may be hedged: sent to a second member as well. */
const reads: ReadonlySet<string> = new Set(
  [KV.Range, Cluster.MemberList, Lease.LeaseLeases, Lease.LeaseTimeToLive].map(({ path }) => path),
);

export class BalancedChannel implements RpcChannel {
  readonly #options: BalancedOptions;
  readonly #login: Login | undefined;
  #members: readonly Member[] = [];
  #turn = 0;
  #finding: Promise<void> | undefined;
  #foundUntilMs = Number.NEGATIVE_INFINITY;
  #closed = false;

  constructor(options: BalancedOptions) {
    this.#options = options;
    const withoutToken: RpcChannel["unary"] = (method, request, how = {}) =>
      this.#ask({ method, request, options: how }, new Set(), undefined);
    this.#login = options.credentials && new Login(options.credentials, withoutToken);
  }

  /** Resolves when a stream can be opened: the members are resolved and the user is authenticated. */
  async ready(): Promise<void> {
    if (this.#members.length === 0) await this.#find();
    await this.#login?.ready();
  }

  async unary<Request, Response>(
    method: RpcMethod<Request, Response>,
    request: Init<Request>,
    options: RpcCallOptions = {},
  ): Promise<Response> {
    await this.ready();
    const call = { method, request, options };
    const tried = new Set<Member>();
    const first = this.#ask(call, tried, this.#login);
    const isHedged = reads.has(method.path) && this.#members.length > 1;
    if (!isHedged || (await settlesWithin(first, this.#options.clock, hedgeDelayMs))) return first;
    const asked = [...tried].at(-1);
    // The response may just be large, so check the member's health first.
    if (asked === undefined || (await serves(asked.channel, this.#login?.options()))) return first;
    for (const end of asked.streams) end();
    // If both fail, the caller gets the first one's error.
    return Promise.any([first, this.#ask(call, tried, this.#login)]).catch(() => first);
  }

  /** Before `ready` has resolved, the stream fails at once with UNAVAILABLE. */
  stream<Request, Response>(
    method: RpcMethod<Request, Response>,
    options: RpcCallOptions = {},
  ): RpcStream<Request, Response> {
    if (this.#members.length === 0) {
      this.ready().catch(() => undefined); // the next attempt reports the error
      return failedStream();
    }
    const member = this.#pick(new Set());
    const login = this.#login;
    const token = login?.token ?? "";
    const stream = member.channel.stream(method, login?.options(options) ?? options);
    const end = (): void => stream.cancel();
    member.streams.add(end);
    const failed = (error: unknown): void => {
      login?.isStale(error, token);
      if (!canServe(error)) member.health.failed(this.#now());
    };
    return {
      send: (message) => stream.send(message),
      drained: () => stream.drained(),
      end: () => stream.end(),
      cancel: () => {
        member.streams.delete(end);
        stream.cancel();
      },
      responses: observed(stream.responses, failed, () => member.streams.delete(end)),
    };
  }

  close(): void {
    this.#closed = true;
    for (const { channel } of this.#members) channel.close();
  }

  /** Calls one member, and fails over to the next as long as the call certainly had no effect. */
  async #ask<Request, Response>(
    { method, request, options }: Call<Request, Response>,
    tried: Set<Member>,
    login: Login | undefined,
  ): Promise<Response> {
    const deadlineMs = options.timeoutMs === undefined ? undefined : this.#now() + options.timeoutMs;
    for (let hasNewToken = false; ;) {
      const member = this.#pick(tried);
      tried.add(member);
      const token = login?.token ?? "";
      const left = deadlineMs === undefined ? {} : { timeoutMs: Math.max(1, deadlineMs - this.#now()) };
      const { health, channel } = member;
      health.asked(this.#now());
      try {
        const answer = await channel.unary(method, request, { ...(login?.options(options) ?? options), ...left });
        health.ended(this.#now(), true);
        return answer;
      } catch (error) {
        const isServing = canServe(error);
        health.ended(this.#now(), isServing);
        if (!hasNewToken && login?.isStale(error, token) === true) {
          await login.ready();
          hasNewToken = true;
          continue;
        }
        const isLate = deadlineMs !== undefined && this.#now() >= deadlineMs;
        if (isServing || isLate || mayHaveEffect(error) || this.#members.every((one) => tried.has(one))) throw error;
      }
    }
  }

  /** Picks an untried member round robin, preferring healthy and responsive ones. */
  #pick(tried: ReadonlySet<Member>): Member {
    const now = this.#now();
    this.#refresh(now);
    const others = this.#members.filter((member) => !tried.has(member));
    const all = others.length > 0 ? others : this.#members;
    const healthy = all.filter(({ health }) => !health.isOut);
    const responsive = healthy.filter(({ health }) => !health.isSilent(now));
    const group = responsive.length > 0 ? responsive : healthy.length > 0 ? healthy : all;
    const member = group[this.#turn++ % group.length];
    if (member === undefined) throw new RpcError(rpcStatus.unavailable, "no member is known yet", { unsent: true });
    return member;
  }

  /** Probes failed members and resolves the endpoints again when that is due. */
  #refresh(nowMs: number): void {
    if (this.#closed) return;
    for (const member of this.#members) if (member.health.isProbeDue(nowMs)) void this.#probe(member);
    const hasTrouble = this.#members.some(({ health }) => health.isOut);
    if (nowMs >= this.#foundUntilMs - (hasTrouble ? namesKeptMs - namesRetryMs : 0))
      this.#find().catch(() => undefined); // keep the known members
  }

  async #probe({ channel, health }: Member): Promise<void> {
    const isServing = await serves(channel, this.#login?.options());
    health.tried(this.#now(), isServing);
  }

  #find(): Promise<void> {
    this.#finding ??= this.#findNow().finally(() => (this.#finding = undefined));
    return this.#finding;
  }

  async #findNow(): Promise<void> {
    const { rpcClient, tls } = this.#options;
    this.#foundUntilMs = this.#now() + namesKeptMs;
    const targets = await resolveTargets(this.#options);
    const known = new Map(this.#members.map((member) => [member.target.address, member]));
    this.#members = targets.map((target) => {
      const member = known.get(target.address);
      known.delete(target.address);
      if (member !== undefined) return member;
      const channel = rpcClient.connect(target.address, target.isSecure ? (tls ?? {}) : undefined, target.serverName);
      return { target, channel, health: new MemberHealth(), streams: new Set<() => void>() };
    });
    for (const { channel, streams } of known.values()) {
      for (const end of streams) end();
      channel.close();
    }
    if (this.#closed) this.close();
  }

  #now(): number {
    return this.#options.clock.monoMs();
  }
}

function failedStream<Request, Response>(): RpcStream<Request, Response> {
  const error = new RpcError(rpcStatus.unavailable, "the store's members are still being resolved", { unsent: true });
  return {
    send: () => true,
    drained: () => Promise.resolve(),
    end: () => undefined,
    cancel: () => undefined,
    responses: { [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(error) }) },
  };
}

async function* observed<T>(
  responses: AsyncIterable<T>,
  failed: (error: unknown) => void,
  ended: () => void,
): AsyncGenerator<T> {
  try {
    yield* responses;
  } catch (error) {
    failed(error);
    throw error;
  } finally {
    ended();
  }
}
