// Proves that a CRI log becomes the lines that the container wrote, however it is cut, and that drops are counted.
import { utf8 } from "@keelson/base";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { areValidLines, countLines, formatLines, type Line, parseLines } from "./chunk.ts";
import { lineBytesMax } from "./limits.ts";
import { LineReader } from "./line-reader.ts";
import { RateLimit } from "./rate-limit.ts";

const at = (second: number): string => `2026-01-31T12:00:${String(second).padStart(2, "0")}Z`;

function read(log: string, { rate = 0, after = "", pieceBytes = 1 << 20 } = {}): readonly Line[] {
  const reader = new LineReader(new RateLimit(rate), after);
  const bytes = utf8(log);
  for (let start = 0; start < bytes.length; start += pieceBytes) reader.push(bytes.subarray(start, start + pieceBytes));
  reader.end();
  return reader.take();
}

test("joins partial records per stream, and gives each line a later time in UTC than the one before", () => {
  const log = [
    `${at(1)} stdout P he`,
    "2026-01-31T13:00:02.5+01:00 stderr F oops",
    "not a record",
    `${at(2)} stdout F llo`,
    `${at(3)} stdout P no newline`,
  ];
  expect(read(`${log.join("\n")}\n`)).toEqual([
    { time: "2026-01-31T12:00:02.500000000Z", tag: "e", text: "oops" },
    { time: "2026-01-31T12:00:02.500000001Z", tag: "o", text: "hello" },
    { time: "2026-01-31T12:00:03.000000001Z", tag: "o", text: "no newline" },
  ]);
});

test("any text survives any cut and the chunk format, and a restart resumes after the last shipped line", async () => {
  const texts = fc.array(fc.string({ unit: "grapheme" }), { minLength: 1 });
  const property = fc.property(texts, fc.integer({ min: 1, max: 90 }), fc.nat(), (written, pieceBytes, shipped) => {
    const log = written.map((text) => `${at(1)} stdout F ${text}\n`).join("");
    const chunks = formatLines(read(log, { pieceBytes }));
    expect(chunks.every(areValidLines)).toBe(true);
    const lines = chunks.flatMap(parseLines);
    expect(lines.map(({ text }) => text)).toEqual(written);
    const last = shipped % lines.length;
    expect(read(log, { after: lines[last]?.time ?? "" })).toEqual(lines.slice(last + 1));
  });
  await fc.assert(property, { seed: 31 });
});

test("a line that never ends is split", () => {
  const lines = read(`${at(1)} stdout P ${"x".repeat(16_384)}\n`.repeat(20));
  expect(lines.map(({ text }) => text.length)).toEqual([lineBytesMax, 4 * 16_384]);
});

test("lines over the rate limit become one count, and the next window starts afresh", () => {
  const burst = (second: number): string => `${at(second)} stdout F ${"x".repeat(70)}\n`.repeat(25);
  const lines = read(burst(1) + burst(11), { rate: 100 });
  expect(lines.map(({ tag }) => tag).join("")).toBe("oooooooooodooooooooood");
  expect(formatLines(lines).map(countLines)).toEqual([{ kept: 20, dropped: 30 }]);
});
