// `keelson blame`: the change that last set each field of an object.
import { jsonEqual, type JsonObject, type JsonValue } from "@keelson/api";
import { AppError } from "@keelson/base";
import { displayName, type ObjectRef } from "@keelson/findings/object-ref";
import { type Change, changeOf } from "../change.ts";
import { formatPath, type Path, valueAt } from "../diff/path.ts";
import { yamlLines } from "../diff/yaml-lines.ts";
import { mayLackRenewals, renewTimePath } from "../heartbeats.ts";
import { blameExactMax, readBatch } from "../limits.ts";
import { requireNotErased, whyLost } from "../lost-version.ts";
import { keyOfRef } from "../object-keys.ts";
import { withoutBookkeeping } from "../presentation.ts";
import type { LoadedChange, Reader } from "../reader.ts";
import type { Row } from "../revision-index.ts";

export type BlameLine = {
  readonly text: string;
  readonly path: string;
  /** Undefined if the line is older than the history, or than the object's versions that can still be read. */
  readonly revision: number | undefined;
  /** The field's value before that revision; undefined if it had none. */
  readonly before: JsonValue | undefined;
  /**
   * The revision was found by bisection, which misses a change that was taken back later, or it is a renewal of a Lease
   * next to which others have not been kept.
   */
  readonly isApproximate: boolean;
};

export type Blame = {
  readonly object: string;
  readonly lines: readonly BlameLine[];
  /** The changes that the lines name. */
  readonly changes: readonly Change[];
};

/** The object as it is, or as it was last. Throws AppError `history.forbidden` or `history.not-found`. */
export async function lastVersion(reader: Reader, ref: ObjectRef): Promise<JsonObject> {
  await reader.require(ref);
  const object =
    (await reader.get(ref)) ?? (await reader.load([...reader.changesOf(keyOfRef(ref)).take(1)]))[0]?.before;
  if (object !== undefined) return object;
  const where = ref.namespace === "" ? "" : ` in the namespace ${JSON.stringify(ref.namespace)}`;
  throw new AppError(
    "history.not-found",
    `nothing is known of ${displayName(ref)}${where} in the history that is kept`,
  );
}

export async function blame(reader: Reader, ref: ObjectRef, options: { readonly hasStatus: boolean }): Promise<Blame> {
  const object = await lastVersion(reader, ref);
  requireNotErased(ref, object);
  const { after: shown = {} } = await reader.present(ref, { before: undefined, after: object });
  const lines = yamlLines(withoutBookkeeping(shown, options));
  // A line that opens a map or list belongs to the change that added it.
  const origins = await findOrigins(
    reader,
    ref,
    lines.map(({ path, isValue }) => ({ path, isPresence: !isValue })),
  );
  const changes = new Map<number, { readonly change: Change; readonly before: JsonObject | undefined }>();
  for (const { change } of origins.filter((origin) => origin !== undefined)) {
    if (changes.has(change.row.revision)) continue;
    const { before } = await reader.present(ref, change);
    changes.set(change.row.revision, { change: await changeOf(reader, change), before });
  }
  return {
    object: displayName(ref),
    lines: lines.map(({ text, path, isValue }, index) => {
      const origin = origins[index];
      const revision = origin?.change.row.revision;
      const before = isValue ? valueAt(changes.get(revision ?? 0)?.before, path) : undefined;
      const isThinned = jsonEqual(path, renewTimePath) && mayLackRenewals(reader.index, ref, revision ?? Infinity);
      const isApproximate = isThinned || origin?.isApproximate === true;
      return { text, path: formatPath(path), revision, before, isApproximate };
    }),
    changes: [...changes.values()].map(({ change }) => change),
  };
}

/** With `isPresence`, only adding the field counts as changing it. */
export type Field = { readonly path: Path; readonly isPresence?: boolean };

export type Origin = { readonly change: LoadedChange; readonly isApproximate: boolean };

/** For each field, the last change of its value; undefined if that is older than the history. */
export async function findOrigins(
  reader: Reader,
  ref: ObjectRef,
  fields: readonly Field[],
): Promise<readonly (Origin | undefined)[]> {
  const rows = rowsOfLastObject(reader, ref).filter((row) => row.type !== "delete");
  const origins = new Map<Field, Origin>();
  for (const [isInStatusUpdates, some] of Map.groupBy(fields, mayChangeWithStatus))
    await search(
      reader,
      { rows: rows.filter(({ isStatus }) => isInStatusUpdates || !isStatus), fields: some },
      origins,
    );
  return fields.map((field) => origins.get(field));
}

/** A controller can also set labels and annotations through the status subresource. */
function mayChangeWithStatus({ path: [first, second] }: Field): boolean {
  return first === "status" || (first === "metadata" && (second === "annotations" || second === "labels"));
}

async function search(
  reader: Reader,
  { rows, fields }: Omit<Bisection, "now">,
  origins: Map<Field, Origin>,
): Promise<void> {
  let open = fields;
  let at = 0;
  for (; at < Math.min(rows.length, blameExactMax) && open.length > 0; at += readBatch) {
    for (const change of await reader.load(rows.slice(at, at + readBatch))) {
      if (isIncomparable(change)) return;
      for (const field of open)
        if (differs(field, change.before, change.after)) origins.set(field, { change, isApproximate: false });
      open = open.filter((field) => !origins.has(field));
    }
  }
  const [newest] = open.length === 0 ? [] : await reader.load(rows.slice(at, at + 1));
  if (newest !== undefined) await bisect(reader, { rows: rows.slice(at), now: newest.after, fields: open }, origins);
}

type Bisection = {
  /** Newest first. */
  readonly rows: readonly Row[];
  /** The object after the newest of them. */
  readonly now: JsonObject | undefined;
  readonly fields: readonly Field[];
};

async function bisect(reader: Reader, { rows, now, fields }: Bisection, origins: Map<Field, Origin>): Promise<void> {
  if (fields.length === 0 || rows.length === 0) return;
  const middle = Math.floor(rows.length / 2);
  const [change] = await reader.load(rows.slice(middle, middle + 1));
  if (change === undefined || isIncomparable(change))
    return bisect(reader, { rows: rows.slice(0, middle), now, fields }, origins);
  const parts = Map.groupBy(fields, (field) =>
    differs(field, change.after, now) ? "later" : differs(field, change.before, change.after) ? "here" : "earlier",
  );
  for (const field of parts.get("here") ?? []) origins.set(field, { change, isApproximate: true });
  await Promise.all([
    bisect(reader, { rows: rows.slice(0, middle), now, fields: parts.get("later") ?? [] }, origins),
    bisect(reader, { rows: rows.slice(middle + 1), now, fields: parts.get("earlier") ?? [] }, origins),
  ]);
}

/** Beside a lost version every field seems to change. */
function isIncomparable({ before, after }: LoadedChange): boolean {
  return (whyLost(before) ?? whyLost(after)) !== undefined;
}

function differs({ path, isPresence }: Field, before: JsonObject | undefined, after: JsonObject | undefined): boolean {
  const [old, now] = [valueAt(before, path), valueAt(after, path)];
  return isPresence === true ? (old === undefined) !== (now === undefined) : !jsonEqual(old, now);
}

/** The changes of the latest object with this name, newest first, back to its creation. */
export function rowsOfLastObject(reader: Reader, ref: ObjectRef): readonly Row[] {
  const rows: Row[] = [];
  for (const row of reader.changesOf(keyOfRef(ref))) {
    rows.push(row);
    if (row.type === "create") break;
  }
  return rows;
}
