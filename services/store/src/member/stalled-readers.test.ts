// Proves that a client that reads nothing for five minutes loses its pinned revision, and that a slow one does not.
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { readerStallMs } from "./limits.ts";
import { taken, withReaderTimeout } from "./stalled-readers.ts";

const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
const gone = `the client read nothing for ${readerStallMs / 60_000} minutes`;

async function* pieces(): AsyncGenerator<Uint8Array> {
  for (let i = 0; i < 3; i++) yield new Uint8Array([i]);
}

test("a stream that is not drained is given up", async () => {
  const outcome = taken({ drained: () => new Promise<void>(() => undefined) }, clock).catch(String);
  await clock.advance(readerStallMs + 1);
  expect(await outcome).toContain(gone);
  await taken({ drained: () => Promise.resolve() }, clock);
});

test("an answer in pieces is held for a slow reader, and let go for one that stands still", async () => {
  let held = true;
  const reader = withReaderTimeout(pieces(), clock, () => (held = false));
  await reader.next();
  await clock.advance(readerStallMs - 1);
  await reader.next();
  await clock.advance(readerStallMs - 1);
  expect(held).toBe(true);
  await clock.advance(2);
  expect(held).toBe(false);
  await expect(reader.next()).rejects.toThrow(gone);
});
