// The outbound connection to one peer: handshake, frames and reconnects. When it breaks, the peer's port is probed to
// find out whether the process is dead, and then dialled again. A false positive is harmless, because members that
// still hear from their leader do not vote for another.
import { messageOf, nextBackoffMs } from "@keelson/base";
import { type OwnedScope, type RpcChannel, RpcError, type RpcStream, rpcStatus, type Scope } from "@keelson/ports";
import { raftpb } from "@keelson/wire";
import { countedExchange } from "./counted-frames.ts";
import {
  handshakeTimeoutMaxMs,
  handshakeTimeoutMs,
  linkQueueMessagesMax,
  probeTimeoutMs,
  reconnectMaxMs,
  reconnectMinMs,
} from "./limits.ts";
import type { LatencyReport } from "./link-latencies.ts";
import type { PeerAddress, PeerHandler, PeerIdentity, PeerMessage, Rejection } from "./peer-transport.ts";
import { encodePeerMessage } from "./raft-codec.ts";
import type { RpcPeerTransportOptions } from "./rpc-peer-transport.ts";
import { dialTargetOf } from "./store-url.ts";

export interface PeerLinkOptions extends RpcPeerTransportOptions {
  readonly handler: Pick<PeerHandler, "isKnownAs" | "lastIndex" | "onDisowned">;
  readonly identity: PeerIdentity;
  readonly peer: PeerAddress;
  readonly urlsOf: (peer: PeerAddress) => readonly string[];
  /** Called with the size of every frame. */
  readonly onSent: (bytes: number) => void;
  /** Where this member listens. */
  readonly ownUrls: () => readonly string[];
  readonly onGreeting: (bootId: bigint) => void;
  /** The peer's port no longer accepts connections. */
  readonly onGone: () => void;
}

type FrameStream = RpcStream<raftpb.Frame, raftpb.Greeting>;

const rejections = new Map<number, Rejection>([
  [rpcStatus.dataLoss, "other-directory"],
  [rpcStatus.outOfRange, "older-copy"],
]);

export class PeerLink {
  readonly #options: PeerLinkOptions;
  #stream: FrameStream | undefined;
  #channel: RpcChannel | undefined;
  #queue: PeerMessage[] = [];
  #blocked = false;
  #stopped = false;
  /** Whether `check` has ended the last connection. */
  #wasStalled = false;
  #urlIndex = 0;
  /** The applied index that was last reported on this connection. */
  #reportedApplied = 0;
  /** The backoff before the next dial. */
  #pause: OwnedScope | undefined;
  peer: PeerAddress;
  /** The URLs from the peer's own handshake, which differ from its entry if it has moved. */
  publishedUrls: readonly string[] = [];
  /** The URL of the established connection. */
  #reachedAt: string | undefined;

  /** Begins to dial at once. */
  constructor(options: PeerLinkOptions) {
    this.#options = options;
    this.peer = options.peer;
    options.scope.run(`raft-link-${this.peer.id.toString(16)}`, (scope) => this.#run(scope));
  }

  /** Ends the backoff, because the peer has just connected to this member. */
  dialNow(): void {
    void this.#pause?.stop();
  }

  /**
   * Dials again unless the peer responds on the established connection in time. After a partition, TCP may wait for as long
   * again before it retransmits, while a new connection works at once.
   */
  check(timeoutMs: number): void {
    const stream = this.#stream;
    if (stream === undefined) return;
    this.#channel?.unary(raftpb.Transport.Describe, {}, { timeoutMs }).catch((error: unknown) => {
      if (this.#stream !== stream || !(error instanceof RpcError) || error.status !== rpcStatus.deadlineExceeded)
        return;
      this.#wasStalled = true;
      stream.cancel();
    });
  }

  stop(): void {
    this.#stopped = true;
    this.#stream?.cancel();
    this.#channel?.close();
  }

  /** The URL of the established connection, or else the next one to dial. */
  get url(): string {
    return this.#reachedAt ?? this.#nextUrl;
  }

  /** Opens a separate connection to the same peer. The caller closes it. */
  connect(): RpcChannel {
    const { address, secure } = dialTargetOf(this.url);
    return this.#options.client.connect(address, secure ? (this.#options.clientTls ?? {}) : undefined);
  }

  get isConnected(): boolean {
    return this.#stream !== undefined;
  }

  /** True when this link is still valid for the addresses of `peer`. */
  fits(peer: PeerAddress): boolean {
    const urls = this.#options.urlsOf(peer);
    return this.#reachedAt === undefined
      ? urls.join() === this.#options.urlsOf(this.peer).join()
      : urls.includes(this.#reachedAt);
  }

  /** The next URL to dial. If the peer's entry has only https URLs, http URLs from its handshake are ignored. */
  get #nextUrl(): string {
    const known = this.#options.urlsOf(this.peer);
    const secure = known.every((url) => dialTargetOf(url).secure);
    const told = this.publishedUrls.filter((url) => !known.includes(url) && (!secure || dialTargetOf(url).secure));
    const urls = [...known, ...told];
    return urls[this.#urlIndex % urls.length] ?? "";
  }

  /** False when not connected or the queue is full: the frame is dropped, as Raft allows. */
  send(messages: readonly PeerMessage[]): boolean {
    if (this.#stream === undefined) return false;
    if (this.#blocked) {
      if (this.#queue.length + messages.length > linkQueueMessagesMax) return false;
      this.#queue.push(...messages);
      return true;
    }
    this.#write(this.#stream, messages);
    return true;
  }

  reportApplied(appliedIndex: number): void {
    if (this.#stream === undefined || this.#blocked || appliedIndex === this.#reportedApplied) return;
    this.#reportedApplied = appliedIndex;
    this.#stream.send({ appliedIndex });
  }

  reportLatency(latency: LatencyReport): void {
    if (!this.#blocked) this.#stream?.send({ latency });
  }

  #write(stream: FrameStream, messages: readonly PeerMessage[]): void {
    const hasRoom = stream.send({ messages: messages.map(encodePeerMessage) });
    stream.flush?.(); // so that the peer works while this member applies entries and answers clients
    if (hasRoom) return;
    this.#blocked = true;
    void stream.drained().then(() => {
      if (this.#stream !== stream) return;
      this.#blocked = false;
      const queued = this.#queue;
      this.#queue = [];
      if (queued.length > 0) this.#write(stream, queued);
    });
  }

  async #run(scope: Scope): Promise<void> {
    let pauseMs = 0;
    let refusedBefore = false;
    let timeoutMs = handshakeTimeoutMs;
    const off = scope.onStop(() => this.stop());
    while (!this.#stopped && !scope.stopped) {
      const greeted = await this.#runConnection(scope, timeoutMs);
      if (this.#stopped) break;
      if (greeted) {
        pauseMs = 0;
        refusedBefore = false;
      }
      // A stalled connection is no sign of an exit: on a congested link the probe would time out too.
      if (this.#wasStalled) {
        this.#wasStalled = false;
        continue;
      }
      const { address } = dialTargetOf(this.#nextUrl);
      const answer = await this.#options.probe.probe(address, greeted ? probeTimeoutMs : handshakeTimeoutMs);
      if (this.#stopped) break;
      // A handshake takes three round trips, and the first one with a peer also waits for its disk.
      const mayBeSlow = !greeted && answer === "accepted";
      timeoutMs = mayBeSlow ? Math.min(2 * timeoutMs, handshakeTimeoutMaxMs) : handshakeTimeoutMs;
      // No response to the probe right after an established connection ended means that the machine is down.
      if ((answer === "refused" && !refusedBefore) || (answer === "silent" && greeted)) {
        refusedBefore = true;
        this.#options.onGone();
      }
      if (!greeted) this.#urlIndex++;
      if (pauseMs > 0) {
        this.#pause = scope.child("pause");
        await this.#pause.sleep(pauseMs);
        await this.#pause.stop();
      }
      pauseMs = nextBackoffMs(pauseMs, reconnectMinMs, reconnectMaxMs);
    }
    off();
  }

  /** Runs one connection from handshake to close. Returns true when the handshake succeeded. */
  async #runConnection(scope: Scope, timeoutMs: number): Promise<boolean> {
    const { peer } = this;
    const url = this.#nextUrl;
    const { identity, ownUrls, onGreeting, handler, telemetry } = this.#options;
    let greeted = false;
    const dialling = scope.child("dialling");
    try {
      this.#channel = this.connect();
      const stream = this.#channel.stream(countedExchange(this.#options.onSent));
      // A dial into a partition would otherwise wait on TCP's ever longer retransmission backoff.
      dialling.run("deadline", async (dial) => {
        await dial.sleep(timeoutMs);
        if (!dial.stopped) stream.cancel();
      });
      const lastIndex = handler.lastIndex?.();
      stream.send({ greeting: { ...identity, to: peer.id, peerUrls: [...ownUrls()], lastIndex }, messages: [] });
      for await (const greeting of stream.responses) {
        if (greeting.clusterId !== identity.clusterId || greeting.memberId !== peer.id) {
          telemetry.logger.log("warn", "a different member responded at a peer's address", { url });
          break;
        }
        if (!handler.isKnownAs(peer.id, greeting.incarnation)) break;
        greeted = true;
        this.#reachedAt = url;
        void dialling.stop();
        this.#stream = stream;
        this.#blocked = false;
        this.#queue = [];
        this.#reportedApplied = 0;
        onGreeting(greeting.bootId);
      }
    } catch (error) {
      const rejection = error instanceof RpcError ? rejections.get(error.status) : undefined;
      if (rejection !== undefined && !this.#stopped) handler.onDisowned(peer.id, rejection);
      const expected =
        error instanceof RpcError && (error.status === rpcStatus.unavailable || error.status === rpcStatus.canceled);
      if (!expected)
        telemetry.logger.log("warn", "peer connection failed", { peer: peer.id.toString(16), error: messageOf(error) });
    } finally {
      this.#stream = undefined;
      this.#reachedAt = undefined;
      this.#channel?.close();
      await dialling.stop();
    }
    return greeted;
  }
}
