// Encodes a request as a Raft payload. The leader appends its cluster time to the bytes without decoding them, because
// the last occurrence of a protobuf field wins. Every member decodes the same bytes.
import type { Init } from "@keelson/base";
import { assert, concatBytes, emptyBytes } from "@keelson/base";
import { storepb } from "@keelson/wire";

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
