// Which objects a query is about.
import { isTerminating } from "@keelson/api";
import { isResource, type ObjectRef, type ResourceRef } from "@keelson/findings/object-ref";
import { keyOfRef } from "../object-keys.ts";
import type { IndexView, Row } from "../revision-index.ts";
import type { LoadedChange } from "../reader.ts";

export type Scope = {
  /** One object, or with an empty name all of one resource. */
  readonly object: ObjectRef | undefined;
  /** The contents of one namespace and the Namespace itself; empty for the whole cluster. */
  readonly namespace: string;
};

export function isInScope({ object, namespace }: Scope, ref: ObjectRef): boolean {
  if (object === undefined)
    return namespace === "" || ref.namespace === namespace || (ref.name === namespace && isResource(ref, "namespaces"));
  return (
    ref.resource === object.resource &&
    ref.group === object.group &&
    (object.namespace === "" || ref.namespace === object.namespace) &&
    (object.name === "" || ref.name === object.name)
  );
}

/** Treats a Namespace as itself and its contents. */
export function withContents(scope: Scope): Scope {
  const { object } = scope;
  const isNamespace = object !== undefined && isResource(object, "namespaces") && object.name !== "";
  return isNamespace ? { object: undefined, namespace: object.name } : scope;
}

/** Leases and Events change all the time, and are shown only when they are asked for. */
export function isRoutine({ group, resource }: ResourceRef): boolean {
  return (group === "" && resource === "events") || (group === "coordination.k8s.io" && resource === "leases");
}

/** A range of revisions: `after` is excluded and `until` included. */
export type Range = { readonly after: number; readonly until: number };

/** The rows in the range that may be in the scope, newest first. For one object, only its own rows are visited. */
export function* candidatesBackward(index: IndexView, { object }: Scope, range: Range): IteratorObject<Row, undefined> {
  const { after, until } = range;
  const rows =
    object === undefined || object.name === "" ? index.backward(until, after) : index.changesOf(keyOfRef(object));
  for (const row of rows) {
    if (row.revision <= after) return;
    if (row.revision <= until) yield row;
  }
}

/** The same rows, oldest first. */
export function candidatesForward(index: IndexView, scope: Scope, range: Range): IteratorObject<Row, undefined> {
  if (scope.object === undefined || scope.object.name === "") return index.forward(range.after, range.until);
  return [...candidatesBackward(index, scope, range)].reverse().values();
}

/** The scope's rows in the range, oldest first. */
export function rowsForward(index: IndexView, scope: Scope, range: Range): Iterable<Row> {
  const { object, namespace } = scope;
  if (object !== undefined && object.name !== "") return candidatesForward(index, scope, range);
  // The scope of a namespace includes the Namespace of that name.
  const within = (collection: ObjectRef): boolean =>
    isInScope(scope, collection) || (namespace !== "" && collection.resource === "namespaces");
  return index.forward(range.after, range.until, within).filter(({ ref }) => isInScope(scope, ref));
}

/** True for the request that deleted an object, whether it was removed at once or only marked. */
export function startsDeletion({ before, after }: LoadedChange): boolean {
  return before !== undefined && !isTerminating(before) && (after === undefined || isTerminating(after));
}
