// The two meta pages at the start of a file. bbolt's commits alternate between them, so one is always intact. The newer
// one with a valid checksum describes the file.
import { fnv64 } from "@keelson/base";
import { headerBytes, pageKinds } from "./page.ts";
import { readU32, readU64, writeU16, writeU32, writeU64 } from "./little-endian.ts";
import { pageBytes, pageBytesMax, pageBytesMin } from "./limits.ts";

const magic = 0xed0c_daed;
const version = 2;
/** The number of bytes that the checksum covers. */
const coveredBytes = 56;
export const metaBytes = headerBytes + coveredBytes + 8;

export interface Meta {
  readonly pageBytes: number;
  /** The page that lists the buckets. */
  readonly root: number;
  /** The number of pages in the file. */
  readonly pages: number;
  readonly transaction: number;
}

/** Parses a meta page. Undefined when it is invalid or was partly written. */
export function readMeta(page: Uint8Array): Meta | undefined {
  const at = headerBytes;
  if (page.length < metaBytes || readU32(page, at) !== magic || readU32(page, at + 4) !== version) return undefined;
  if (fnv64(page.subarray(at, at + coveredBytes)) !== checksumAt(page, at + coveredBytes)) return undefined;
  const size = readU32(page, at + 8);
  if (size < pageBytesMin || size > pageBytesMax) return undefined;
  return {
    pageBytes: size,
    root: readU64(page, at + 16),
    pages: readU64(page, at + 40),
    transaction: readU64(page, at + 48),
  };
}

/**
 * Both meta pages of a new file. They reference no freelist, so bbolt rebuilds it by scanning the pages in use, as etcd
 * does at every start.
 */
export function encodeMetas({ root, pages }: Pick<Meta, "root" | "pages">): Uint8Array {
  const out = new Uint8Array(2 * pageBytes);
  for (const number of [0, 1]) {
    const page = out.subarray(number * pageBytes);
    writeU64(page, 0, number);
    writeU16(page, 8, pageKinds.meta);
    const at = headerBytes;
    writeU32(page, at, magic);
    writeU32(page, at + 4, version);
    writeU32(page, at + 8, pageBytes);
    writeU64(page, at + 16, root);
    page.fill(0xff, at + 32, at + 40);
    writeU64(page, at + 40, pages);
    writeU64(page, at + 48, number);
    const sum = fnv64(page.subarray(at, at + coveredBytes));
    writeU32(page, at + coveredBytes, Number(sum & 0xffff_ffffn));
    writeU32(page, at + coveredBytes + 4, Number(sum >> 32n));
  }
  return out;
}

function checksumAt(bytes: Uint8Array, at: number): bigint {
  return BigInt(readU32(bytes, at)) | (BigInt(readU32(bytes, at + 4)) << 32n);
}
