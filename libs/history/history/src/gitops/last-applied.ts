// What a GitOps application last did to each object of its inventory.
import { type Change, changeOf } from "../change.ts";
import { gitOpsInventoryMax, gitOpsObjectChangesMax } from "../limits.ts";
import { keyOfRef } from "../object-keys.ts";
import type { Found, Reader } from "../reader.ts";
import type { Row } from "../revision-index.ts";
import { inventoryOf } from "./applications.ts";

/** Of the objects that changed last, oldest first. None for an object that is no application. */
export async function lastAppliedBy(reader: Reader, application: Found): Promise<readonly Change[]> {
  const edits: (readonly Row[])[] = [];
  for (const ref of inventoryOf(reader, application)) {
    const rows = reader.changesOf(keyOfRef(ref)).filter((row) => !row.isStatus && !row.isByComponent);
    const latest = [...rows.take(gitOpsObjectChangesMax)];
    const visible = latest.length > 0 && (await reader.mayGet(ref)) ? await reader.visible(latest) : [];
    if (visible.length > 0) edits.push(visible);
  }
  const changes: Change[] = [];
  for (const rows of edits.sort(([a], [b]) => (b?.id ?? 0) - (a?.id ?? 0)).slice(0, gitOpsInventoryMax)) {
    for (const loaded of await reader.load(rows)) {
      const change = await changeOf(reader, loaded);
      if (change.gitOps === undefined || keyOfRef(change.gitOps.application) !== keyOfRef(application.ref)) continue;
      changes.push(change);
      break;
    }
  }
  return changes.sort((a, b) => a.revision - b.revision);
}
