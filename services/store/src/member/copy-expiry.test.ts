// Proves when the files of an unfinished copy are discarded.
import { utf8 } from "@keelson/base";
import { createScope } from "@keelson/process";
import { createVirtualClock } from "@keelson/sim";
import { erasuresPrefix, resourceOfKey } from "@keelson/wire";
import { expect, onTestFinished, test, vi } from "vitest";
import { CopyExpiry } from "./copy-expiry.ts";
import { receivedFilesKeptMs } from "./limits.ts";

function start() {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const scope = createScope("test", { clock, onFailure: (_path, error) => expect.unreachable(String(error)) });
  onTestFinished(() => scope.stop());
  const discard = vi.fn<() => void>();
  const heads = new Map<string, number>();
  const state = { heads, copies: { hasReceivedFiles: true, discardReceivedFiles: discard } };
  const expiry = new CopyExpiry(state as never, scope);
  expiry.start();
  return { clock, discard, heads, expiry };
}

test("the files expire after the last failed transfer, and not during one", async () => {
  const { clock, discard, expiry } = start();
  await clock.advance(receivedFilesKeptMs - 1);
  expiry.cancel();
  await clock.advance(receivedFilesKeptMs);
  expect(discard).not.toHaveBeenCalled();
  expiry.start();
  await clock.advance(receivedFilesKeptMs + 1);
  expect(discard).toHaveBeenCalledOnce();
});

test("an erasure discards them at once", () => {
  const { discard, heads, expiry } = start();
  expiry.poke();
  expect(discard).not.toHaveBeenCalled();
  heads.set(resourceOfKey(utf8(erasuresPrefix)), 7);
  expiry.poke();
  expect(discard).toHaveBeenCalledOnce();
});
