// Failover between the endpoints of one store. A call goes to the current endpoint, and moves to the next if that one
// is unavailable or stuck, until its time budget is spent. The first endpoint is the nearest, and is preferred again
// once it recovers. A call that is safe to repeat does not wait that long: it also goes to a member that responds.
import { AppError, DecayingPeak, InFlightMap, type Init, must, nextBackoffMs } from "@keelson/base";
import type { Clock, NetProbe, RpcChannel, RpcClient, RpcMethod, Telemetry, Timer, TlsMaterial } from "@keelson/ports";
import { MemberHealth } from "./members/member-health.ts";
import { commits, serves } from "./members/serves.ts";
import { FailureDetector, type MemberFailure } from "./failure-detector.ts";
import { type CallKind, HedgedCall } from "./hedged-call.ts";
import {
  backoffMaxMs,
  backoffMinMs,
  bypassMarginMs,
  callBudgetMs,
  callTimeoutMs,
  latencyHalfLifeMs,
  resendMs,
  stuckLatencyFactor,
} from "./limits.ts";
import { asAmbiguous, mayHaveEffect, storeError } from "./store-errors.ts";

export type EndpointsOptions = {
  readonly rpcClient: RpcClient;
  /** `host:port` or URLs `http(s)://host:port`. */
  readonly endpoints: readonly string[];
  readonly tls: Partial<TlsMaterial> | undefined;
  readonly clock: Clock;
  readonly telemetry?: Pick<Telemetry, "logger">;
  /** Detects an unreachable host quickly. */
  readonly probe?: NetProbe | undefined;
};

/** `ambiguous` means that an earlier attempt may have taken effect, or still may. */
export type Attempt = { readonly timeoutMs: number; readonly ambiguous: boolean };

/**
 * Returns a channel to the next member on each call. Use one rotation per purpose: two users of the same one can fall
 * into lockstep and each keep getting the same members, including dead ones.
 */
export type ChannelRotation = () => RpcChannel;

type Member = { readonly endpoint: string; channel: RpcChannel; readonly detector: FailureDetector };

const failureTexts: Readonly<Record<MemberFailure, string>> = {
  unreachable: "the host of a store endpoint is unreachable",
  stuck: "a store endpoint does not respond, while another does",
};

export class Endpoints {
  readonly #options: EndpointsOptions;
  readonly #clock: Clock;
  /** The configured endpoints, then the discovered ones. */
  #members: readonly Member[];
  /** Health of the first endpoint. */
  readonly #health = new MemberHealth();
  /** The pending repeatable calls, each with the channel of its latest attempt. */
  readonly #repeatable = new InFlightMap<Pick<HedgedCall<unknown>, "sendCopy">, RpcChannel>();
  /** The latency of the attempts that decided repeatable writes. */
  readonly #writeLatency = new DecayingPeak(latencyHalfLifeMs);
  #current = 0;
  /** While calls go to the leader by choice: the member that they would go to otherwise. */
  #nearest: Member | undefined;
  #closed = false;

  constructor(options: EndpointsOptions) {
    this.#options = options;
    this.#clock = options.clock;
    this.#members = options.endpoints.map((endpoint) => this.#open(endpoint));
    must(this.#members[0], "a store client has at least one endpoint");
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
    for (const member of members) if (!before.includes(member)) this.#log("added a store endpoint", member);
    for (const member of before.filter((one) => !members.includes(one))) {
      this.#log("removed a store endpoint", member);
      member.channel.close();
    }
  }

  /** The current channel, for streams. Call `leave` to fail over when the stream breaks. */
  current(): { readonly channel: RpcChannel; readonly index: number } {
    return { channel: this.#at(this.#current).channel, index: this.#current };
  }

  /** Returns a function that cycles through the members. */
  rotation(): ChannelRotation {
    let turn = 0;
    return () => {
      turn = (turn + 1) % this.#members.length;
      return this.#at(turn).channel;
    };
  }

  /** One channel for each endpoint. */
  channels(): readonly RpcChannel[] {
    return this.#members.map(({ channel }) => channel);
  }

  /** Sends new calls to the leader, until `leaveLeader` or until it fails or is bypassed. */
  useLeader(channel: RpcChannel): void {
    const index = this.#members.findIndex((member) => member.channel === channel);
    if (index < 0) return;
    this.leaveLeader();
    if (index !== this.#current) this.#nearest = this.#at(this.#current);
    this.#current = index;
  }

  /** Undoes `useLeader`. Returns false if calls did not go to the leader by choice. */
  leaveLeader(): boolean {
    if (this.#nearest === undefined) return false;
    this.#current = Math.max(0, this.#members.indexOf(this.#nearest));
    this.#nearest = undefined;
    return true;
  }

  /** Fails over to the next endpoint, unless another call has already left the one at `index`. */
  leave(index: number): void {
    if (this.#current !== index || this.leaveLeader()) return;
    this.#current = (index + 1) % this.#members.length;
    if (index === 0) this.#health.failed(this.#clock.monoMs());
  }

  /** Sends one request by `call`, or by `callRepeatable` if it has a `kind`. */
  unary<Request, Response>(
    method: RpcMethod<Request, Response>,
    request: Init<Request>,
    kind?: CallKind,
  ): Promise<Response> {
    const attempt = (channel: RpcChannel, { timeoutMs }: Attempt) => channel.unary(method, request, { timeoutMs });
    return kind === undefined ? this.call(attempt) : this.callRepeatable(attempt, kind);
  }

  /** Retries `attempt` until it succeeds; throws AppError `store.*`. */
  async call<T>(
    attempt: (channel: RpcChannel, state: Attempt) => Promise<T>,
    calledMs = this.#clock.monoMs(),
  ): Promise<T> {
    const deadline = calledMs + callBudgetMs;
    let ambiguous = false;
    let backoff = backoffMinMs;
    if (this.#health.isProbeDue(this.#clock.monoMs())) void this.#tryFirst();
    for (let tried = 1; ; tried++) {
      const { channel, index } = this.current();
      const sentMs = this.#clock.monoMs();
      const { detector } = this.#at(index);
      detector.began();
      try {
        const answer = await attempt(channel, { timeoutMs: Math.max(1, calledMs + callTimeoutMs - sentMs), ambiguous });
        detector.answered(this.#clock.monoMs() - sentMs);
        return answer;
      } catch (error) {
        const failure = storeError(error);
        ambiguous ||= mayHaveEffect(error);
        // One member's disk may be full while the others have space.
        const isWorthAnother = failure.code === "store.no-space" && tried < this.#members.length;
        if (!failure.retryable && !isWorthAnother) throw failure; // a definite response, not a member failure
        this.leave(index);
        if (this.#closed || this.#clock.monoMs() + backoff >= deadline)
          throw ambiguous ? asAmbiguous(failure) : failure;
      } finally {
        detector.ended();
      }
      if (tried % this.#members.length === 0) {
        await new Promise<void>((resolve) => void this.#clock.after(backoff, resolve));
        backoff = nextBackoffMs(backoff, backoffMinMs, backoffMaxMs);
      }
    }
  }

  /**
   * Like `call`, but attempts may overlap, and `ambiguous` does not cover them all. Another one starts when the member
   * is bypassed, and for a write also when its response is overdue. A read may be slow just because it is large.
   */
  async callRepeatable<T>(attempt: (channel: RpcChannel, state: Attempt) => Promise<T>, kind: CallKind): Promise<T> {
    const clock = this.#clock;
    const calledMs = clock.monoMs();
    let timer: Timer | undefined;
    let overdueMs = Math.max(resendMs, stuckLatencyFactor * this.#writeLatency.at(calledMs));
    const resend = (): void => {
      overdueMs = nextBackoffMs(overdueMs, resendMs, callTimeoutMs);
      hedged.sendCopy();
    };
    const tracked = async (channel: RpcChannel, state: Attempt): Promise<T> => {
      if (hedged.isSettled) throw new AppError("store.failed", "another attempt has ended the call");
      this.#repeatable.set(hedged, channel);
      // Each attempt restarts the timer, so a store that refuses requests does not get more of them.
      timer?.cancel();
      if (kind === "write") timer = clock.after(overdueMs, resend);
      const sentMs = clock.monoMs();
      const response = await attempt(channel, state);
      const nowMs = clock.monoMs();
      if (kind === "write" && !hedged.isSettled) this.#writeLatency.record(nowMs - sentMs, nowMs);
      return response;
    };
    const hedged: HedgedCall<T> = new HedgedCall(() => this.call(tracked, calledMs), kind);
    hedged.sendCopy();
    try {
      return await hedged.result;
    } finally {
      timer?.cancel();
      this.#repeatable.delete(hedged);
    }
  }

  /** Returns to the first endpoint if it serves again. */
  async #tryFirst(): Promise<void> {
    const isBack = await serves(this.#at(0).channel);
    this.#health.tried(this.#clock.monoMs(), isBack);
    if (!isBack) return;
    this.#log("switched back to the first store endpoint", this.#at(0));
    this.#current = 0;
    this.#nearest = undefined;
  }

  /**
   * If another member serves and the silent one does not, sends new and repeatable calls there. The connection stays
   * open, so other writes keep waiting for their outcome.
   */
  async #bypass(silent: Member): Promise<void> {
    const { channel } = silent;
    const waiting = () => [...this.#repeatable].filter(([, sentTo]) => sentTo === channel);
    const others = this.#members.filter((other) => other !== silent);
    if (others.length === 0 || waiting().length === 0) return;
    const own = serves(channel);
    const serving = await firstServing(others);
    if (serving === undefined) return;
    // A leader that still leads answers a read before its followers can.
    const marginMs = this.#nearest === undefined ? bypassMarginMs : 0;
    const margin = new Promise<boolean>((resolve) => void this.#clock.after(marginMs, () => resolve(false)));
    if ((await Promise.race([own, margin])) || this.#closed || !this.#members.includes(serving)) return;
    if (this.#at(this.#current) === silent && !this.leaveLeader()) {
      this.#log("bypassed a store endpoint that does not respond", silent);
      this.leave(this.#current);
      this.#current = this.#members.indexOf(serving);
    }
    for (const [call] of waiting()) call.sendCopy();
  }

  #at(index: number): Member {
    return must(this.#members[index], "the endpoint exists");
  }

  #open(endpoint: string): Member {
    const { probe } = this.#options;
    const detector = new FailureDetector({
      clock: this.#clock,
      isReachable: async (timeoutMs) => (await probe?.probe(bareAddress(endpoint), timeoutMs)) !== "silent",
      isAnotherBetter: (latencyMs) => this.#isAnotherBetter(member, latencyMs),
      onSilence: () => void this.#bypass(member),
      onFailure: (failure) => this.#cut(member, failure),
    });
    const member: Member = { endpoint, channel: this.#connect(endpoint), detector };
    return member;
  }

  /** A read does not show that another is better: while all disks stall, those that have every committed entry serve it. */
  async #isAnotherBetter(member: Member, latencyMs: number): Promise<boolean> {
    const others = this.#members.filter((other) => other !== member);
    if (others.length === 0) return false;
    const [own, ...theirs] = await Promise.all([member, ...others].map(({ channel }) => serves(channel)));
    const serving = others.find((_, i) => theirs[i]);
    return own === false && serving !== undefined && (await commits(serving.channel, latencyMs));
  }

  #connect(endpoint: string): RpcChannel {
    return this.#options.rpcClient.connect(bareAddress(endpoint), this.#options.tls);
  }

  #log(text: string, { endpoint }: Member): void {
    this.#options.telemetry?.logger.log("info", text, { endpoint });
  }

  /** Closes the member's connection, so that its pending calls fail over. */
  #cut(member: Member, failure: MemberFailure): void {
    const index = this.#members.indexOf(member);
    if (this.#closed || index < 0) return;
    this.#log(failureTexts[failure], member);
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

function firstServing(members: readonly Member[]): Promise<Member | undefined> {
  return new Promise((resolve) => {
    const probes = members.map(async (member) => {
      if (await serves(member.channel)) resolve(member);
    });
    void Promise.all(probes).then(() => resolve(undefined));
  });
}

function bareAddress(endpoint: string): string {
  return endpoint.replace(/^https?:\/\//, "").replace(/\/$/, "");
}
