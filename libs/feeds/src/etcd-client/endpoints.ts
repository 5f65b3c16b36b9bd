// Several endpoints of one store as one: a call goes to the current endpoint and moves on to the next when that
// one is unavailable or too slow, until its time budget is used up. The first endpoint is the nearest, and is gone back
// to. Reads may always be repeated; whether a write may is the caller's to know (it says so by being idempotent under
// its compare).
import { AppError, messageOf, must } from "@keelson/base";
import type { Clock, NetProbe, RpcChannel, RpcClient, Telemetry, TlsMaterial } from "@keelson/ports";
import { RpcError, rpcStatus } from "@keelson/ports";
import { attemptMs, backoffMaxMs, backoffMinMs, callBudgetMs, probeMs } from "./limits.ts";
import { MemberHealth } from "../members/member-health.ts";
import { serves } from "../members/serves.ts";
import { Silence } from "./silence.ts";

export type EndpointsOptions = {
  readonly rpcClient: RpcClient;
  /** `host:port` or URLs `http(s)://host:port`. */
  readonly endpoints: readonly string[];
  readonly tls: Partial<TlsMaterial> | undefined;
  readonly clock: Clock;
  readonly telemetry?: Pick<Telemetry, "logger">;
  /** With it a machine that is gone is noticed at once. */
  readonly probe?: NetProbe | undefined;
};

/** `ambiguous`: an earlier attempt may have taken effect unseen, or may yet. */
export type Attempt = { readonly timeoutMs: number; readonly ambiguous: boolean };

/**
 * Gives a channel to another member each time. One rotation serves one purpose: two that share it can fall into step,
 * and each then meets the same members for ever, dead ones too.
 */
export type ChannelRotation = () => RpcChannel;

type Member = { readonly endpoint: string; channel: RpcChannel; readonly silence: Silence };

export class Endpoints {
  readonly #options: EndpointsOptions;
  readonly #clock: Clock;
  /** The configured endpoints, then the discovered ones. */
  #members: readonly Member[];
  /** Of the first one. */
  readonly #health = new MemberHealth();
  #current = 0;
  #closed = false;

  constructor(options: EndpointsOptions) {
    this.#options = options;
    this.#clock = options.clock;
    this.#members = options.endpoints.map((endpoint) => this.#open(endpoint));
    must(this.#members[0], "a store client has at least one endpoint");
  }

  get size(): number {
    return this.#members.length;
  }

  /** Replaces the discovered endpoints. The configured ones always stay, and stay first. */
  setDiscovered(endpoints: readonly string[]): void {
    if (this.#closed) return;
    const before = this.#members;
    const current = this.#at(this.#current);
    const members = before.slice(0, this.#options.endpoints.length);
    for (const endpoint of endpoints) {
      const isSame = (member: Member): boolean => bareAddress(member.endpoint) === bareAddress(endpoint);
      if (!members.some(isSame)) members.push(before.find(isSame) ?? this.#open(endpoint));
    }
    this.#members = members;
    this.#current = Math.max(0, members.indexOf(current));
    for (const member of members) if (!before.includes(member)) this.#tell("a member of the store was added", member);
    for (const member of before.filter((one) => !members.includes(one))) {
      this.#tell("a member of the store was removed", member);
      member.channel.close();
    }
  }

  /** The channel in use, for streams; `leave` moves on from it when the stream broke. */
  current(): { readonly channel: RpcChannel; readonly index: number } {
    return { channel: this.#at(this.#current).channel, index: this.#current };
  }

  /** The members in turn, one more at each call of what this returns. */
  rotation(): ChannelRotation {
    let turn = 0;
    return () => {
      turn = (turn + 1) % this.#members.length;
      return this.#at(turn).channel;
    };
  }

  leave(index: number): void {
    if (this.#current !== index) return;
    this.#current = (index + 1) % this.#members.length;
    if (index === 0) this.#health.failed(this.#clock.monoMs());
  }

  async #tryFirst(): Promise<void> {
    const isBack = await serves(this.#at(0).channel);
    this.#health.tried(this.#clock.monoMs(), isBack);
    if (!isBack) return;
    this.#tell("the first member of the store serves again", this.#at(0));
    this.#current = 0;
  }

  /** Runs `attempt` until it answers; throws AppError `store.*`. */
  async call<T>(attempt: (channel: RpcChannel, state: Attempt) => Promise<T>): Promise<T> {
    const deadline = this.#clock.monoMs() + callBudgetMs;
    let ambiguous = false;
    let backoff = backoffMinMs;
    if (this.#health.wantsTrial(this.#clock.monoMs())) void this.#tryFirst();
    for (let tried = 1; ; tried++) {
      const { channel, index } = this.current();
      const left = deadline - this.#clock.monoMs();
      const { silence } = this.#at(index);
      silence.began();
      try {
        return await attempt(channel, { timeoutMs: Math.max(1, Math.min(attemptMs, left)), ambiguous });
      } catch (error) {
        const failure = storeError(error);
        ambiguous ||= mayHaveEffect(error);
        if (!failure.retryable) throw failure; // an answer, and no fault of the member
        this.leave(index);
        if (this.#closed || this.#clock.monoMs() + backoff >= deadline) throw ambiguous ? unsettled(failure) : failure;
      } finally {
        silence.ended();
      }
      if (tried % this.#members.length === 0) {
        await new Promise<void>((resolve) => void this.#clock.after(backoff, resolve));
        backoff = Math.min(backoff * 2, backoffMaxMs);
      }
    }
  }

  #at(index: number): Member {
    return must(this.#members[index], "the endpoint exists");
  }

  #open(endpoint: string): Member {
    const silence = new Silence({
      clock: this.#clock,
      isThere: () => isThere(this.#options.probe, endpoint),
      onGone: () => this.#cut(member),
    });
    const member: Member = { endpoint, channel: this.#connect(endpoint), silence };
    return member;
  }

  #connect(endpoint: string): RpcChannel {
    return this.#options.rpcClient.connect(bareAddress(endpoint), this.#options.tls);
  }

  #tell(text: string, { endpoint }: Member): void {
    this.#options.telemetry?.logger.log("info", text, { endpoint });
  }

  /** What waits there goes on with the next one. */
  #cut(member: Member): void {
    const index = this.#members.indexOf(member);
    if (this.#closed || index < 0) return;
    this.#tell("the machine of a member of the store is gone", member);
    const gone = member.channel;
    member.channel = this.#connect(member.endpoint);
    this.leave(index);
    gone.close();
  }

  close(): void {
    this.#closed = true;
    for (const { channel } of this.#members) channel.close();
  }
}

async function isThere(probe: NetProbe | undefined, endpoint: string): Promise<boolean> {
  if (probe === undefined) return true;
  const address = bareAddress(endpoint);
  for (const limitMs of probeMs) if ((await probe.probe(address, limitMs)) !== "silent") return true;
  return false;
}

/** etcd's texts for the two revisions out of range; the text is what tells them apart on the wire. */
export const compactedText = "etcdserver: mvcc: required revision has been compacted";
export const futureRevisionText = "etcdserver: mvcc: required revision is a future revision";
const noSpaceText = "etcdserver: mvcc: database space exceeded";

const refusedTexts: ReadonlySet<string> = new Set([
  "etcdserver: no leader",
  "etcdserver: too many requests",
  "etcdserver: rpc not supported for learner",
]);

/** "Too many requests" says that nothing has happened, which is not known of an earlier attempt. */
function unsettled(failure: AppError): AppError {
  if (failure.code !== "store.overloaded") return failure;
  return new AppError("store.unavailable", failure.message, { retryable: true, cause: failure });
}

/** False when the request was never sent, or refused before anything was proposed. */
export function mayHaveEffect(error: unknown): boolean {
  return !(error instanceof RpcError && (error.unsent || refusedTexts.has(error.message)));
}

/** Maps a failed call to `store.unavailable`, `store.timeout`, `store.compacted`, `store.future`, `store.no-space`, `store.too-large` or `store.failed`. */
export function storeError(error: unknown): AppError {
  if (error instanceof AppError) return error;
  const message = messageOf(error);
  if (!(error instanceof RpcError)) return new AppError("store.failed", message, { cause: error });
  if (message === compactedText) return new AppError("store.compacted", message, { cause: error });
  if (message === futureRevisionText) return new AppError("store.future", message, { cause: error });
  if (message === noSpaceText) return new AppError("store.no-space", message, { cause: error });
  switch (error.status) {
    case rpcStatus.unavailable:
    case rpcStatus.canceled:
    case rpcStatus.aborted:
      return new AppError("store.unavailable", message, { retryable: true, cause: error });
    case rpcStatus.deadlineExceeded:
      return new AppError("store.timeout", message, { retryable: true, cause: error });
    case rpcStatus.resourceExhausted:
      return new AppError("store.overloaded", message, { retryable: true, cause: error });
    case rpcStatus.invalidArgument:
      return new AppError("store.too-large", message, { cause: error });
    default:
      return new AppError("store.failed", message, { cause: error });
  }
}

function bareAddress(endpoint: string): string {
  return endpoint.replace(/^https?:\/\//, "").replace(/\/$/, "");
}
