// Computes the writes that take the store from its present state to that of a tag. Each is a change that a watcher could
// also see without a reset: where no update could lead back, the object is deleted and created again.
import { decodeStored, fieldAt } from "@keelson/api";
import { equalBytes } from "@keelson/base";
import type { StoreEntry } from "@keelson/etcd-client";
import { erasuresPrefix, holdsPrefix } from "@keelson/wire";

/** The store's entries by key. */
export type State = ReadonlyMap<string, Pick<StoreEntry, "value" | "modRevision" | "createRevision">>;

export type ResetWrite = {
  readonly key: string;
  /** Undefined deletes the key. */
  readonly value: Uint8Array | undefined;
  /** The revision that the write replaces; 0 creates the key. */
  readonly replaces: number;
};

/** Tags, erasures and the address of the running API server are not part of what a test changes. */
const keptPrefixes = [holdsPrefix, erasuresPrefix, "/registry/masterleases/"];
/** Other objects exist only within these. */
const containerPrefixes = ["/registry/namespaces/", "/registry/apiextensions.k8s.io/customresourcedefinitions/"];

/** Stages, each to be finished before the next begins. Within a stage older objects come first, and so owners. */
export function planReset(present: State, tagged: State): readonly (readonly ResetWrite[])[] {
  const deletions = new Map<string, ResetWrite>();
  for (const [key, entry] of oldestFirst(present)) {
    const wanted = tagged.get(key)?.value;
    if (wanted === undefined || !canBecome(key, entry.value, wanted))
      deletions.set(key, { key, value: undefined, replaces: entry.modRevision });
  }
  const puts: ResetWrite[] = [];
  for (const [key, { value }] of oldestFirst(tagged)) {
    const entry = deletions.has(key) ? undefined : present.get(key);
    if (entry === undefined || !equalBytes(entry.value, value))
      puts.push({ key, value, replaces: entry?.modRevision ?? 0 });
  }
  const isContainer = ({ key }: ResetWrite): boolean => containerPrefixes.some((prefix) => key.startsWith(prefix));
  return [
    [...deletions.values()].filter((write) => !isContainer(write)),
    [...deletions.values()].filter(isContainer),
    puts.filter(isContainer),
    puts.filter((write) => !isContainer(write)),
  ].filter((stage) => stage.length > 0);
}

function oldestFirst(state: State) {
  return [...state]
    .filter(([key]) => !keptPrefixes.some((prefix) => key.startsWith(prefix)))
    .sort(([, a], [, b]) => a.createRevision - b.createRevision);
}

/** Whether an update can turn one value into the other. Encrypted values cannot be compared, so they are replaced. */
function canBecome(key: string, from: Uint8Array, to: Uint8Array): boolean {
  if (equalBytes(from, to)) return true;
  const [before, after] = [decodeStored(from), decodeStored(to)];
  if (!before.ok || !after.ok) return false;
  const isSame = (...path: string[]): boolean => fieldAt(before.object, ...path) === fieldAt(after.object, ...path);
  if (!isSame("metadata", "uid") || !isSame("metadata", "deletionTimestamp")) return false;
  return !key.startsWith("/registry/pods/") || (isSame("spec", "nodeName") && isSame("status", "phase"));
}
