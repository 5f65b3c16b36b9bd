// Counts the bytes of the frames exchanged between members, under etcd's metric names.
import type { Metrics, RpcMethod } from "@keelson/ports";
import { raftpb } from "@keelson/wire";
import type { MemberId } from "./member.ts";

/** Keeps plain sums on the hot path and adds them to the counters when metrics are collected. */
export class PeerBytes {
  readonly #sent = new Map<MemberId, number>();
  readonly #received = new Map<MemberId, number>();

  constructor(metrics: Metrics) {
    const sent = metrics.counter("etcd_network_peer_sent_bytes_total", "Bytes sent to other members.");
    const received = metrics.counter("etcd_network_peer_received_bytes_total", "Bytes received from other members.");
    metrics.onCollect(() => {
      for (const [to, bytes] of this.#sent) sent.add(bytes, { To: peerLabel(to) });
      for (const [from, bytes] of this.#received) received.add(bytes, { From: peerLabel(from) });
      this.#sent.clear();
      this.#received.clear();
    });
  }

  sent(to: MemberId, bytes: number): void {
    this.#sent.set(to, (this.#sent.get(to) ?? 0) + bytes);
  }

  received(from: MemberId, bytes: number): void {
    this.#received.set(from, (this.#received.get(from) ?? 0) + bytes);
  }
}

/** Hex, as etcd labels its metrics. */
export function peerLabel(member: MemberId): string {
  return member.toString(16);
}

const { Exchange } = raftpb.Transport;

/** The client side of `Exchange`. Calls `onFrame` with the size of every frame sent. */
export function countedExchange(onFrame: (bytes: number) => void): RpcMethod<raftpb.Frame, raftpb.Greeting> {
  return {
    ...Exchange,
    encodeRequest: (frame) => {
      const bytes = Exchange.encodeRequest(frame);
      onFrame(bytes.length);
      return bytes;
    },
  };
}

export type SizedFrame = raftpb.Frame & { readonly frameBytes: number };

/** The server side of `Exchange`. Every frame carries its encoded size. */
export const sizedExchange: RpcMethod<SizedFrame, raftpb.Greeting> = {
  ...Exchange,
  decodeRequest: (bytes) => ({ ...Exchange.decodeRequest(bytes), frameBytes: bytes.length }),
};
