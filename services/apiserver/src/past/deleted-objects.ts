// Logs and usage are kept outside of the store, by an object's UID or name. They are as readable as the object's last
// version, and this finds in the history when that was last current.
import { decodeStored, parseTime, textAt } from "@keelson/api";
import { AppError, text } from "@keelson/base";
import { type IndexView, keyOfRef, type ObjectRef, type RevisionSet } from "@keelson/history";
import { currentIndex } from "./current-index.ts";
import { deletionsReadAtOnce } from "../limits.ts";
import type { PastParts } from "./past-permissions.ts";

/** Undefined if the store keeps no history. Throws AppError `history.indexing`. */
export async function indexIfAny(parts: PastParts): Promise<IndexView | undefined> {
  try {
    return await currentIndex(parts);
  } catch (error) {
    if (error instanceof AppError && error.code === "store.no-history") return undefined;
    throw error;
  }
}

/** The deletions of the objects that had one name, read from the newest on as far as they are needed. */
export class Deletions {
  readonly #parts: PastParts;
  readonly #key: string;
  readonly #byUid = new Map<string, number>();
  readonly #read = new Set<number>();

  constructor(parts: PastParts, ref: ObjectRef) {
    this.#parts = parts;
    this.#key = keyOfRef(ref);
  }

  /** The last revision at which the object existed: Infinity if it still does, and undefined if the history lacks it. */
  async lastRevisionOf(uid: string): Promise<number | undefined> {
    const { source } = this.#parts.history;
    const index = this.#byUid.has(uid) ? undefined : await indexIfAny(this.#parts);
    const unread = [...(index?.changesOf(this.#key) ?? [])]
      .filter(({ type, revision }) => type === "delete" && !this.#read.has(revision))
      .map(({ revision }) => revision);
    const head = index?.revision ?? 0;
    while (unread.length > 0 && !this.#byUid.has(uid)) {
      for (const { revision, events } of await source.revisions(unread.splice(0, deletionsReadAtOnce))) {
        const deleted = events.find(({ kv }) => kv !== undefined && text(kv.key) === this.#key)?.prevKv;
        this.#byUid.set(uidIn(deleted?.value), revision - 1);
        this.#read.add(revision);
      }
    }
    if (this.#byUid.has(uid)) return this.#byUid.get(uid);
    // Another API server's cache may be ahead of this one's.
    return uidIn((await source.get(this.#key, { revision: head })).entry?.value) === uid ? Infinity : undefined;
  }
}

/**
 * The time from which all objects of this name were readable for a user who had the permission at the revisions `held`.
 * Infinity if not even the last one was.
 */
export function readableSinceMs(
  { objects }: PastParts,
  ref: ObjectRef,
  { index, held }: { readonly index: IndexView | undefined; readonly held: RevisionSet },
): number {
  const key = keyOfRef(ref);
  const current = objects.cached(key)?.object;
  const deletions = [...(index?.changesOf(key).filter(({ type }) => type === "delete") ?? [])];
  const withheld = deletions.find(({ revision }) => !held.has(revision - 1));
  if (current === undefined && withheld === deletions[0]) return Infinity;
  if (withheld !== undefined) return withheld.timeMs;
  if (index?.isWhole === true) return -Infinity;
  // Nothing is known of those that were deleted before the history begins.
  return Math.min(index?.oldestTimeMs ?? Infinity, parseTime(current?.metadata.creationTimestamp ?? "") ?? Infinity);
}

function uidIn(value: Uint8Array | undefined): string {
  const stored = value && decodeStored(value);
  return stored?.ok === true ? textAt(stored.object, "metadata", "uid") : "";
}
