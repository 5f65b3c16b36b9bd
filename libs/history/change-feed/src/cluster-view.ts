// A cluster's history as the change feed reads it. Other queries leave out what their caller may not see. The feed fails
// instead, because a mirror that silently lacks a kind, or stops getting its changes, would look complete.
import { AppError, text, utf8 } from "@keelson/base";
import {
  isErased,
  isLease,
  isSecret,
  keyOfRef,
  type LoadedChange,
  type ObjectRef,
  oldSecretsPermission,
  plainRef,
  readBatch,
  type Reader,
  resourceName,
  type Row,
  whyLost,
  withheldError,
} from "@keelson/history";
import type { ClusterScope } from "./cluster-scope.ts";
import type { ChangePage, Entry, EntryChange, FeedView, SnapshotPage } from "./feed.ts";
import {
  firstBatchChanges,
  pageChangesMax,
  pageRevisionsMax,
  pageValueBytesMax,
  snapshotPageObjects,
} from "./limits.ts";

/** Throws AppError `history.forbidden` unless the caller may list everything in the scope, and may follow it. */
export async function clusterView(reader: Reader, scope: ClusterScope, lineage: string): Promise<FeedView> {
  const head = reader.index.revision;
  if (scope.hasAllKinds && !(await reader.mayReadEverything()))
    throw new AppError("history.forbidden", "you may not list all kinds in all namespaces: name the kinds to follow");
  const denied = await firstUnreadable(reader, scope);
  if (denied !== undefined) {
    const where = denied.namespace === "" ? "at the cluster scope" : `in the namespace "${denied.namespace}"`;
    throw new AppError("history.forbidden", `you may not list ${resourceName(denied)} ${where}`);
  }
  await requireEarlierVersions(reader, scope);
  return {
    lineage,
    head,
    scope: scope.fingerprint,
    kinds: scope.kinds,
    snapshot: (revision, afterKey) => readSnapshot(reader.at(revision), scope, text(afterKey)),
    changes: (after) => readChanges(reader, scope, { after, until: Math.min(head, after + pageRevisionsMax) }),
  };
}

/** Each change has the version that it replaced, and a Secret may have changed again when its event is sent. */
async function requireEarlierVersions(reader: Reader, scope: ClusterScope): Promise<void> {
  for (const collection of scope.collections)
    if ((await reader.readableSince(collection)) === Infinity)
      throw withheldError(`a feed of ${resourceName(collection)}`);
  if (!reader.showsSecrets) return;
  const namespaces = scope.hasAllKinds ? [""] : scope.collections.filter(isSecret).map(({ namespace }) => namespace);
  for (const namespace of namespaces)
    if (!(await reader.maySeeOldSecrets(namespace)))
      throw new AppError("history.forbidden", `a feed with the values of Secrets needs ${oldSecretsPermission}`);
}

/** A right within a namespace does not reach back before that namespace's creation, so the reader's revision counts. */
async function firstUnreadable(reader: Reader, { collections }: ClusterScope): Promise<ObjectRef | undefined> {
  for (const collection of collections) if (!(await reader.mayList(collection))) return collection;
  return undefined;
}

/** Whether the history has the scope's exact state at a revision, and all of its later changes. */
function isKeptFrom({ index }: Reader, { collections }: ClusterScope, revision: number): boolean {
  return revision >= index.compacted && (revision >= index.thinned || !collections.some(isLease));
}

async function readSnapshot(reader: Reader, scope: ClusterScope, after: string): Promise<SnapshotPage | undefined> {
  const { revision } = reader;
  if ((await firstUnreadable(reader, scope)) !== undefined || !isKeptFrom(reader, scope, revision)) return undefined;
  const entries: Entry[] = [];
  for (const prefix of scope.prefixes.filter((one) => one > after || after.startsWith(one))) {
    const limit = snapshotPageObjects - entries.length;
    const { found, last, isPartial } = await reader.page(prefix, { after, revision, limit, mayEndEarly: true });
    if (isPartial || found.some(({ ref, object }) => scope.includes(ref) && isErased(object))) return undefined;
    for (const { ref, object } of found.filter((one) => scope.includes(one.ref) && scope.selects(one.object))) {
      const shown = await reader.present(ref, { before: undefined, after: object });
      entries.push({ key: utf8(keyOfRef(ref)), names: { ref }, after: shown.after });
    }
    const isFull = entries.length >= snapshotPageObjects || reader.bytes >= pageValueBytesMax;
    const lastRead = found.at(-1)?.ref;
    if (last !== undefined) return { entries, last: utf8(last) };
    if (isFull && lastRead !== undefined) return { entries, last: utf8(keyOfRef(lastRead)) };
  }
  return { entries, last: undefined };
}

async function readChanges(
  reader: Reader,
  scope: ClusterScope,
  { after, until }: { readonly after: number; readonly until: number },
): Promise<ChangePage | undefined> {
  if ((await firstUnreadable(reader.at(after), scope)) !== undefined) return undefined;
  // No `await` may separate this check from the scan, since the index drops old rows in the background.
  if (!isKeptFrom(reader, scope, after)) return undefined;
  const { rows, isComplete } = firstRows(reader.index.forward(after, until, (ref) => scope.includes(ref)));
  const changes: EntryChange[] = [];
  let bytes = 0;
  let through = after;
  for (let at = 0; at < rows.length;) {
    if (bytes >= pageValueBytesMax) return { changes, through };
    // The index does not know the sizes. So the first batch is small, and the next ones grow while the values are.
    const fitting = at === 0 ? firstBatchChanges : Math.ceil(((pageValueBytesMax - bytes) * at) / Math.max(1, bytes));
    const batch = rows.slice(at, endOfRevision(rows, at + Math.min(readBatch, fitting)));
    const loaded = await reader.load(batch);
    // A change is withheld, or the store has dropped its revision since the index was last updated.
    if (loaded.length < batch.length) return undefined;
    // A mirror would take a placeholder for the object. It gets a gap and a new snapshot instead.
    if (loaded.some((change) => isUnknown(reader, change.after))) return undefined;
    for (const change of loaded) {
      const selected = selectedChange(scope, isErased(change.before) ? { ...change, before: undefined } : change);
      if (selected !== undefined) changes.push(await withHiddenValues(reader, change, selected));
      bytes += change.bytes;
      through = change.row.revision;
    }
    at += batch.length;
  }
  return { changes, through: isComplete ? until : through };
}

/** An expired Secret counts only for a consumer of its values. The others can go on for as long as the history reaches. */
function isUnknown(reader: Reader, version: LoadedChange["after"]): boolean {
  return isErased(version) || (reader.showsSecrets && whyLost(version) === "expired");
}

/** As in a watch, an object that enters the selection is created, and one that leaves it is deleted. */
function selectedChange(scope: ClusterScope, { row, cause, before, after }: LoadedChange): EntryChange | undefined {
  const wasSelected = scope.selects(before);
  const isSelected = scope.selects(after);
  const ref = plainRef(row.ref);
  const change = { type: row.type, revision: row.revision, key: utf8(row.key), names: { ref }, cause, before, after };
  // A change can lack the version before it, which then may have been selected.
  const mayHaveBeenSelected = wasSelected || (before === undefined && row.type !== "create");
  if (!mayHaveBeenSelected && !isSelected) return undefined;
  if (row.type !== "update" || mayHaveBeenSelected === isSelected) return change;
  if (isSelected) return { ...change, type: "create", names: { ref, selection: "entered" }, before: undefined };
  return { ...change, type: "delete", names: { ref, selection: "left" }, after: undefined };
}

async function withHiddenValues(reader: Reader, loaded: LoadedChange, change: EntryChange): Promise<EntryChange> {
  const shown = await reader.present(loaded.row.ref, loaded);
  return { ...change, before: change.before && shown.before, after: change.after && shown.after };
}

/** Takes the rows for one page, which never ends inside a revision. */
function firstRows(all: Iterable<Row>): { readonly rows: readonly Row[]; readonly isComplete: boolean } {
  const rows: Row[] = [];
  for (const row of all) {
    if (rows.length >= pageChangesMax && rows.at(-1)?.revision !== row.revision) return { rows, isComplete: false };
    rows.push(row);
  }
  return { rows, isComplete: true };
}

/** The first index from `end` on at which a revision begins, or the rows end. */
function endOfRevision(rows: readonly Row[], end: number): number {
  let at = end;
  while (at < rows.length && rows[at]?.revision === rows[at - 1]?.revision) at++;
  return at;
}
