// Proves that a caller that has canceled gets no lock or leadership, unless its next call could continue the claim, and
// that a long queue is read in turns.
import type { RpcCallContext } from "@keelson/ports";
import type { StoreNode } from "../member/store-node.ts";
import { expect, test } from "vitest";
import { waitForTurn } from "./recipe.ts";

/** A caller whose deadline passes while its turn is being confirmed, since an election may outlast the deadline. */
function turnOfOneWhoLeaves({ isOwnLease }: { readonly isOwnLease: boolean }): Promise<void> {
  const context = { cancelled: false, onCancel: () => undefined };
  const node = {
    barrier: { wait: async () => void (context.cancelled = true) },
    state: { range: () => ({ ok: true, value: { kvs: [] } }) },
  };
  const prefix = new Uint8Array([1]);
  const turn = { revision: 2, isOwnLease };
  return waitForTurn(node as unknown as StoreNode, prefix, turn, context as unknown as RpcCallContext);
}

test("a claim under a lease of the call goes with its caller", async () => {
  await expect(turnOfOneWhoLeaves({ isOwnLease: true })).rejects.toThrow("context canceled");
});

test("a claim under the caller's lease stays, because the caller may already be retrying", async () => {
  await expect(turnOfOneWhoLeaves({ isOwnLease: false })).resolves.toBeUndefined();
});

test("each waiter of a long queue sorts it in a turn of its own", async () => {
  const turns: (() => void)[] = [];
  let sorted = 0;
  const range = ({ countOnly }: { readonly countOnly: boolean }) => {
    if (!countOnly) sorted++;
    return { ok: true, value: { kvs: [], count: 1_000 } };
  };
  const node = {
    barrier: { wait: async () => undefined },
    admission: { turns: { next: () => new Promise<void>((resolve) => turns.push(resolve)) } },
    state: { range },
  } as unknown as StoreNode;
  const waiters = [2, 3, 4].map((revision) =>
    waitForTurn(node, new Uint8Array([1]), { revision, isOwnLease: true }, {} as RpcCallContext),
  );
  await expect.poll(() => turns.length).toBe(3);
  turns[0]?.();
  await waiters[0];
  expect(sorted).toBe(1);
});
