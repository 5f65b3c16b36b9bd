// A synced write survives a power cut, and a failed one leaves the old contents.
import { createPrng, text } from "@keelson/base";
import { createMemoryDisk } from "@keelson/sim";
import { expect, test } from "vitest";
import { writeAtomically } from "./write-atomically.ts";

const path = "/data/identity";

test("the new contents survive a power cut", async () => {
  const disk = createMemoryDisk();
  for (const contents of ["first".repeat(1_000), "second"]) {
    await writeAtomically(disk, { path, text: contents });
    disk.crash(createPrng(1));
    expect(text(disk.peek(path))).toBe(contents);
  }
});

test("a failed write changes nothing, and its longer draft does not show in the next", async () => {
  const disk = createMemoryDisk();
  await writeAtomically(disk, { path, text: "old" });
  disk.failSyncs("disk.sync");
  await expect(writeAtomically(disk, { path, text: "a long draft" })).rejects.toMatchObject({ code: "disk.sync" });
  expect(text(disk.peek(path))).toBe("old");
  await writeAtomically(disk, { path, text: "new", sync: false });
  expect(text(disk.peek(path))).toBe("new");
});
