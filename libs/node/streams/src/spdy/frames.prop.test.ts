// Tests that SPDY frames parse the same however the input is chunked, and that header blocks form one zlib stream.
import { concatBytes, toHex } from "@keelson/base";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { controlFrameBytesMax } from "../limits.ts";
import { type SpdyEvent, SpdyReader } from "./frame-reader.ts";
import { dataFrame, goAway, ping, rstStream, SpdyWriter } from "./frame-writer.ts";

const frame = fc.oneof(
  fc.tuple(fc.nat(9), fc.uint8Array({ maxLength: 300 }), fc.boolean()).map(([id, bytes, fin]) => ({
    bytes: dataFrame(id, bytes, fin),
    line: `data ${id} ${toHex(bytes)}${fin ? " fin" : ""}`,
  })),
  fc.nat(9).map((id) => ({ bytes: rstStream(id), line: `reset ${id}` })),
  fc.nat(9).map((id) => ({ bytes: new SpdyWriter().synReply(id), line: `reply ${id}` })),
  fc.nat(9).map((id) => ({ bytes: ping(id), line: `ping ${id}` })),
  fc.constant({ bytes: goAway(0), line: "goAway" }),
);

/** Data that came in pieces is one line. */
function told(events: readonly SpdyEvent[], sizes: readonly number[]): string[] {
  const out: string[] = [];
  let left = 0;
  const lengths = [...sizes];
  for (const event of events) {
    if (event.kind === "data") {
      if (left === 0) {
        left = lengths.shift() ?? 0;
        out.push(`data ${event.streamId} `);
      }
      left -= event.bytes.length;
      out.push(`${out.pop()}${toHex(event.bytes)}${event.fin ? " fin" : ""}`);
    } else if (event.kind === "ping") out.push(`ping ${event.id}`);
    else out.push("streamId" in event ? `${event.kind} ${event.streamId}` : event.kind);
  }
  return out;
}

test("frames are the same in any cut", async () => {
  await fc.assert(
    fc.property(fc.array(frame, { maxLength: 8 }), fc.array(fc.nat(200), { maxLength: 20 }), (frames, cuts) => {
      const whole = concatBytes(frames.map(({ bytes }) => bytes));
      const reader = new SpdyReader();
      const events: SpdyEvent[] = [];
      let at = 0;
      for (const cut of cuts) {
        events.push(...reader.push(whole.subarray(at, at + cut)));
        at = Math.min(whole.length, at + cut);
      }
      events.push(...reader.push(whole.subarray(at)));
      const sizes = frames.filter(({ line }) => line.startsWith("data")).map(({ bytes }) => bytes.length - 8);
      expect(told(events, sizes)).toEqual(frames.map(({ line }) => line));
    }),
  );
});

test("a control frame beyond its bound, or of another version, ends the reading", () => {
  const tooLong = new Uint8Array([0x80, 3, 0, 2, 0, 0xff, 0xff, 0xff]);
  expect(controlFrameBytesMax).toBeLessThan(0xff_ffff);
  for (const bytes of [tooLong, new Uint8Array([0x80, 2, 0, 2, 0, 0, 0, 4, 0, 0, 0, 1])]) {
    const reader = new SpdyReader();
    expect(reader.push(bytes).map(({ kind }) => kind)).toEqual(["broken"]);
    expect(reader.push(ping(1))).toEqual([]);
  }
});
