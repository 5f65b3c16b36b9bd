// Reaches into a member's tables, for what no request shows or causes.
import { emptyBytes, utf8 } from "@keelson/base";
import { currentGeneration, decodeU64, openTables } from "@keelson/mvcc";
import type { OrderedStorage } from "@keelson/ports";
import type { StoreNode } from "@keelson/service-store/member";
import { etcdserverpb, storepb } from "@keelson/wire";

/** Describes what the member still stores of its compacted revisions; undefined once that space has come back. */
export function unsweptRows({ state, options: { storage } }: StoreNode): string | undefined {
  const { retainedRevision, compactedRevision } = state;
  if (retainedRevision < compactedRevision) return `the revisions from ${retainedRevision} on`;
  const { events } = openTables(storage, currentGeneration(storage));
  const firsts = Array.from(events.range(emptyBytes, undefined, { limit: 2 }), ({ key }) => decodeU64(key));
  return (firsts[1] ?? Infinity) <= compactedRevision ? `the segment of revision ${firsts[0]}` : undefined;
}

/** Throws DamageError, as it would for a client, if a current value is damaged. */
export function readCurrentValues({ state }: StoreNode): void {
  const { RangeRequest } = etcdserverpb;
  state.range(RangeRequest.decode(RangeRequest.encode({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) })));
}

/** Gives a stopped member an ID that the others lack, as if it had ignored their later one. */
export function outdateStoreId(storage: OrderedStorage, id: string): void {
  const { settings } = openTables(storage, currentGeneration(storage));
  storage.write(() => settings.put(utf8("lineage"), storepb.Lineage.encode({ id })));
}
