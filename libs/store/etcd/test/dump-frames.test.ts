// Proves what callers of `DumpFrames` rely on: they may reuse their buffer, and a sink gets only large parts.
import { concatBytes } from "@keelson/base";
import { expect, test } from "vitest";
import { DumpFrames } from "../src/mod.ts";
import { Harness } from "./harness.ts";

function dump(): Uint8Array {
  const harness = new Harness();
  for (let i = 0; i < 20; i++) harness.put(`key ${i}`, "v".repeat(100));
  return concatBytes([...harness.state.dump().chunks]);
}

test.each([1, 7, 500])("a dump may arrive through one buffer of %d bytes", (size) => {
  const bytes = dump();
  const buffer = new Uint8Array(size);
  const frames = new DumpFrames();
  let keys = 0;
  for (let at = 0; at < bytes.length; at += size) {
    buffer.fill(0).set(bytes.subarray(at, at + size));
    frames.push(buffer, (part) => (keys += part.current.length));
  }
  expect([frames.complete, keys]).toEqual([true, 20]);
});

test.each([
  [100, "sink"],
  [100_000, "onPart"],
])("with a minimum of %d bytes, the revisions go to %s", (bytesMin, expected) => {
  const receivers = new Set<string>();
  const frames = new DumpFrames({ bytesMin, push: () => receivers.add("sink"), finish: () => undefined });
  frames.push(dump(), (part) => part.events.length > 0 && receivers.add("onPart"));
  expect([...receivers]).toEqual([expected]);
});
