// Writes the state of an earlier revision back into the store. Each write is a revision of its own, so that a watch can
// resume anywhere. It bypasses the API server, and with it finalizers, admission and conversion webhooks.
import { AppError, assert, text } from "@keelson/base";
import { type EtcdClient, prefixRange, type StoreWrite, type WriteCause } from "@keelson/etcd-client";
import { isErasedValue } from "@keelson/wire";
import type { ResetResult } from "../contract.ts";
import { planReset, type ResetWrite, type State } from "./reset-plan.ts";

export type ResetOptions = {
  readonly revision: number;
  readonly cause: WriteCause;
  /** Resolves when the watches have been given everything up to the revision. */
  readonly delivered: (revision: number) => Promise<void>;
};

/** Nobody else may write objects meanwhile. */
export async function restoreRevision(store: EtcdClient, options: ResetOptions): Promise<ResetResult> {
  const [present, tagged] = [await readState(store, 0), await readState(store, options.revision)];
  requireWhole(tagged);
  const stages = planReset(present, tagged);
  for (const stage of stages) {
    for (const write of stage) {
      const { ok } = await execute(store, write, options.cause);
      assert(ok, "the reset is the only writer", { key: write.key });
    }
    // A watch of custom resources ends with its definition, so it must get their deletions first.
    await options.delivered(await store.revision());
  }
  return { revision: await store.revision(), writes: stages.reduce((sum, { length }) => sum + length, 0) };
}

/** Revision 0 is the latest. */
async function readState(store: EtcdClient, revision: number): Promise<State> {
  const { from, end } = prefixRange("/registry/");
  const { entries } = await store.range(from, end, { revision });
  return new Map(entries.map((entry) => [text(entry.key), entry]));
}

/** `keelson forget` leaves a placeholder in the history, which must never become an object. */
function requireWhole(tagged: State): void {
  for (const [key, { value }] of tagged)
    if (isErasedValue(value))
      throw new AppError("test-cluster.bad-request", `the tag's version of ${key} was erased with keelson forget`);
}

function execute(store: EtcdClient, { key, value, replaces }: ResetWrite, cause: WriteCause): Promise<StoreWrite> {
  if (value === undefined) return store.delete(key, replaces, { cause });
  return replaces === 0 ? store.create(key, value, { cause }) : store.update(key, value, replaces, { cause });
}
