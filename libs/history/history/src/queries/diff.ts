// `keelson diff`: the objects that differ between two revisions. It reads only objects that changed in between.
import { displayName, type ObjectRef } from "@keelson/findings/object-ref";
import { plainRef, tidy } from "../change.ts";
import { fieldChanges } from "../diff/field-changes.ts";
import { mayLackRenewals, renewTimePath } from "../heartbeats.ts";
import { withoutFields } from "../json.ts";
import { pageBytesMax, pageReadsMax, readBatch } from "../limits.ts";
import { whyLost } from "../lost-version.ts";
import { keyOfRef } from "../object-keys.ts";
import type { Versions } from "../presentation.ts";
import type { Reader } from "../reader.ts";
import type { Row } from "../revision-index.ts";
import { withheldError } from "../withheld.ts";
import { isRoutine, type Range, rowsForward, type Scope } from "./scope.ts";
import type { StoredObject } from "./state.ts";

export type DiffQuery = Scope &
  Range & {
    /** Also status, Leases and Events. */
    readonly isAll: boolean;
    /** True to show the way back, from `until` to `after`. */
    readonly isReversed: boolean;
    /** Where the page starts: the revision that the previous page returned, or 0. */
    readonly start: number;
    readonly limit: number;
  };

export type ObjectDiff = Versions & {
  readonly object: string;
  readonly ref: ObjectRef;
  readonly fields: readonly string[];
};

/** The first and last change of an object in a range. */
export type Span = { readonly first: Row; readonly last: Row };

/** In the order of the objects' first changes. `next` is the `start` of the next page. */
export async function diff(
  reader: Reader,
  query: DiffQuery,
): Promise<{ readonly items: readonly ObjectDiff[]; readonly next: number | undefined }> {
  const isWanted = (row: Row): boolean =>
    query.isAll || (!row.isStatus && (query.object !== undefined || !isRoutine(row.ref)));
  const all = await spansOf(reader, Iterator.from(rowsForward(reader.index, query, query)).filter(isWanted));
  const spans = all.filter(({ first }) => first.revision >= query.start);
  const workMax = reader.work + pageReadsMax;
  const items: ObjectDiff[] = [];
  let [at, bytes] = [0, 0];
  while (at < spans.length && items.length < query.limit && reader.work < workMax && bytes < pageBytesMax) {
    let end = Math.min(at + readBatch, spans.length);
    while (end < spans.length && spans[end]?.first.revision === spans[end - 1]?.first.revision) end++;
    for (const { ref, size, ...versions } of await loadSpans(reader, spans.slice(at, end), query)) {
      const known = mayLackRenewals(reader.index, ref, query.after) ? withoutRenewTime(versions) : versions;
      const ordered = query.isReversed ? { before: known.after, after: known.before } : known;
      items.push(...diffOf(ref, await reader.present(ref, ordered), query));
      bytes += size;
    }
    at = end;
  }
  return { items, next: spans[at]?.first.revision };
}

function withoutRenewTime({ before, after }: Versions): Versions {
  const without = (lease: Versions["before"]): Versions["before"] => lease && withoutFields(lease, [renewTimePath]);
  return { before: without(before), after: without(after) };
}

/** The objects that differ between two whole states, such as those of a cluster and its fork. */
export function compareStates(
  before: readonly StoredObject[],
  after: readonly StoredObject[],
  options: { readonly isAll: boolean },
): readonly ObjectDiff[] {
  const [old, now] = [before, after].map((state) => new Map(state.map(({ ref, object }) => [keyOfRef(ref), object])));
  const refs = new Map([...before, ...after].map(({ ref }) => [keyOfRef(ref), ref]));
  return [...refs]
    .filter(([, ref]) => options.isAll || !isRoutine(ref))
    .flatMap(([key, ref]) => diffOf(ref, { before: old?.get(key), after: now?.get(key) }, options));
}

/** Empty if the versions do not differ. No field is known to differ from a lost version. */
function diffOf(ref: ObjectRef, versions: Versions, { isAll }: { readonly isAll: boolean }): readonly ObjectDiff[] {
  const { before, after } = tidy(versions, { hasStatus: isAll });
  if ((whyLost(before) ?? whyLost(after)) !== undefined)
    return [{ object: displayName(ref), ref, fields: [], before, after }];
  const fields = fieldChanges(before, after).map(({ path }) => path);
  return fields.length === 0 ? [] : [{ object: displayName(ref), ref, fields, before, after }];
}

/**
 * Of the rows that the caller may see or that are withheld, oldest first. Objects that were created and deleted within
 * them are left out.
 */
export async function spansOf(reader: Reader, rows: Iterable<Row>): Promise<readonly Span[]> {
  const spans = new Map<string, Span>();
  for (const row of rows)
    if (reader.expectedIfDecided(row) ?? (await reader.expects(row)))
      spans.set(row.key, { first: spans.get(row.key)?.first ?? row, last: row });
  return [...spans.values()].filter(({ first, last }) => first.type !== "create" || last.type !== "delete");
}

type Ends = Versions & { readonly ref: ObjectRef; readonly size: number };

/** Each object at both ends of the range. Throws AppError `history.forbidden` if one of those versions is withheld. */
export async function loadSpans(reader: Reader, spans: readonly Span[], range: Range): Promise<readonly Ends[]> {
  const loaded = await reader.load(spans.flatMap(({ first, last }) => (first === last ? [first] : [first, last])));
  const byRow = new Map(loaded.map((change) => [change.row.id, change]));
  const found: Ends[] = [];
  for (const span of spans) {
    const ref = plainRef(span.first.ref);
    const [first, last] = [byRow.get(span.first.id), byRow.get(span.last.id)];
    if (first !== undefined && last !== undefined)
      found.push({ ref, before: first.before, after: last.after, size: last.bytes });
    else found.push(await readEnds(reader, span, range));
  }
  return found;
}

/** A change is withheld if either of its versions is, and the one that the range needs may be the other. */
async function readEnds(reader: Reader, { first, last }: Span, { after, until }: Range): Promise<Ends> {
  const ref = plainRef(first.ref);
  const read = async (revision: number): Promise<Versions["after"]> => {
    if (await reader.at(revision).mayGet(ref)) return reader.get(ref, revision);
    throw withheldError(`the state of revision ${revision}`);
  };
  const { bytes } = reader;
  const versions = {
    before: first.type === "create" ? undefined : await read(after),
    after: last.type === "delete" ? undefined : await read(until),
  };
  return { ref, ...versions, size: reader.bytes - bytes };
}
