// The payload of the detector's ICMP echo requests. The peer's kernel returns it unchanged, so the sender recognizes
// its replies by it. The peer's own detector reads the same request for the suspects in it.
//
//   "KLSN" | token (8 bytes) | number of suspects (1 byte) | suspects (4 bytes each, big-endian) | peer's name (UTF-8)
import { concatBytes, startsWithBytes, text, utf8 } from "@keelson/base";
import { suspectsMax } from "./limits.ts";

export type ProbeMessage = {
  /** Random for each detector, so that it takes no reply to another's request for one of its own. */
  readonly token: Uint8Array;
  /** The FNV-1a hashes of the names of the nodes that the sender suspects. At most `suspectsMax`. */
  readonly suspects: readonly number[];
  /** The name of the node that the request is for. */
  readonly peer: string;
};

export const tokenBytes = 8;

const magic = utf8("KLSN");
const countAt = magic.length + tokenBytes;
const suspectsAt = countAt + 1;
const suspectBytes = 4;

export function encodeProbe({ token, suspects, peer }: ProbeMessage): Uint8Array {
  const list = new Uint8Array(suspects.length * suspectBytes);
  const view = new DataView(list.buffer);
  for (const [index, suspect] of suspects.entries()) view.setUint32(index * suspectBytes, suspect);
  return concatBytes([magic, token, Uint8Array.of(suspects.length), list, utf8(peer)]);
}

/** Returns undefined for the payload of any other program's echo request. */
export function decodeProbe(payload: Uint8Array): ProbeMessage | undefined {
  const count = payload[countAt];
  if (count === undefined || count > suspectsMax || !startsWithBytes(payload, magic)) return undefined;
  const peerAt = suspectsAt + count * suspectBytes;
  if (payload.length < peerAt) return undefined;
  return {
    token: payload.subarray(magic.length, countAt),
    suspects: count === 0 ? [] : decodeSuspects(payload, count),
    peer: text(payload.subarray(peerAt)),
  };
}

function decodeSuspects(payload: Uint8Array, count: number): readonly number[] {
  const view = new DataView(payload.buffer, payload.byteOffset + suspectsAt);
  return Array.from({ length: count }, (_, index) => view.getUint32(index * suspectBytes));
}
