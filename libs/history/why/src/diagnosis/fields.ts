// Finds the change that caused a problem: the write that set a field, or the deletion of an object.
import {
  type Change,
  findOrigins,
  formatPath,
  keyOfRef,
  type ObjectRef,
  type Path,
  type Reader,
} from "@keelson/history";
import { changeOrReplacementOf } from "./replacement.ts";
import { causedBy, noVerdict, type Verdict } from "./verdict.ts";

/** The change that gave the field its value. A controller that copied the value is not the cause. */
export async function whoSet(reader: Reader, ref: ObjectRef, path: Path): Promise<Verdict> {
  const [origin] = await findOrigins(reader, ref, [{ path }]);
  if (origin === undefined || (origin.change.row.isByComponent && origin.change.row.type === "create"))
    return noVerdict;
  const change = await changeOrReplacementOf(reader, origin.change);
  // A workload that was created without replicas has never served anybody, so that broke nothing.
  if (path.at(-1) === "replicas" && change.type === "create" && change.replaces === undefined) return noVerdict;
  return causedBy(change, { kind: "field", text: `it set ${formatPath(path)}` });
}

/** The request that deleted the object, or marked it for deletion. */
export async function whoDeleted(reader: Reader, ref: ObjectRef): Promise<Change | undefined> {
  if (!(await reader.mayGet(ref))) return undefined;
  const path = ["metadata", "deletionTimestamp"];
  const [marked] = await findOrigins(reader, ref, [{ path, isPresence: true }]);
  const [last] = await reader.load([...reader.changesOf(keyOfRef(ref)).take(1)]);
  const change = marked?.change ?? (last?.row.type === "delete" ? last : undefined);
  return change && changeOrReplacementOf(reader, change);
}
