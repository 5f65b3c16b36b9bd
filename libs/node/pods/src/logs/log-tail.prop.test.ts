// Tests that the tail of a log is counted in the container's own lines, however they were split into partial records
// and however the file is chunked.
import { concatBytes, text, utf8 } from "@keelson/base";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { LogLines } from "./log-lines.ts";
import { LogTail } from "./log-tail.ts";

const time = "2026-01-01T00:00:00.000000001Z";
const written = fc.array(fc.stringMatching(/^[a-c P]{0,8}$/), { minLength: 1, maxLength: 4 });

const formats: Readonly<Record<string, (part: string, isLast: boolean) => string>> = {
  CRI: (part, isLast) => `${time} stdout ${isLast ? "F" : "P"} ${part}`,
  Docker: (part, isLast) => JSON.stringify({ log: isLast ? `${part}\n` : part, stream: "stdout", time }),
};

test.each(Object.entries(formats))("the tail is the last written lines, in %s's format", async (_, format) => {
  await fc.assert(
    fc.property(
      fc.array(written, { maxLength: 8 }),
      fc.boolean(),
      fc.integer({ min: 1, max: 9 }),
      fc.integer({ min: 1, max: 90 }),
      (lines, isUnfinished, wanted, size) => {
        const stored = lines.flatMap((parts, line) =>
          parts.map((part, i) => {
            const isLast = i === parts.length - 1 && !(isUnfinished && line === lines.length - 1);
            return `${format(part, isLast)}\n`;
          }),
        );
        const file = utf8(stored.join(""));
        const finder = new LogTail(wanted);
        let found: number | undefined;
        for (let end = file.length; end > 0 && found === undefined; end -= size)
          found = finder.push(file.subarray(Math.max(0, end - size), end));
        found ??= finder.begin() ?? file.length;
        const out = new LogLines({ timestamps: false, sinceMs: undefined, limitBytes: undefined });
        const tail = text(concatBytes([out.push(file.subarray(file.length - found)), out.end()]));
        const all = lines
          .map((parts) => `${parts.join("")}\n`)
          .slice(-wanted)
          .join("");
        expect(tail).toBe(isUnfinished ? all.slice(0, -1) : all);
      },
    ),
  );
});
