// The two meta pages at the start of a file. bbolt's commits alternate between them, so one is always intact. The newer
// one with a valid checksum describes the file.
import { fnv64 } from "@keelson/base";
import { headerBytes, pageKinds } from "./page.ts";
import { readU64, viewOf, writeU64 } from "./little-endian.ts";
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
  const view = viewOf(page);
  const at = headerBytes;
  if (page.length < metaBytes || view.getUint32(at, true) !== magic || view.getUint32(at + 4, true) !== version)
    return undefined;
  if (fnv64(page.subarray(at, at + coveredBytes)) !== view.getBigUint64(at + coveredBytes, true)) return undefined;
  const size = view.getUint32(at + 8, true);
  if (size < pageBytesMin || size > pageBytesMax) return undefined;
  return {
    pageBytes: size,
    root: readU64(view, at + 16),
    pages: readU64(view, at + 40),
    transaction: readU64(view, at + 48),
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
    const view = viewOf(page);
    writeU64(view, 0, number);
    view.setUint16(8, pageKinds.meta, true);
    const at = headerBytes;
    view.setUint32(at, magic, true);
    view.setUint32(at + 4, version, true);
    view.setUint32(at + 8, pageBytes, true);
    writeU64(view, at + 16, root);
    page.fill(0xff, at + 32, at + 40);
    writeU64(view, at + 40, pages);
    writeU64(view, at + 48, number);
    view.setBigUint64(at + coveredBytes, fnv64(page.subarray(at, at + coveredBytes)), true);
  }
  return out;
}
