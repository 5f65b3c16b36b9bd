// The JSON at the start of each file's plaintext. It repeats the file's name, so that a file that was renamed, or
// copied from another cluster with the same passphrase, is noticed.
import { AppError } from "@keelson/base";
import { damaged } from "../errors.ts";
import { type BackupManifest, checkManifest, isRecord } from "../manifest.ts";

/** A segment of `@keelson/archive` with the revisions from `first` to `last`. */
export type PartHeader = { readonly first: number; readonly last: number; readonly bytes: number };

export type SegmentHeader = {
  /** The store's state hash at the last revision; 0 if unknown. */
  readonly stateHash: number;
  /** Granted TTLs in seconds by decimal ID, of the leases that its changes name. */
  readonly leases: Readonly<Record<string, number>>;
  /** The name of the meta file that its writer had written last; empty if none. */
  readonly meta: string;
  /** They follow the header in this order. */
  readonly parts: readonly PartHeader[];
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
  return { stateHash, leases, meta, parts };
}

/** Throws AppError `backup.damaged`. */
export function metaOf({ stateHash, auth, tags, manifest, gapAfter }: Fields, name: string): Meta {
  const isValid =
    isCount(stateHash) && typeof auth === "string" && isCounts(tags) && (gapAfter === undefined || isCount(gapAfter));
  if (!isValid) throw damaged(name, "its header is not that of a meta file");
  return {
    stateHash,
    auth,
    tags,
    gapAfter,
    manifest: manifest === undefined ? undefined : checkManifest(manifest, name),
  };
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
