// What a stuck object waits for, and the helpers with which rules find the change that is responsible.
import { jsonEqual } from "@keelson/api";
import { type Change, changeOf } from "../change.ts";
import { type Path, valueAt } from "../diff/path.ts";
import { waitDepthMax } from "../limits.ts";
import { displayName, isResource, keyOfRef, type ObjectRef } from "../object-ref.ts";
import { ownerOf } from "../owners.ts";
import { findOrigins } from "../queries/blame.ts";
import { chainOf } from "../queries/causes.ts";
import type { Found, Reader } from "../reader.ts";

export type Wait = {
  readonly object: string;
  readonly message: string;
  /** The change that brought this about, if it is known. */
  readonly change: Change | undefined;
  /** What this problem depends on in turn. */
  readonly waits: readonly Wait[];
};

export type WaitContext = {
  readonly reader: Reader;
  /** The problems of a related object. */
  readonly descend: (found: Found) => Promise<readonly Wait[]>;
};

/** Returns nothing for an object that is not stuck. */
export type WaitRule = (context: WaitContext, found: Found) => Promise<readonly Wait[]>;

export function wait(ref: ObjectRef, message: string, more: Partial<Pick<Wait, "change" | "waits">> = {}): Wait {
  return { object: displayName(ref), message, change: more.change, waits: more.waits ?? [] };
}

/** The last change of a field. If an owner's template has the same value, the change of that template instead. */
export async function whoSet(reader: Reader, found: Found, path: Path): Promise<Change | undefined> {
  let source = { found, path };
  for (let depth = 0; depth < waitDepthMax; depth++) {
    const ref = ownerOf(reader.kinds, source.found.ref, source.found.object);
    const object = ref && (await reader.get(ref));
    if (ref === undefined || object === undefined) break;
    const above = [...templateOf(source.found.ref, ref), ...source.path];
    if (!jsonEqual(valueAt(object, above), valueAt(found.object, path))) break;
    source = { found: { ref, object }, path: above };
  }
  const [origin] = await findOrigins(reader, source.found.ref, [{ path: source.path }]);
  if (origin === undefined) return undefined;
  // The owner may have changed again since its controller copied the value.
  const isCopy = origin.change.row.isByComponent && origin.change.row.type === "create";
  return isCopy ? (await chainOf(reader, origin.change.row))[0] : changeOf(reader, origin.change);
}

/** Where in `owner` the template for `owned` is. */
function templateOf(owned: ObjectRef, owner: ObjectRef): Path {
  if (isResource(owner, "cronjobs.batch")) return ["spec", "jobTemplate"];
  return isResource(owned, "pods") ? ["spec", "template"] : [];
}

/**
 * Reports an object that `referrer` needs and that does not exist, with its deletion, or else with the change that named
 * it at `path`. Empty if it exists or the caller may not read it.
 */
export async function ifMissing(reader: Reader, ref: ObjectRef, referrer: Found, path: Path): Promise<readonly Wait[]> {
  if (ref.name === "" || !(await reader.mayRead(ref)) || (await reader.get(ref)) !== undefined) return [];
  const deletion = await whoDeleted(reader, ref);
  if (deletion !== undefined) return [wait(ref, "was deleted", { change: deletion })];
  return [wait(ref, "does not exist", { change: await whoSet(reader, referrer, path) })];
}

/** The request that deleted the object, or marked it for deletion. */
export async function whoDeleted(reader: Reader, ref: ObjectRef): Promise<Change | undefined> {
  const path = ["metadata", "deletionTimestamp"];
  const [marked] = await findOrigins(reader, ref, [{ path, isPresence: true }]);
  const [last] = await reader.load([...reader.changesOf(keyOfRef(ref)).take(1)]);
  const change = marked?.change ?? (last?.row.type === "delete" ? last : undefined);
  return change && changeOf(reader, change);
}

/** The problems of a related object; empty if it does not exist or the caller may not read it. */
export async function descendTo({ reader, descend }: WaitContext, ref: ObjectRef): Promise<readonly Wait[]> {
  const object = await reader.get(ref);
  return object === undefined ? [] : descend({ ref, object });
}
