// Tests that WebSocket frames parse the same however the input is chunked, and that invalid input stops the parser.
import { concatBytes, toHex } from "@keelson/base";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { opcodes, type WebSocketEvent, WebSocketReader } from "./frame-reader.ts";
import { webSocketFrame } from "./frame-writer.ts";

/** A client's frame: masked, and of a message that goes on unless `fin`. */
function masked(opcode: number, payload: Uint8Array, fin: boolean, mask: Uint8Array): Uint8Array {
  const plain = webSocketFrame(opcode, payload);
  const headBytes = plain.length - payload.length;
  const head = plain.slice(0, headBytes);
  head[0] = (fin ? 0x80 : 0) | opcode;
  head[1] = (head[1] ?? 0) | 0x80;
  return concatBytes([head, mask, payload.map((byte, i) => byte ^ (mask[i & 3] ?? 0))]);
}

const message = fc.record({
  pieces: fc.array(fc.uint8Array({ maxLength: 300 }), { minLength: 1, maxLength: 3 }),
  mask: fc.uint8Array({ minLength: 4, maxLength: 4 }),
  pings: fc.boolean(),
});

/** Messages as text: pieces joined, which is all that a reader may rely on. */
function told(events: readonly WebSocketEvent[]): string[] {
  const out: string[] = [];
  for (const event of events) {
    if (event.kind !== "data") out.push(event.kind);
    else if (event.first) out.push(`${toHex(event.bytes)}${event.last ? "." : ""}`);
    else {
      const at = out.findLastIndex((line) => /^[0-9a-f]*$/.test(line));
      out[at] += `${toHex(event.bytes)}${event.last ? "." : ""}`;
    }
  }
  return out;
}

test("messages are the same in any cut", async () => {
  await fc.assert(
    fc.property(fc.array(message, { maxLength: 5 }), fc.array(fc.nat(400), { maxLength: 20 }), (messages, cuts) => {
      const frames = messages.flatMap(({ pieces, mask, pings }) =>
        pieces.flatMap((piece, i) => [
          masked(i === 0 ? opcodes.binary : opcodes.continuation, piece, i === pieces.length - 1, mask),
          ...(pings ? [masked(opcodes.ping, mask, true, mask)] : []),
        ]),
      );
      const whole = concatBytes(frames);
      const reader = new WebSocketReader("client");
      const events: WebSocketEvent[] = [];
      let at = 0;
      for (const cut of cuts) {
        events.push(...reader.push(whole.subarray(at, at + cut)));
        at = Math.min(whole.length, at + cut);
      }
      events.push(...reader.push(whole.subarray(at)));
      expect(told(events)).toEqual(told(new WebSocketReader("client").push(whole)));
      const wanted = messages.map(({ pieces }) => `${toHex(concatBytes(pieces))}.`);
      expect(told(events).filter((line) => line.endsWith("."))).toEqual(wanted);
    }),
  );
});

test("any bytes end in events, and nothing is read after what is broken", async () => {
  let broken = 0;
  await fc.assert(
    fc.property(fc.array(fc.uint8Array({ maxLength: 40 }), { maxLength: 10 }), (chunks) => {
      const reader = new WebSocketReader("client");
      const kinds = chunks.flatMap((chunk) => reader.push(chunk)).map(({ kind }) => kind);
      const at = kinds.indexOf("broken");
      if (at < 0) return;
      broken++;
      expect(at).toBe(kinds.length - 1);
    }),
  );
  expect(broken).toBeGreaterThan(0);
});
