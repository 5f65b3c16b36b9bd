// Encodes a request as a Raft payload. The leader appends its cluster time to the bytes without decoding them, because
// the last occurrence of a protobuf field wins. Every member decodes the same bytes.
import type { Init } from "@keelson/base";
import { assert, concatBytes, emptyBytes } from "@keelson/base";
import { storepb, WireError } from "@keelson/wire";

/** The payload to propose. */
export function encodeProposal(proposal: Init<storepb.Proposal>): Uint8Array {
  return storepb.Proposal.encode(proposal);
}

/** A cache of the last stamp, because a leader appends many proposals per millisecond. */
const last = { clusterTimeMs: -1, stamp: emptyBytes };

/** The bytes that the leader appends to a payload to record its cluster time. */
export function clusterTimeStamp(clusterTimeMs: number): Uint8Array {
  assert(Number.isSafeInteger(clusterTimeMs) && clusterTimeMs >= 0, "cluster time is in whole ms", { clusterTimeMs });
  if (last.clusterTimeMs !== clusterTimeMs) {
    last.stamp = storepb.Proposal.encode({ clusterTimeMs });
    last.clusterTimeMs = clusterTimeMs;
  }
  return last.stamp;
}

/** The payload as it enters the log. */
export function stampClusterTime(payload: Uint8Array, clusterTimeMs: number): Uint8Array {
  return concatBytes([payload, clusterTimeStamp(clusterTimeMs)]);
}

const noProposal = storepb.Proposal.decode(emptyBytes);

/** Undefined when the bytes are not a valid proposal. Every member then rejects the entry alike and continues. */
export function decodeProposal(payload: Uint8Array): storepb.Proposal | undefined {
  if (payload.length === 0) return noProposal;
  try {
    return storepb.Proposal.decode(payload);
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}
