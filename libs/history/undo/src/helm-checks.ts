// What an undo of a run of Helm cannot take back: its hooks, and a release that has changed since.
import { jsonEqual } from "@keelson/api";
import {
  helmReleaseOf,
  helmStatusOf,
  isHelmHook,
  isHelmRecord,
  keyOfRef,
  type LoadedChange,
  type ObjectRef,
  type Reader,
  toolOf,
  undoObjectsMax,
} from "@keelson/history";
import type { Planner } from "./planner.ts";
import { revisionRestoredBy } from "./reason.ts";
import { runsOnce } from "./restorable.ts";

/** True if the change starts a hook's Job or pod. */
export function isHookRun(change: LoadedChange): boolean {
  const { ref, type } = change.row;
  return type === "create" && isHelmHook(change) && runsOnce(ref);
}

export function noteHook(planner: Planner, ref: ObjectRef): void {
  planner.note(ref, "hook", "ran as a Helm hook. What it did, such as a migration, is not taken back");
}

/** Reports what would leave Helm's records at odds with the cluster. */
export async function checkHelmRun(planner: Planner, changes: readonly LoadedChange[]): Promise<void> {
  const { reader } = planner;
  for (const { row } of changes.filter(isHookRun)) noteHook(planner, row.ref);
  const record = changes.findLast(({ row }) => isHelmRecord(row.ref));
  if (record === undefined) {
    const orphan = changes.find((change) => toolOf(change.cause) === "Helm" && helmReleaseOf(change) !== undefined);
    const message = "was written by Helm, but the release record is not among the changes that you may read";
    if (orphan !== undefined) planner.conflict(orphan.row.ref, message, { isForceable: true });
    return;
  }
  const { ref, revision } = record.row;
  const prefix = { ...ref, name: ref.name.replace(/\d+$/, "") };
  const newest = async (view: Reader): Promise<readonly string[]> => {
    const records = (await view.list(prefix, undoObjectsMax)).filter((one) =>
      /^\d+$/.test(one.ref.name.slice(prefix.name.length)),
    );
    const versionOf = (one: { readonly ref: ObjectRef }): number => Number(one.ref.name.slice(prefix.name.length));
    const [last] = records.toSorted((a, b) => versionOf(b) - versionOf(a));
    return last === undefined ? [] : [keyOfRef(last.ref), helmStatusOf(last.object)];
  };
  if (jsonEqual(await newest(reader.at(revision)), await newest(reader)) || (await isBeingUndone(reader, changes)))
    return;
  planner.conflict(ref, "its Helm release has changed since: undo the later runs first, or use helm rollback", {
    isForceable: true,
  });
}

/** True if the last write to the release's records is that of an undo of this very run, which may have been interrupted. */
async function isBeingUndone(reader: Reader, changes: readonly LoadedChange[]): Promise<boolean> {
  const [first] = changes;
  const record = changes.findLast(({ row }) => isHelmRecord(row.ref));
  if (first === undefined || record === undefined) return false;
  const prefix = record.row.key.replace(/\d+$/, "");
  const rows = reader.index
    .forward(record.row.revision, reader.revision)
    .filter(({ key }) => key.replace(/\d+$/, "") === prefix);
  const [last] = await reader.load((await reader.visible(rows)).slice(-1));
  return last !== undefined && revisionRestoredBy(last) === first.row.revision - 1;
}
