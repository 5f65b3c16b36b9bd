// Proves that a tail has the number of lines that was asked for, also while the container writes.
import { text, utf8 } from "@keelson/base";
import { createMemoryDisk } from "@keelson/sim";
import { expect, test } from "vitest";
import { streamLogs } from "./container-logs.ts";

test.each([0, 1, 2])("a tail of %i lines leaves out what is written meanwhile", async (tailLines) => {
  const path = "/logs/0.log";
  const disk = createMemoryDisk();
  await disk.makeDirectory("/logs");
  let log = "";
  let written = 0;
  const write = () => disk.put(path, utf8((log += `2026-01-01T00:00:00.000000000Z stdout F line ${++written}\n`)));
  // The file is opened once to find the tail, and once more to read it.
  const open = (...args: Parameters<typeof disk.open>) => (write(), disk.open(...args));
  write();
  write();

  let out = "";
  const append = (bytes: Uint8Array = new Uint8Array()) => Boolean((out += text(bytes)));
  await streamLogs({
    disk: { open, exists: (name: string) => disk.exists(name), list: (name: string) => disk.list(name) },
    path,
    options: { tailLines, follow: false },
    response: { head: () => undefined, write: append, end: append },
    living: () => true,
  } as never);
  expect(out).toBe(["line 1\n", "line 2\n", "line 3\n"].slice(3 - tailLines).join(""));
});
