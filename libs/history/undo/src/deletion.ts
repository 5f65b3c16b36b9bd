// Finds out how an object was deleted.
import type { JsonObject } from "@keelson/api";
import {
  batchesOf,
  keyOfRef,
  type LoadedChange,
  type ObjectRef,
  readBatch,
  type Reader,
  relatedObjectsMax,
  startsDeletion,
  uidOf,
} from "@keelson/history";

/** The change that started the deletion of the object with this UID, if it is among the latest changes of that name. */
export async function deletionOf(reader: Reader, ref: ObjectRef, uid: string): Promise<LoadedChange | undefined> {
  const rows = reader.changesOf(keyOfRef(ref)).filter(({ type, isStatus }) => type !== "create" && !isStatus);
  for (const batch of batchesOf(rows.take(relatedObjectsMax), readBatch)) {
    const deletion = (await reader.load(batch)).find((one) => startsDeletion(one) && uidOf(one.before) === uid);
    if (deletion !== undefined) return deletion;
  }
  return undefined;
}

/** Returns the last version of an object that is gone, if the history has it. */
export async function lastVersionOf(reader: Reader, ref: ObjectRef): Promise<JsonObject | undefined> {
  const [removal] = await reader.load([...reader.changesOf(keyOfRef(ref)).take(1)]);
  return removal?.before;
}
