// WebSocket frames of a server (RFC 6455): whole messages, not masked.
import { concatBytes, utf8 } from "@keelson/base";
import { webSocketControlBytesMax } from "../limits.ts";
import { opcodes } from "./frame-reader.ts";

/** Reasons for the end of a connection (section 7.4.1). */
export const closeCodes = { normal: 1000, goingAway: 1001, protocolError: 1002, internalError: 1011 } as const;

/** One frame with one whole message; `parts` are joined. */
export function webSocketFrame(opcode: number, ...parts: readonly Uint8Array[]): Uint8Array {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  const head = new Uint8Array(length < 126 ? 2 : length < 0x1_0000 ? 4 : 10);
  const view = new DataView(head.buffer);
  head[0] = 0x80 | opcode;
  head[1] = length < 126 ? length : length < 0x1_0000 ? 126 : 127;
  if (head.length === 4) view.setUint16(2, length);
  if (head.length === 10) view.setBigUint64(2, BigInt(length));
  return concatBytes([head, ...parts]);
}

export function closeFrame(code: number, reason = ""): Uint8Array {
  const words = utf8(reason).subarray(0, webSocketControlBytesMax - 2);
  return webSocketFrame(opcodes.close, new Uint8Array([code >> 8, code & 0xff]), words);
}
