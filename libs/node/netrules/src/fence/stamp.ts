// The payload of the ICMP echo request with which a node asks a witness to renew its lease.
//
//   "KLFA" | hash of the node's and the witness's names (8 bytes) | ticket (4 bytes)
//
// Every machine returns it unchanged, which renews nothing. A witness has a rule that stamps the reply by swapping the first
// two 16-bit words, which keeps the checksum right. So a reboot, a flush or another machine at that address grants no lease.
import { concatBytes, fnv64, toHex, utf8 } from "@keelson/base";

export type StampRequest = { readonly node: string; readonly witness: string };

const asked = utf8("KLFA");
const stamped = utf8("FAKL");

export function stampRequest(request: StampRequest, ticket: number): Uint8Array {
  return payload(asked, request, ticket);
}

/** The payload of the reply with which that witness grants the request. */
export function stampedReply(request: StampRequest, ticket: number): Uint8Array {
  return payload(stamped, request, ticket);
}

/** The nft expressions that match the reply to a request, and that stamp it. The payload follows 64 bits of ICMP header. */
export function stampExpressions(request: StampRequest): { readonly match: string; readonly stamp: string } {
  return {
    match: `icmp type echo-reply @th,64,96 0x${toHex(stampRequest(request, 0).subarray(0, 12))}`,
    stamp: `@th,64,32 set 0x${toHex(stamped)}`,
  };
}

function payload(prefix: Uint8Array, { node, witness }: StampRequest, ticket: number): Uint8Array {
  const rest = new DataView(new ArrayBuffer(12));
  rest.setBigUint64(0, fnv64(utf8(`${node} ${witness}`)));
  rest.setUint32(8, ticket);
  return concatBytes([prefix, new Uint8Array(rest.buffer)]);
}
