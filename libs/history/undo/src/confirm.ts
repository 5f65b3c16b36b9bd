// Reads back what an undo has written. An accepted write proves little: a webhook may have altered it, an operator may
// overwrite it, a finalizer may hold a deleted object, and a rollout may not finish.
import { isTerminating, jsonEqual, type JsonObject, textAt } from "@keelson/api";
import { messageOf } from "@keelson/base";
import {
  changedPaths,
  formatPath,
  type Path,
  uidOf,
  valueAt,
  withoutBookkeeping,
  withoutFields,
} from "@keelson/history";
import { reactionMs } from "./limits.ts";
import type { Remark, UndoStep } from "./plan.ts";
import { type Shortfall, shortfallOf } from "./readiness.ts";
import { pathOf, type UndoClient, waitUntil } from "./requests.ts";
import { assignedFields, withoutServerFields } from "./restorable.ts";

/** The last write to one object. A creation has no `before`, and a deletion no `after`. */
export type Write = {
  readonly step: UndoStep;
  /** The UID of the object that was written or deleted. */
  readonly uid: string;
  readonly before?: JsonObject;
  readonly after?: JsonObject;
};

/** How to wait for the intended state. */
export type ConfirmOptions = {
  readonly timeoutMs: number;
  /** Called with the first object that has to be waited for. */
  readonly onWait?: ((pending: Remark) => void) | undefined;
};

/** Returns what was not seen in its intended state in time. A failed read is such a result, and is not thrown. */
export async function confirmWrites(
  client: UndoClient,
  writes: readonly Write[],
  { timeoutMs, onWait }: ConfirmOptions,
): Promise<readonly Remark[]> {
  if (writes.length === 0) return [];
  await client.sleep(reactionMs);
  const remarks: Remark[] = [];
  const open = new Set(writes);
  let hasWaited = false;
  // Each look ends at the first object that is not ready, so that waiting costs one request however many there are.
  await waitUntil(client, timeoutMs, async () => {
    for (const write of open) {
      const shortfall = await look(client, write);
      const remark = shortfall && { object: write.step.object, message: shortfall.message };
      if (remark !== undefined && shortfall?.isFinal !== true) {
        if (!hasWaited && timeoutMs > 0) onWait?.(remark);
        hasWaited = true;
        return false;
      }
      if (remark !== undefined) remarks.push(remark);
      open.delete(write);
    }
    return true;
  });
  for (const write of open) {
    const shortfall = await look(client, write);
    if (shortfall !== undefined) remarks.push({ object: write.step.object, message: shortfall.message });
  }
  return remarks;
}

async function look(client: UndoClient, write: Write): Promise<Shortfall | undefined> {
  const { step, uid, before, after } = write;
  const { code, body: current } = await client
    .send("GET", pathOf(step))
    .catch((error: unknown) => ({ code: 503, body: { message: messageOf(error) } }));
  if (code >= 300 && code !== 404)
    return { message: `could not be read back: ${textAt(current, "message")}`, isFinal: code === 401 || code === 403 };
  const exists = code !== 404 && uidOf(current) === uid;
  if (after === undefined) return exists ? { message: "is still being deleted" } : undefined;
  if (!exists || (isTerminating(current) && !isTerminating(before)))
    return { message: "has been deleted again", isFinal: true };
  const intended = ownFields(after);
  const found = ownFields(current);
  const written = changedPaths(ownFields(before ?? {}), intended);
  const altered = written.find((path) => !hasValue(found, intended, path));
  if (altered !== undefined)
    return {
      message: `has another ${formatPath(altered)} than was written: a webhook or a controller has changed it`,
      isFinal: true,
    };
  // A workload that was broken before is no reason to doubt the undo of one of its labels.
  return written.some(([field]) => field === "spec") ? shortfallOf(step.ref, current) : undefined;
}

/** Returns the object without the fields that the server and its controllers rightly change. */
function ownFields(object: JsonObject): JsonObject {
  const rest = withoutFields(withoutServerFields(object), [["metadata", "ownerReferences"], ...assignedFields(object)]);
  return withoutBookkeeping(rest, { hasStatus: false });
}

/** A removed field must be absent. Any other may have got more fields, such as defaults, but must have the written ones. */
function hasValue(current: JsonObject, written: JsonObject, path: Path): boolean {
  const wanted = valueAt(written, path);
  const found = valueAt(current, path);
  if (wanted === undefined) return found === undefined;
  return jsonEqual(found, wanted) || changedPaths(wanted, found).every((inner) => valueAt(wanted, inner) === undefined);
}
