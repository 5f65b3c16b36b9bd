// Counts the bytes of the frames exchanged between members, under etcd's metric names.
import type { Counter, Metrics, RpcMethod } from "@keelson/ports";
import { raftpb } from "@keelson/wire";
import type { MemberId } from "./member.ts";

/** The counters have the labels `To` and `From`. */
export function peerByteCounters(metrics: Metrics): { readonly sent: Counter; readonly received: Counter } {
  return {
    sent: metrics.counter("etcd_network_peer_sent_bytes_total", "Bytes sent to other members."),
    received: metrics.counter("etcd_network_peer_received_bytes_total", "Bytes received from other members."),
  };
}

/** Adds to a peer's series of one of those counters, which is looked up once instead of for each frame. */
export function peerSeries(counter: Counter, label: "To" | "From", peer: MemberId): (bytes: number) => void {
  const labels = { [label]: peerLabel(peer) };
  return counter.bind(labels);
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
