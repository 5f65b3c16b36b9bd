// A cluster's history as the change feed reads it. Other queries leave out what their caller may not see. The feed fails
// instead, because a mirror that silently lacks a kind, or stops getting its changes, would look complete.
import { AppError, text, utf8 } from "@keelson/base";
import { plainRef } from "../change.ts";
import { isLease } from "../heartbeats.ts";
import { readBatch } from "../limits.ts";
import { keyOfRef, type ObjectRef, parseObject, resourceName } from "../object-ref.ts";
import { isSecret } from "../presentation.ts";
import { isRoutine } from "../queries/scope.ts";
import type { Reader } from "../reader.ts";
import type { Row } from "../revision-index.ts";
import { scopeFingerprint } from "./cursor.ts";
import type { FeedSelection } from "./events.ts";
import type { ChangePage, Entry, EntryChange, FeedView, SnapshotPage } from "./feed.ts";
import { collectionsMax, pageChangesMax, pageRevisionsMax, pageValueBytesMax, snapshotPageObjects } from "./limits.ts";

const allKinds = "*";
const namespacePattern = /^[a-z\d](?:[-a-z\d]{0,61}[a-z\d])?$/;

/** A selection, with its kinds resolved. */
export class ClusterScope {
  readonly hasAllKinds: boolean;
  /** The named kinds, each in one namespace or in all. */
  readonly collections: readonly ObjectRef[];
  /** The key prefixes that a snapshot reads, in order. */
  readonly prefixes: readonly string[];
  readonly kinds: readonly string[];
  readonly fingerprint: string;
  readonly #namespaces: ReadonlySet<string>;
  readonly #named: ReadonlySet<string>;

  /** Throws AppError `history.bad-request`. */
  constructor(table: Reader["kinds"], { kinds = [], namespaces = [], showSecrets = false }: FeedSelection) {
    const badName = namespaces.find((name) => !namespacePattern.test(name)) ?? kinds.find((kind) => kind.includes("/"));
    if (badName !== undefined)
      throw new AppError("history.bad-request", `${JSON.stringify(badName)} is not the name of a kind or a namespace`);
    const places = namespaces.length === 0 ? [""] : namespaces;
    if (kinds.length * places.length > collectionsMax)
      throw new AppError("history.bad-request", `a feed has at most ${collectionsMax} pairs of a kind and a namespace`);
    this.hasAllKinds = kinds.length === 0 || kinds.includes(allKinds);
    this.collections = kinds
      .filter((kind) => kind !== allKinds)
      .flatMap((kind) => places.map((namespace) => parseObject(table, kind, namespace)));
    this.#namespaces = new Set(namespaces);
    this.#named = new Set(this.collections.map(keyOfRef));
    this.prefixes = this.hasAllKinds ? ["/registry/"] : [...this.#named].toSorted();
    this.kinds = [...(this.hasAllKinds ? [allKinds] : []), ...new Set(this.collections.map(resourceName))];
    const wildcards = this.hasAllKinds ? places.map((namespace) => `${allKinds}/${namespace}`) : [];
    this.fingerprint = scopeFingerprint([...this.#named, ...wildcards, `secrets=${showSecrets}`]);
  }

  includes({ group, resource, namespace }: ObjectRef): boolean {
    const isInNamespaces = this.#namespaces.size === 0 || this.#namespaces.has(namespace);
    if (this.hasAllKinds && isInNamespaces && !isRoutine({ group, resource })) return true;
    return [namespace, ""].some((place) => this.#named.has(keyOfRef({ group, resource, namespace: place, name: "" })));
  }
}

/** Throws AppError `history.forbidden` unless the caller may list everything in the scope. */
export async function clusterView(reader: Reader, scope: ClusterScope, lineage: string): Promise<FeedView> {
  const head = reader.index.revision;
  if (scope.hasAllKinds && !(await reader.mayReadEverything()))
    throw new AppError("history.forbidden", "you may not list all kinds in all namespaces: name the kinds to follow");
  const denied = await firstUnreadable(reader, scope);
  if (denied !== undefined) {
    const where = denied.namespace === "" ? "at the cluster scope" : `in the namespace "${denied.namespace}"`;
    throw new AppError("history.forbidden", `you may not list ${resourceName(denied)} ${where}`);
  }
  return {
    lineage,
    head,
    scope: scope.fingerprint,
    kinds: scope.kinds,
    snapshot: (revision, afterKey) => readSnapshot(reader.at(revision), scope, text(afterKey)),
    changes: (after) => readChanges(reader, scope, { after, until: Math.min(head, after + pageRevisionsMax) }),
  };
}

/** A right within a namespace does not reach back before that namespace's creation, so the reader's revision counts. */
async function firstUnreadable(reader: Reader, { collections }: ClusterScope): Promise<ObjectRef | undefined> {
  for (const collection of collections) if (!(await reader.mayRead(collection))) return collection;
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
    const { found, last } = await reader.page(prefix, { after, revision, limit: snapshotPageObjects - entries.length });
    for (const { ref, object } of found.filter((one) => scope.includes(one.ref))) {
      const shown = await reader.present(ref, { before: undefined, after: object });
      entries.push({ key: utf8(keyOfRef(ref)), names: { ref }, after: shown.after });
    }
    if (last !== undefined) return { entries, last: utf8(last) };
    if (entries.length >= snapshotPageObjects) return { entries, last: entries.at(-1)?.key };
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
  const { batches, isComplete } = firstBatches(reader.index.forward(after, until, (ref) => scope.includes(ref)));
  const changes: EntryChange[] = [];
  let bytes = 0;
  let through = after;
  for (const rows of batches) {
    if (bytes >= pageValueBytesMax) return { changes, through };
    const loaded = await reader.load(rows);
    // The store has dropped a revision since the index was last updated.
    if (loaded.length < rows.length) return undefined;
    for (const change of loaded) {
      const { type, revision, key, ref } = change.row;
      const shown = isSecret(ref) ? await reader.present(ref, change) : change;
      const names = { ref: plainRef(ref) };
      changes.push({
        type,
        revision,
        key: utf8(key),
        names,
        cause: change.cause,
        before: shown.before,
        after: shown.after,
      });
      bytes += change.bytes;
      through = revision;
    }
  }
  return { changes, through: isComplete ? until : through };
}

/** Takes the rows for one page, in batches that never end inside a revision. */
function firstBatches(rows: Iterable<Row>): { readonly batches: readonly Row[][]; readonly isComplete: boolean } {
  const batches: Row[][] = [];
  let count = 0;
  for (const row of rows) {
    const batch = batches.at(-1);
    if (batch !== undefined && (batch.length < readBatch || batch.at(-1)?.revision === row.revision)) batch.push(row);
    else if (count >= pageChangesMax) return { batches, isComplete: false };
    else batches.push([row]);
    count++;
  }
  return { batches, isComplete: true };
}
