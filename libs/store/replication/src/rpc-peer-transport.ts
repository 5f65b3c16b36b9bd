// PeerTransport over the Rpc ports. Every member dials every other, and frames travel only on the dialled stream, so
// each pair has one connection per direction. The handshake (`Greeting`) carries the cluster, member and boot ids, and
// a mismatch is rejected. A peer counts as dead when its connection ends and its port accepts no new one, or when it
// presents a new boot id. A broken connection alone proves nothing.
import { AppError } from "@keelson/base";
import {
  type NetProbe,
  type RpcCallContext,
  type RpcChannel,
  type RpcClient,
  RpcError,
  type RpcListener,
  type RpcRegistration,
  type RpcServer,
  type RpcSink,
  rpcStatus,
  type Scope,
  type ServerTls,
  streaming,
  type Telemetry,
  type TlsMaterial,
  unary,
} from "@keelson/ports";
import { raftpb } from "@keelson/wire";
import { peerByteCounters, peerSeries, sizedExchange, type SizedFrame } from "./counted-frames.ts";
import type { MemberId } from "./member.ts";
import { describeCluster } from "./describe-cluster.ts";
import { decodePeerMessage, validated } from "./raft-codec.ts";
import { describeTimeoutMs, frameBytesMax } from "./limits.ts";
import { GuestLinks, usableUrls } from "./guest-links.ts";
import type { LatencyReport } from "./link-latencies.ts";
import { PeerLink } from "./peer-link.ts";
import type {
  HashPoint,
  PeerAddress,
  PeerDescription,
  PeerHandler,
  PeerIdentity,
  PeerMessage,
  PeerTransport,
} from "./peer-transport.ts";
import { PeerSnapshots } from "./peer-snapshots.ts";
import type { SnapshotHeader } from "./snapshot-header.ts";

export interface RpcPeerTransportOptions {
  readonly server: RpcServer;
  readonly client: RpcClient;
  readonly probe: NetProbe;
  readonly scope: Scope;
  readonly telemetry: Telemetry;
  /** `host:port` of every address to listen at. */
  readonly listenAddresses: readonly string[];
  readonly serverTls: ServerTls | undefined;
  /** For peers whose URL begins with `https`. */
  readonly clientTls: Partial<TlsMaterial> | undefined;
  /** Resolves a peer's addresses before each dial. Default: its URLs. */
  readonly urlsOf?: (peer: PeerAddress) => readonly string[];
  /** Gets the peer URLs in the handshake of anybody who is no known peer, also if it is then rejected. */
  readonly onStranger?: (urls: readonly string[]) => void;
  /** Further RPCs to serve to peers. */
  readonly registrations?: readonly RpcRegistration[] | undefined;
}

export interface PeerChannels {
  /** A new connection to a member, for the RPCs of `registrations`. Undefined when its address is unknown. */
  connect(peer: MemberId): RpcChannel | undefined;
}

export function createRpcPeerTransport(options: RpcPeerTransportOptions): PeerTransport & PeerChannels {
  return new RpcPeerTransport(options);
}

class RpcPeerTransport implements PeerTransport, PeerChannels {
  readonly #options: RpcPeerTransportOptions;
  readonly #links = new Map<MemberId, PeerLink>();
  readonly #boots = new Map<MemberId, bigint>();
  readonly #guests = new GuestLinks((peer) => this.#dial(peer, { isGuest: true }));
  readonly #bytes: ReturnType<typeof peerByteCounters>;
  readonly #snapshots: PeerSnapshots;
  readonly #urlsOf: (peer: PeerAddress) => readonly string[];
  #ownUrls: readonly string[] = [];
  #listeners: RpcListener[] = [];
  #started: { readonly identity: PeerIdentity; readonly handler: PeerHandler } | undefined;

  constructor(options: RpcPeerTransportOptions) {
    this.#options = options;
    this.#bytes = peerByteCounters(options.telemetry.metrics);
    this.#snapshots = new PeerSnapshots({
      ...options,
      running: () => this.#running(),
      connect: (peer) => this.#connectToMember(peer),
      hasGreeted: (peer) => this.#boots.has(peer),
    });
    this.#urlsOf = options.urlsOf ?? (({ urls }) => urls);
  }

  async start(identity: PeerIdentity, handler: PeerHandler): Promise<void> {
    this.#started = { identity, handler };
    const registrations = [
      streaming(sizedExchange, (frames, sink, context) => this.#serveExchange(frames, sink, context)),
      ...this.#snapshots.registrations,
      unary(raftpb.Transport.Describe, async () => {
        const { mark, met } = handler.onDescribe();
        return { clusterId: identity.clusterId, mark, met };
      }),
      unary(raftpb.Transport.StateHash, async ({ clusterId, revision, index }) => {
        const point = index > 0 ? { index } : { revision };
        const hash = clusterId === identity.clusterId ? handler.onStateHash(point) : undefined;
        return { known: hash !== undefined, hash: hash ?? 0 };
      }),
      ...(this.#options.registrations ?? []),
    ];
    const { server, listenAddresses, serverTls: tls } = this.#options;
    for (const address of listenAddresses)
      this.#listeners.push(await server.listen({ address, tls, maxRequestBytes: frameBytesMax }, registrations));
  }

  setPeers(peers: readonly PeerAddress[], ownUrls: readonly string[]): void {
    this.#ownUrls = ownUrls;
    const wanted = new Map(peers.map((peer) => [peer.id, peer]));
    for (const [id, link] of this.#links) {
      const peer = wanted.get(id);
      // Keep the link if it is already connected to one of the peer's updated URLs.
      if (peer !== undefined && link.fits(peer)) {
        link.peer = peer;
        continue;
      }
      link.stop();
      this.#links.delete(id);
    }
    for (const peer of peers) {
      if (this.#links.has(peer.id) || peer.urls.length === 0) continue;
      this.#guests.forget(peer.id);
      this.#links.set(peer.id, this.#dial(peer, { isGuest: false }));
    }
  }

  /** A guest's connects and exits are not reported, since it is not a known member yet. */
  #dial(peer: PeerAddress, { isGuest }: { readonly isGuest: boolean }): PeerLink {
    const { identity, handler } = this.#running();
    return new PeerLink({
      ...this.#options,
      identity,
      handler,
      peer,
      urlsOf: this.#urlsOf,
      onSent: peerSeries(this.#bytes.sent, "To", peer.id),
      ownUrls: () => this.#ownUrls,
      onGreeting: (bootId) => {
        this.#noteBoot(peer.id, bootId);
        if (!isGuest) handler.onConnected(peer.id);
      },
      onGone: () => {
        if (!isGuest) this.#noteGone(peer.id);
      },
    });
  }

  send(to: MemberId, messages: readonly PeerMessage[]): boolean {
    return this.#links.get(to)?.send(messages) ?? this.#guests.send(to, messages);
  }

  reportApplied(index: number): void {
    for (const link of this.#links.values()) link.reportApplied(index);
  }

  reportLatency(to: MemberId, report: LatencyReport): void {
    this.#links.get(to)?.reportLatency(report);
  }

  reaches(peer: MemberId): boolean {
    return this.#links.get(peer)?.isConnected ?? false;
  }

  checkConnections(timeoutMs: number): void {
    for (const link of this.#links.values()) link.check(timeoutMs);
  }

  connect(peer: MemberId): RpcChannel | undefined {
    return this.#links.get(peer)?.connect();
  }

  prepareSnapshot(to: MemberId): Promise<Uint8Array> {
    return this.#snapshots.prepare(to);
  }

  sendSnapshot(to: MemberId, header: SnapshotHeader, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    return this.#snapshots.send(to, header, chunks);
  }

  async describe(peer: PeerAddress): Promise<PeerDescription> {
    const { clusterId } = this.#running().identity;
    const theirs = await describeCluster({
      client: this.#options.client,
      tls: this.#options.clientTls,
      url: this.#links.get(peer.id)?.url ?? this.#urlsOf(peer)[0] ?? "",
    });
    if (theirs.clusterId !== clusterId)
      throw new AppError("raft.foreign", "a different cluster responded at the peer's address");
    return theirs;
  }

  async stateHash(peer: PeerAddress, { revision = 0, index = 0 }: HashPoint): Promise<number | undefined> {
    const { clusterId } = this.#running().identity;
    const channel = this.#connectToMember(peer.id);
    const { known, hash } = await channel
      .unary(raftpb.Transport.StateHash, { clusterId, revision, index }, { timeoutMs: describeTimeoutMs })
      .finally(() => channel.close());
    return known ? hash : undefined;
  }

  #connectToMember(peer: MemberId): RpcChannel {
    const channel = this.connect(peer);
    if (channel === undefined) throw new AppError("raft.unreachable", "the peer is not a member", { retryable: true });
    return channel;
  }

  async stop(): Promise<void> {
    for (const link of this.#links.values()) link.stop();
    this.#links.clear();
    this.#guests.stop();
    this.#snapshots.incoming.abandon();
    await Promise.all(this.#listeners.map((listener) => listener.close(0)));
  }

  async #serveExchange(
    frames: AsyncIterable<SizedFrame>,
    sink: RpcSink<raftpb.Greeting>,
    context: RpcCallContext,
  ): Promise<void> {
    const { identity, handler } = this.#running();
    let from: MemberId | undefined;
    let countReceived: ((bytes: number) => void) | undefined;
    try {
      for await (const frame of frames) {
        if (from === undefined) {
          from = await this.#admit(frame.greeting, context);
          const publishedUrls = usableUrls(frame.greeting?.peerUrls ?? []);
          const link = this.#links.get(from);
          if (link === undefined) this.#guests.enter(from, publishedUrls);
          else {
            link.publishedUrls = publishedUrls;
            link.dialNow();
          }
          sink.send({ ...identity, to: from, peerUrls: [] });
        }
        countReceived ??= peerSeries(this.#bytes.received, "From", from);
        countReceived(frame.frameBytes);
        if (frame.appliedIndex > 0) handler.onApplied?.(from, frame.appliedIndex);
        if (frame.latency !== undefined) handler.onLatency?.(from, frame.latency);
        if (frame.messages.length > 0)
          handler.onMessages(
            from,
            validated(() => frame.messages.map(decodePeerMessage)),
          );
      }
    } finally {
      if (from !== undefined) this.#guests.leave(from);
    }
  }

  async #admit(greeting: raftpb.Greeting | undefined, context: RpcCallContext): Promise<MemberId> {
    const { identity, handler } = this.#running();
    if (greeting === undefined) throw new RpcError(rpcStatus.invalidArgument, "the first frame must be a handshake");
    const { clusterId, memberId, bootId, to } = greeting;
    if (!this.#links.has(memberId)) this.#options.onStranger?.(usableUrls(greeting.peerUrls));
    if (clusterId !== identity.clusterId || to !== identity.memberId || memberId === identity.memberId) {
      this.#options.telemetry.logger.log("warn", "rejected a peer with a cluster or member id mismatch", {
        from: memberId.toString(16),
        cluster: clusterId.toString(16),
        address: context.peer,
      });
      throw new RpcError(rpcStatus.failedPrecondition, "cluster or member id mismatch");
    }
    if (!(await handler.onGreeting(memberId, greeting.incarnation, greeting)))
      throw new RpcError(rpcStatus.dataLoss, "the member's data directory was lost or replaced");
    if (greeting.lastIndex !== undefined && handler.isOlderCopy?.(memberId, greeting.lastIndex) === true)
      throw new RpcError(rpcStatus.outOfRange, "the member's log ends before entries that it has applied");
    this.#noteBoot(memberId, bootId);
    return memberId;
  }

  /** A new boot id proves that the peer's previous process has exited. */
  #noteBoot(peer: MemberId, bootId: bigint): void {
    const known = this.#boots.get(peer);
    this.#boots.set(peer, bootId);
    if (known !== undefined && known !== bootId) this.#noteGone(peer);
  }

  #noteGone(peer: MemberId): void {
    this.#snapshots.incoming.abandon(peer);
    this.#running().handler.onGone(peer);
  }

  #running(): { identity: PeerIdentity; handler: PeerHandler } {
    if (this.#started === undefined) throw new AppError("raft.stopped", "the transport has not started");
    return this.#started;
  }
}
