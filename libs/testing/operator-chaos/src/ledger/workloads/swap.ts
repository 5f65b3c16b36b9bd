// Increments a key of the store with `swap()` of `keelson/client`. Such a write has no cause in the log, so the results
// alone are judged: each value that the counter has left had one winner, or else a swap with an unknown outcome.
import { unlessFailed } from "../writer.ts";
import type { Workload } from "./workload.ts";

/** The part of `keelson/client` that the workload uses. */
export type SwapClient = {
  get(key: string): Promise<{ readonly value: string; readonly revision: number } | undefined>;
  swap(key: string, value: string, revision: number): Promise<boolean>;
};

/** `hasWon` is undefined if the outcome is unknown. */
type Swap = { readonly from: number; readonly hasWon: boolean | undefined };

export function swapWorkload(client: SwapClient): Workload {
  const swaps: Swap[] = [];
  const increment = async (key: string): Promise<void> => {
    const entry = await client.get(key);
    const from = Number(entry?.value ?? 0);
    const hasWon = await unlessFailed(client.swap(key, String(from + 1), entry?.revision ?? 0));
    swaps.push({ from, hasWon });
  };
  return {
    step: ({ namespace }) => unlessFailed(increment(`/ledger/${namespace}/swap`)),
    violationsSeen: () =>
      [...Map.groupBy(swaps, ({ from }) => from)].flatMap(([from, rivals]) => {
        const winners = rivals.filter(({ hasWon }) => hasWon === true).length;
        if (winners > 1) return [`the swap from ${from} had ${winners} winners`];
        // A swap loses only if the key has changed, and only one of these can have changed it.
        return rivals.every(({ hasWon }) => hasWon === false) ? [`every swap from ${from} was told that it lost`] : [];
      }),
  };
}
