// The limits of admission control: how much of each kind of work may be in flight, and how much may be queued. Further
// requests are rejected with `etcdserver: too many requests`. Costs are in bytes.
import type { LaneLimits } from "./fair-lane.ts";

/** Writes that are going through Raft. Queued writes are shared among clients by size. */
export const writeLane: LaneLimits = {
  // Writes complete and start in bursts, during which the member processes no peer messages.
  inFlightMax: 512,
  costMax: 16 * 1024 * 1024,
  clientCostMax: Number.POSITIVE_INFINITY,
  queuedPerClientMax: 16_384,
  queuedMax: 65_536,
  // About a second of writes, and what one connection can have open.
  queuedShared: 10_000,
  quantum: 16 * 1024,
};

/** Lease grants, revokes and queries. They never queue behind other writes. */
export const leaseLane: LaneLimits = { ...writeLane, inFlightMax: 1_024 };

/** Reads of single keys and short ranges; they wait for the read barrier only. */
export const readLane: LaneLimits = { ...writeLane, inFlightMax: 8_192, costMax: 64 * 1024 * 1024 };

/** Responses larger than one slice, from when they are read until the transport has released them. */
export const answerLane: LaneLimits = {
  inFlightMax: 1_024,
  costMax: 64 * 1024 * 1024,
  clientCostMax: 24 * 1024 * 1024,
  queuedPerClientMax: 1_024,
  queuedMax: 8_192,
  queuedShared: 4_096,
  quantum: 1024 * 1024,
};

/**
 * Reads of many steps, whose response is not yet known: a sorted one holds all its keys meanwhile. None waits for a client. There
 * is a place in the queue for every request that the other lanes admit.
 */
export const scanLane: LaneLimits = {
  inFlightMax: 8,
  costMax: 8,
  clientCostMax: 4,
  queuedPerClientMax: 16_384,
  queuedMax: 16_384,
  queuedShared: 16_384,
  quantum: 1,
};

/** Full scans: hashes and snapshots. */
export const walkLane: LaneLimits = {
  inFlightMax: 8,
  costMax: 8,
  clientCostMax: 4,
  queuedPerClientMax: 64,
  queuedMax: 256,
  queuedShared: 128,
  quantum: 1,
};

/** The fixed cost of a request, in addition to its bytes. */
export const requestBaseBytes = 256;

/** The keys in a message of a streamed range, and the bytes of one, or of a response that is sent without pieces. */
export const sliceKeysMax = 512;
export const sliceBytesMax = 1024 * 1024;

/** Responses of at least this size are accounted until the transport has released them. */
export const heldAnswerBytesMin = 64 * 1024;

/** A response that its client has not read for this long counts only against that client. */
export const answerOverdueMs = 10_000;

/** Ranges whose response size is remembered, so that a repeated request queues before it is read, not after. */
export const rangeSizesMax = 256;
