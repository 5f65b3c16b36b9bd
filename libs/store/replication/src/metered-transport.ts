// Wraps any transport with etcd's peer metrics: heartbeat round trips, dropped frames, and snapshots sent and received.
// The cost per frame is one pass over its messages.
import type { Clock, Counter, Histogram, Metrics } from "@keelson/ports";
import { peerByteCounters, peerLabel } from "./counted-frames.ts";
import type { MemberId } from "./member.ts";
import type { PeerHandler, PeerMessage, PeerTransport } from "./peer-transport.ts";

const roundTripSeconds = [
  0.0001, 0.0002, 0.0004, 0.0008, 0.0016, 0.0032, 0.0064, 0.0128, 0.0256, 0.0512, 0.1024, 0.2048, 0.4096, 0.8192,
];
const snapshotSeconds = [0.1, 0.2, 0.4, 0.8, 1.6, 3.2, 6.4, 12.8, 25.6, 51.2, 102.4, 204.8, 409.6, 819.2];

/** A heartbeat that is unanswered for this long counts as lost and is not measured. */
const roundTripMaxMs = 5_000;

type Labels = Readonly<Record<string, string>>;
type Chunks = AsyncIterable<Uint8Array>;

/** The instruments for the snapshots of one direction. */
interface SnapshotMeters {
  readonly bytes: Counter;
  readonly successes: Counter;
  readonly failures: Counter;
  readonly seconds: Histogram;
}

export function meterTransport(
  inner: PeerTransport,
  { clock, metrics }: { readonly clock: Clock; readonly metrics: Metrics },
): PeerTransport {
  const { roundTrip, sentFailures, sending, receiving, installing } = createMeters(metrics);
  const sentMs = new Map<MemberId, number>();
  const noteSent = (to: MemberId, messages: readonly PeerMessage[]): void => {
    for (const entry of messages) {
      if (entry.kind !== "raft" || entry.message.type !== "heartbeat") continue;
      const before = sentMs.get(to);
      const now = clock.monoMs();
      if (before === undefined || now - before > roundTripMaxMs) sentMs.set(to, now);
    }
  };
  const noteReceived = (from: MemberId, messages: readonly PeerMessage[]): void => {
    for (const entry of messages) {
      if (entry.kind !== "raft" || entry.message.type !== "heartbeat-response") continue;
      const since = sentMs.get(from);
      sentMs.delete(from);
      if (since !== undefined) roundTrip.record((clock.monoMs() - since) / 1000, { To: peerLabel(from) });
    }
  };
  const meterSnapshot = async (
    { bytes, successes, failures, seconds }: SnapshotMeters,
    { labels, chunks }: { readonly labels: Labels; readonly chunks: Chunks },
    transfer: (chunks: Chunks) => Promise<void>,
  ): Promise<void> => {
    const sinceMs = clock.monoMs();
    try {
      await transfer(counted(chunks, (length) => bytes.add(length, labels)));
    } catch (error) {
      failures.add(1, labels);
      throw error;
    }
    successes.add(1, labels);
    seconds.record((clock.monoMs() - sinceMs) / 1000, labels);
  };
  const metered = (handler: PeerHandler): PeerHandler => ({
    onGreeting: (...greeting) => handler.onGreeting(...greeting),
    isKnownAs: (peer, incarnation) => handler.isKnownAs(peer, incarnation),
    lastIndex: handler.lastIndex?.bind(handler),
    isOlderCopy: (peer, lastIndex) => handler.isOlderCopy?.(peer, lastIndex) ?? false,
    onApplied: (peer, index) => handler.onApplied?.(peer, index),
    onLatency: (peer, report) => handler.onLatency?.(peer, report),
    onDisowned: (by, why) => handler.onDisowned(by, why),
    onConnected: (peer) => handler.onConnected(peer),
    onGone: (peer) => handler.onGone(peer),
    onDescribe: () => handler.onDescribe(),
    onStateHash: (point) => handler.onStateHash(point),
    onMessages: (from, messages) => {
      noteReceived(from, messages);
      handler.onMessages(from, messages);
    },
    onPrepareSnapshot: () => handler.onPrepareSnapshot?.(),
    onSnapshot: async (from, header, chunks) => {
      const install = (all: Chunks): Promise<void> => handler.onSnapshot(from, header, all);
      installing.set(1);
      await meterSnapshot(receiving, { labels: { From: peerLabel(from) }, chunks }, install).finally(() =>
        installing.set(0),
      );
    },
  });
  installing.set(0);
  return {
    start: (identity, handler) => inner.start(identity, metered(handler)),
    setPeers: (peers, ownUrls) => inner.setPeers(peers, ownUrls),
    send: (to, messages) => {
      const sent = inner.send(to, messages);
      if (sent) noteSent(to, messages);
      else sentFailures.add(1, { To: peerLabel(to) });
      return sent;
    },
    prepareSnapshot: (to) =>
      inner.prepareSnapshot?.(to)?.catch((error: unknown) => {
        sending.failures.add(1, { To: peerLabel(to) });
        throw error;
      }),
    sendSnapshot: (to, header, chunks) =>
      meterSnapshot(sending, { labels: { To: peerLabel(to) }, chunks }, (all) => inner.sendSnapshot(to, header, all)),
    reportApplied: (index) => inner.reportApplied?.(index),
    reportLatency: (to, report) => inner.reportLatency?.(to, report),
    reaches: (peer) => inner.reaches?.(peer) ?? false,
    checkConnections: (timeoutMs) => inner.checkConnections?.(timeoutMs),
    describe: (peer) => inner.describe(peer),
    stateHash: (peer, point) => inner.stateHash(peer, point),
    stop: () => inner.stop(),
  };
}

function createMeters(metrics: Metrics) {
  const counter = (name: string, help: string) => metrics.counter(`etcd_network_${name}`, help);
  const seconds = (name: string, help: string, buckets = snapshotSeconds) =>
    metrics.histogram(`etcd_network_${name}`, help, buckets);
  const { sent, received } = peerByteCounters(metrics);
  return {
    roundTrip: seconds(
      "peer_round_trip_time_seconds",
      "Round-trip time of heartbeats between members.",
      roundTripSeconds,
    ),
    sentFailures: counter(
      "peer_sent_failures_total",
      "Frames dropped because the peer was not connected or its queue was full.",
    ),
    sending: {
      bytes: sent,
      successes: counter("snapshot_send_success", "Snapshots sent successfully."),
      failures: counter("snapshot_send_failures", "Snapshots that failed to send."),
      seconds: seconds("snapshot_send_total_duration_seconds", "Time to send a snapshot."),
    },
    receiving: {
      bytes: received,
      successes: counter("snapshot_receive_success", "Snapshots received and installed."),
      failures: counter("snapshot_receive_failures", "Snapshots that failed to be received or installed."),
      seconds: seconds("snapshot_receive_total_duration_seconds", "Time to receive and install a snapshot."),
    },
    installing: metrics.gauge(
      "etcd_server_snapshot_apply_in_progress_total",
      "1 while a snapshot is being installed, otherwise 0.",
    ),
  };
}

/** Passes the chunks through and calls `onBytes` with the size of each. */
async function* counted(chunks: Chunks, onBytes: (bytes: number) => void): Chunks {
  for await (const chunk of chunks) {
    onBytes(chunk.length);
    yield chunk;
  }
}
