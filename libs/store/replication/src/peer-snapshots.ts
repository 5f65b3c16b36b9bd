// The snapshot calls of the peer transport, `Prepare` and `Transfer`, in both directions.
import { AppError } from "@keelson/base";
import {
  type Counter,
  type RpcChannel,
  RpcError,
  type RpcRegistration,
  type RpcSink,
  rpcStatus,
  type Scope,
  streaming,
  type Telemetry,
  unary,
} from "@keelson/ports";
import { raftpb } from "@keelson/wire";
import { peerLabel } from "./counted-frames.ts";
import { IncomingTransfers } from "./incoming-transfers.ts";
import { snapshotPrepareMs } from "./limits.ts";
import type { MemberId } from "./member.ts";
import { OutgoingTransfer } from "./outgoing-transfer.ts";
import type { PeerHandler, PeerIdentity } from "./peer-transport.ts";
import { decodeSnapshotHeader, validated } from "./raft-codec.ts";
import type { SnapshotHeader } from "./snapshot-header.ts";

export interface PeerSnapshotsOptions {
  readonly scope: Scope;
  readonly telemetry: Telemetry;
  readonly running: () => {
    readonly identity: Pick<PeerIdentity, "clusterId" | "memberId">;
    readonly handler: Pick<PeerHandler, "onSnapshot" | "onPrepareSnapshot">;
  };
  /** Opens a new connection. Throws if the peer is not a member. */
  readonly connect: (peer: MemberId) => RpcChannel;
  readonly hasGreeted: (peer: MemberId) => boolean;
}

const { Transport } = raftpb;

export class PeerSnapshots {
  readonly incoming = new IncomingTransfers();
  readonly #options: PeerSnapshotsOptions;
  readonly #resumed: Counter;
  /** The peers that a snapshot is being sent to. */
  readonly #receivers = new Set<MemberId>();
  #sequence = 0;

  constructor(options: PeerSnapshotsOptions) {
    this.#options = options;
    this.#resumed = options.telemetry.metrics.counter(
      "keelson_raft_snapshot_resumptions_total",
      "Times that a snapshot transfer continued on a new connection.",
    );
  }

  get registrations(): readonly RpcRegistration[] {
    return [
      unary(Transport.Prepare, async (sender) => {
        this.#admit(sender);
        await this.incoming.makeRoomFor(sender.from);
        return { request: await this.#options.running().handler.onPrepareSnapshot?.() };
      }),
      streaming(Transport.Transfer, (parts, sink) => this.#serveTransfer(parts[Symbol.asyncIterator](), sink)),
    ];
  }

  async prepare(to: MemberId): Promise<Uint8Array> {
    this.#requireIdle(to);
    const channel = this.#options.connect(to);
    try {
      return (await channel.unary(Transport.Prepare, this.#route(to), { timeoutMs: snapshotPrepareMs })).request;
    } finally {
      channel.close();
    }
  }

  async send(to: MemberId, header: SnapshotHeader, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { scope, telemetry } = this.#options;
    const { confState, ...position } = header;
    const snapshot = { head: { ...this.#route(to), ...position, conf: confState }, chunks, scope };
    const connect = (): RpcChannel => this.#options.connect(to);
    const onResumed = (offset: number): void => {
      this.#resumed.add(1, { To: peerLabel(to) });
      telemetry.logger.log("info", "resumed a snapshot transfer", { to: peerLabel(to), offset });
    };
    this.#requireIdle(to);
    this.#receivers.add(to);
    try {
      await new OutgoingTransfer({ ...snapshot, sequence: ++this.#sequence, connect, onResumed }).run();
    } finally {
      this.#receivers.delete(to);
    }
  }

  /** A second snapshot must not displace the one that is being sent. */
  #requireIdle(to: MemberId): void {
    if (this.#receivers.has(to))
      throw new AppError("raft.overloaded", "an earlier snapshot is still being sent", { retryable: true });
  }

  #route(to: MemberId): raftpb.PrepareRequest {
    const { clusterId, memberId } = this.#options.running().identity;
    return { clusterId, from: memberId, to };
  }

  async #serveTransfer(parts: AsyncIterator<raftpb.TransferPart>, sink: RpcSink<raftpb.TransferAck>): Promise<void> {
    const next = await parts.next();
    if (next.done === true || next.value.head === undefined)
      throw new RpcError(rpcStatus.invalidArgument, "a snapshot must begin with its header");
    const { head, sequence, resumes } = next.value;
    this.#admit(head);
    const { from } = head;
    const header = validated(() => decodeSnapshotHeader(head));
    const { handler } = this.#options.running();
    const id = { from, leaderTerm: header.leaderTerm, sequence };
    if (resumes) await this.incoming.resume(id, { parts, sink });
    else await this.incoming.begin(id, { parts, sink }, (chunks) => handler.onSnapshot(from, header, chunks));
  }

  #admit({ clusterId, from, to }: raftpb.PrepareRequest): void {
    const { identity } = this.#options.running();
    if (clusterId !== identity.clusterId || to !== identity.memberId)
      throw new RpcError(rpcStatus.failedPrecondition, "the snapshot is for another cluster or member");
    if (!this.#options.hasGreeted(from))
      throw new RpcError(rpcStatus.failedPrecondition, "the sender has not completed a handshake");
  }
}
