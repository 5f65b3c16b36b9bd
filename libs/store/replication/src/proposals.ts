// The encoding of proposals. An entry's data begins with the proposal's identity (origin member, boot id, sequence), so
// that the origin recognises the entry when it is applied and a leader recognises a duplicate.
import { ByteSlab, emptyBytes } from "@keelson/base";
import type { MemberId } from "./member.ts";

/** A proposal as a follower forwards it; `sequence` is unique per (member, boot) and rises by one. */
export interface ForwardedProposal {
  readonly sequence: number;
  readonly kind: "command" | "membership";
  readonly payload: Uint8Array;
}

/** The leader's answer to a forwarded proposal. Only `accepted` can lead to an entry. */
export interface ProposalAnswer {
  readonly sequence: number;
  readonly outcome: "accepted" | "overloaded" | "not-leader" | "refused";
  readonly why: string;
}

const identityBytes = 24;
const two32 = 0x1_0000_0000;

/** A separate slab, because entries outlive the requests that they came from. */
const entries = new ByteSlab();

/** The first bytes of every entry that a process proposes; see `encodeProposal`. */
export function proposerMark(origin: MemberId, bootId: bigint): Uint8Array {
  const mark = new Uint8Array(16);
  const view = new DataView(mark.buffer);
  view.setBigUint64(0, origin, true);
  view.setBigUint64(8, bootId, true);
  return mark;
}

/** Entry data: the proposer's prefix, the sequence, the payload and the leader's stamp. */
export function encodeProposal(
  mark: Uint8Array,
  sequence: number,
  payload: Uint8Array,
  stamp: Uint8Array = emptyBytes,
): Uint8Array {
  const data = entries.allocate(identityBytes + payload.length + stamp.length);
  data.set(mark);
  for (let i = 0, low = sequence >>> 0; i < 4; i++, low >>>= 8) data[16 + i] = low & 0xff;
  for (let i = 0, high = Math.floor(sequence / two32); i < 4; i++, high >>>= 8) data[20 + i] = high & 0xff;
  data.set(payload, identityBytes);
  data.set(stamp, identityBytes + payload.length);
  return data;
}

/** A view of an entry's payload; undefined for an entry that the core itself appended. */
export function payloadOf(data: Uint8Array): Uint8Array | undefined {
  return data.length < identityBytes ? undefined : data.subarray(identityBytes);
}

/** The sequence of an entry that the process with this mark proposed; undefined for others. */
export function sequenceFor(mark: Uint8Array, data: Uint8Array): number | undefined {
  if (data.length < identityBytes) return undefined;
  for (let i = 0; i < mark.length; i++) if (data[i] !== mark[i]) return undefined;
  return readU32(data, 16) + readU32(data, 20) * two32;
}

function readU32(data: Uint8Array, at: number): number {
  let value = 0;
  for (let i = 3; i >= 0; i--) value = value * 256 + (data[at + i] as number);
  return value;
}
