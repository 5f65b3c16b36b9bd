// The parts of a segment file: each is a segment of `@keelson/archive` that decodes on its own.
import { createZstd } from "@keelson/adapters/zstd";
import { type ArchivedRevision, decodeSegment, encodeSegment } from "@keelson/archive";
import { assert, messageOf, must } from "@keelson/base";
import { damaged } from "../errors.ts";
import type { TimelineId } from "./names.ts";

export type Part = { readonly first: number; readonly last: number; readonly contents: Uint8Array };

const compression = createZstd();

/** `revisions` are consecutive, and at least one. */
export function encodePart(revisions: readonly ArchivedRevision[], { store }: TimelineId): Part {
  const first = must(revisions[0], "a part has a revision").revision;
  const last = first + revisions.length - 1;
  const isUnbroken = revisions.every(({ revision }, i) => revision === first + i);
  assert(isUnbroken, "the revisions of a part are consecutive", { first, last });
  const label = { clusterId: BigInt(`0x${store}`), after: first - 1, last };
  return { first, last, contents: encodeSegment(revisions, { ...label, compression }) };
}

/** `name` is the file's path or URL. Throws AppError `backup.damaged`. */
export function decodePart(part: Part, { store }: TimelineId, name: string): readonly ArchivedRevision[] {
  const { first, last, contents } = part;
  const options = { name: `its part from revision ${first}`, clusterId: BigInt(`0x${store}`), compression };
  let revisions: readonly ArchivedRevision[];
  try {
    ({ revisions } = decodeSegment(contents, options));
  } catch (error) {
    throw damaged(name, messageOf(error));
  }
  if (revisions.length === last - first + 1 && revisions.every(({ revision }, i) => revision === first + i))
    return revisions;
  throw damaged(name, `it does not hold every revision from ${first} to ${last}`);
}

/** About what a revision takes in memory. */
export function bytesOf({ cause, events }: ArchivedRevision): number {
  const overheadBytes = 200;
  return events.reduce(
    (sum, { kv, prevKv }) => sum + overheadBytes + (kv?.value.length ?? 0) + (prevKv?.value.length ?? 0),
    cause.length,
  );
}
