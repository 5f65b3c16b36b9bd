// The JSON at the start of each file's plaintext. It repeats the file's name, so that a file that was renamed, or
// copied from another cluster with the same passphrase, is noticed.
import { AppError, isRecord } from "@keelson/base";
import { damaged } from "../errors.ts";
import { type BackupManifest, checkManifest } from "../manifest.ts";

/** A segment of `@keelson/archive` with the revisions from `first` to `last`. */
export type PartHeader = { readonly first: number; readonly last: number; readonly bytes: number };

/** What ties a segment to the one before it. Legacy segments have none. */
export type SegmentProof = {
  /** The state hash before the first revision, and then that of each revision; 0 where the store no longer had it. */
  readonly hashes: readonly number[];
  /** The runs of members that are known to have had the last revision. */
  readonly runIds: readonly string[];
  /** By revision: it was made at some unknown time between this one and the one that it carries. */
  readonly madeAfterMs: Readonly<Record<string, number>>;
  /** The `contentId` of each meta file that was in force, by the file's name. */
  readonly metas: Readonly<Record<string, string>>;
};

export type SegmentHeader = {
  /** The store's state hash at the last revision; 0 if unknown. */
  readonly stateHash: number;
  /** Granted TTLs in seconds by decimal ID, of the leases that its changes name. */
  readonly leases: Readonly<Record<string, number>>;
  /** The name of the meta file that its writer had written last; empty if none. */
  readonly meta: string;
  /** They follow the header in this order. */
  readonly parts: readonly PartHeader[];
  readonly proof?: SegmentProof | undefined;
};

/** How far a timeline had come. It has gone on if either number is higher now. */
export type Progress = { readonly revision: number; readonly sequence: number };

/** The shipper's wall clock went from `fromMs` to `toMs` when the store was at `revision`; 0: before the timeline. */
export type ClockJump = { readonly revision: number; readonly fromMs: number; readonly toMs: number };

/**
 * What a timeline says about itself. Each meta file and base repeats it, except legacy ones: an older location may hold
 * files without records and proofs.
 */
export type TimelineRecord = {
  /** The store's random ID; empty if its release had none. */
  readonly storeId: string;
  /** The IDs of the stores that it was restored from. */
  readonly ancestors: readonly string[];
  /** Rises with each of the timeline's meta files, so that their order does not depend on a clock. */
  readonly sequence: number;
  /** The timelines that this one succeeds as long as they do not go on, by `timelineKey`. */
  readonly replaces: Readonly<Record<string, Progress>>;
  readonly clockJumps: readonly ClockJump[];
  /** The shipper's `--keep`. */
  readonly keepMs: number;
  /** The runs of members that are known to have had the file's revision. */
  readonly runIds: readonly string[];
  /** A hash of the users, roles and manifest. */
  readonly contentId: string;
};

/** What is not in revisions. */
export type Meta = {
  readonly stateHash: number;
  /** An encoded `storepb.AuthDump`, in base64. */
  readonly auth: string;
  /** Revisions by name. */
  readonly tags: Readonly<Record<string, number>>;
  /** Absent except on machines. */
  readonly manifest?: BackupManifest | undefined;
  /** The store had compacted the revisions after this one, up to the file's, before they could be read. */
  readonly gapAfter?: number | undefined;
  readonly record?: TimelineRecord | undefined;
};

/** The file's name at its location, and its path or URL for messages. */
export type Named = { readonly file: string; readonly name: string };

type Fields = Readonly<Record<string, unknown>>;

/** Throws AppError `backup.damaged` or `backup.foreign`. */
export function parseHeader(text: string, { file, name }: Named): Fields {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw damaged(name, "its header is not JSON");
  }
  if (!isRecord(value) || typeof value["file"] !== "string") throw damaged(name, "its header has no name");
  if (value["file"] === file) return value;
  throw new AppError("backup.foreign", `${name} is foreign: it was written as ${JSON.stringify(value["file"])}`);
}

/** Throws AppError `backup.damaged` unless the parts hold exactly the revisions of `range`. */
export function segmentHeaderOf(fields: Fields, range: Omit<PartHeader, "bytes">, name: string): SegmentHeader {
  const { stateHash, leases, meta, parts } = fields;
  const isValid =
    isCount(stateHash) &&
    isCounts(leases) &&
    Object.keys(leases).every((id) => /^[1-9]\d{0,18}$/.test(id)) &&
    typeof meta === "string" &&
    Array.isArray(parts) &&
    parts.every(isPart);
  if (!isValid) throw damaged(name, "its header is not that of a segment");
  const isUnbroken = parts.every(({ first }, i) => first === (parts[i - 1]?.last ?? range.first - 1) + 1);
  if (!isUnbroken || parts.at(-1)?.last !== range.last) throw damaged(name, "its parts do not match its name");
  const { proof } = fields;
  if (proof !== undefined && !isProof(proof, range)) throw damaged(name, "its hashes do not match its name");
  return { stateHash, leases, meta, parts, proof };
}

/** A base has the header of a meta file, so that it needs no other file. Undefined for a legacy base. */
export function baseMetaOf(fields: Fields, name: string): Meta | undefined {
  return fields["record"] === undefined ? undefined : metaOf(fields, name);
}

/** Throws AppError `backup.damaged`. */
export function metaOf({ stateHash, auth, tags, manifest, gapAfter, record }: Fields, name: string): Meta {
  const isValid =
    isCount(stateHash) &&
    typeof auth === "string" &&
    isCounts(tags) &&
    (gapAfter === undefined || isCount(gapAfter)) &&
    (record === undefined || isTimelineRecord(record));
  if (!isValid) throw damaged(name, "its header is not that of a meta file");
  return {
    stateHash,
    auth,
    tags,
    gapAfter,
    record,
    manifest: manifest === undefined ? undefined : checkManifest(manifest, name),
  };
}

function isProof(value: unknown, { first, last }: Omit<PartHeader, "bytes">): value is SegmentProof {
  if (!isRecord(value)) return false;
  const { hashes, runIds, madeAfterMs, metas } = value;
  const hasHashes = Array.isArray(hashes) && hashes.length === last - first + 2 && hashes.every(isCount);
  return hasHashes && isTexts(runIds) && isCounts(madeAfterMs) && isRecord(metas) && isTexts(Object.values(metas));
}

function isTimelineRecord(value: unknown): value is TimelineRecord {
  if (!isRecord(value)) return false;
  const { storeId, ancestors, sequence, replaces, clockJumps, keepMs, runIds, contentId } = value;
  return (
    isTexts([storeId, contentId]) &&
    isTexts(ancestors) &&
    isTexts(runIds) &&
    isCount(sequence) &&
    isCount(keepMs) &&
    isRecord(replaces) &&
    Object.values(replaces).every(isCounts) &&
    Array.isArray(clockJumps) &&
    clockJumps.every(isCounts)
  );
}

function isTexts(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === "string");
}

function isPart(value: unknown): value is PartHeader {
  if (!isRecord(value)) return false;
  const { first, last, bytes } = value;
  return isCount(first) && isCount(last) && isCount(bytes) && first <= last;
}

function isCounts(value: unknown): value is Readonly<Record<string, number>> {
  return isRecord(value) && Object.values(value).every(isCount);
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
