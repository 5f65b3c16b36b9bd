// Proves that a large reserve takes few writes. Each takes a turn of the event loop, which is long on a busy member.
import { mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { FileReserve } from "./file-reserve.ts";

test.each([
  { how: "where fallocate works", allocate: undefined, expected: process.platform === "linux" ? 0 : 1 },
  { how: "elsewhere", allocate: () => Promise.resolve(false), expected: 1 },
])("20 MB are reserved with $expected writes $how", async ({ allocate, expected }) => {
  const directory = mkdtempSync(join(tmpdir(), "keelson-reserve-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, "data.mdb");
  writeFileSync(path, "pages");
  await using handle = await open(path);
  using writes = vi.spyOn(Object.getPrototypeOf(handle), "writev");
  expect(await new FileReserve(directory, allocate).extendTo(20_000_000)).toBe(true);
  expect([statSync(path).size, writes.mock.calls.length]).toEqual([20_000_000, expected]);
  expect(statSync(path).blocks * 512).toBeGreaterThanOrEqual(20_000_000);
});
