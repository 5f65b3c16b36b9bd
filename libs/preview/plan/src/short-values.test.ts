// Proves that the changed part of a long value is the part that a report shows.
import { createPrng } from "@keelson/base";
import { expect, test } from "vitest";
import type { Report } from "./report.ts";
import { changedLines, withShortValues } from "./short-values.ts";

test("a change far into a text is shown by its lines", () => {
  const text = (mode: string): string => JSON.stringify(`${"# filler\n".repeat(50)}mode: ${mode}\n`.repeat(2));
  const report = {
    consequences: [],
    objects: [{ fields: [{ path: "data.file", before: text("slow"), after: text("fast") }] }],
  };
  expect(withShortValues(report as unknown as Report).objects[0]?.fields).toMatchObject([
    {
      before: expect.stringContaining("slow"),
      after: expect.stringContaining("fast"),
      lines: ["- mode: slow", "+ mode: fast", "- mode: slow", "+ mode: fast"],
    },
  ]);
});

test("the changed lines account for every difference", () => {
  const prng = createPrng(1);
  const random = (): readonly string[] => Array.from({ length: prng.below(8) }, () => `${prng.below(3)}`);
  for (let run = 0; run < 500; run++) {
    const before = random();
    const after = random();
    const lines = changedLines(before, after);
    const signed = (sign: string) => lines.filter((line) => line.startsWith(sign)).map((line) => line.slice(2));
    expect([...before, ...signed("+")].sort()).toEqual([...after, ...signed("-")].sort());
    expect(lines.length === 0).toBe(before.join() === after.join());
  }
});
