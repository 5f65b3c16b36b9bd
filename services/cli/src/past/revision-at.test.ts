// Proves that a time resolves to the revision that was current then, whichever client wrote it.
import { utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import type { ConnectedEtcdClient } from "@keelson/feeds";
import { revisionAt } from "./revision-at.ts";

/**
 * A store whose revisions have these times; undefined for a writer that records none. Those before `first` are
 * compacted.
 */
function storeOf(times: readonly (number | undefined)[], first = 1): ConnectedEtcdClient {
  const unary = async (_method: unknown, { revisions }: { revisions: readonly number[] }) => ({
    revisions: revisions
      .filter((revision) => revision >= first && revision <= times.length)
      .map((revision) => {
        const at = times[revision - 1];
        return { revision, cause: at === undefined ? new Uint8Array(0) : utf8(JSON.stringify({ at })), events: [] };
      }),
  });
  const call = (ask: (channel: unknown, options: { timeoutMs: number }) => unknown) => ask({ unary }, { timeoutMs: 1 });
  return { revision: async () => times.length, call } as unknown as ConnectedEtcdClient;
}

test.each([
  ["the last one before it", [10, 20, 30], 25, 2],
  ["the newest for now", [10, 20, 30], 99, 3],
  ["the newest, though nobody said when it was written", [10, 20, undefined], 99, 3],
  ["the last that was surely there, among others that say no time", [undefined, 10, undefined, undefined, 50], 30, 2],
  ["none before the first", [10, 20], 5, 0],
])("finds %s", async (_what, times, at, revision) => {
  expect(await revisionAt(storeOf(times), at)).toBe(revision);
});

test("finds none in what is no longer kept", async () => {
  expect(await revisionAt(storeOf([10, 20, 30, 40], 3), 15)).toBe(0);
});
