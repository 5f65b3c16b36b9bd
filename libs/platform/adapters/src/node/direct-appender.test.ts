// Proves that a file written with direct I/O holds exactly what the same calls put into an array.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { createNodeDisk } from "./disk.ts";

const fileBytes = 3 * 1024 * 1024;
const lengths = fc.oneof(
  fc.constantFrom(0, 1, 4095, 4096, 4097, 8192, 1024 * 1024 + 1),
  fc.integer({ min: 1, max: 20_000 }),
);
const steps = fc.record({
  length: lengths,
  how: fc.oneof(
    { arbitrary: fc.constant("append"), weight: 12 },
    { arbitrary: fc.constantFrom("overwrite", "write ahead", "truncate"), weight: 1 },
  ),
});

test("appends keep what is before them and the zeros behind them, also among other changes", async () => {
  const directory = mkdtempSync(join(tmpdir(), "direct-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, "log");
  const holds = fc.property(fc.array(steps, { maxLength: 12, size: "max" }), async (all) => {
    rmSync(path, { force: true });
    const file = await createNodeDisk().open(path, { create: true });
    if ((await file.preallocateDirect?.(fileBytes)) !== true) await file.truncate(fileBytes);
    const expected = Buffer.alloc(5 * fileBytes);
    let [end, size] = [0, fileBytes];
    for (const [i, { length, how }] of all.entries()) {
      const bytes = Buffer.alloc(length, `step ${i} of the log;`);
      if (how === "truncate") {
        size = end >> 1;
        await file.truncate(size);
        expected.fill(0, size);
        continue;
      }
      const offset = how === "append" ? end : how === "overwrite" ? Math.max(0, end - 10) : end + 100;
      await (how === "write ahead" ? file.write(bytes, offset) : file.writeDurably(bytes, offset));
      expected.set(bytes, offset);
      if (length > 0) size = Math.max(size, offset + length);
      if (how === "append") end += length;
      expect(Buffer.compare(await file.read(offset, length), bytes)).toBe(0);
    }
    await file.close();
    expect(Buffer.compare(readFileSync(path), expected.subarray(0, size))).toBe(0);
  });
  await fc.assert(holds, { seed: 1, numRuns: 30 });
});

test("a length that is not a number of blocks is left to plain writes", async () => {
  const directory = mkdtempSync(join(tmpdir(), "direct-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = await createNodeDisk().open(join(directory, "log"), { create: true });
  expect(await file.preallocateDirect?.(5_000)).toBe(false);
  await file.close();
});
