// Validates a database file before lmdb maps it, since a missing page would kill the process with SIGBUS. The file
// starts with a meta record (MDB_meta in lmdb's mdb.c), and half a page later has the one written after the last flush.
// What that record describes was synced and must be present: the file's length and the roots of its two trees.
import { closeSync, fstatSync, openSync, readSync, statSync } from "node:fs";
import { join } from "node:path";
import { AppError } from "@keelson/base";
import { unwrittenPagesMax } from "./limits.ts";

const headBytes = 160;
const magic = 0xbeefc0de;
const noPage = 0xffff_ffff_ffff_ffffn;
/** Offsets within a meta record: page size, root pages of the two trees, last page, transaction id. */
const offsets = {
  magic: 24,
  pageBytes: 48,
  freeRoot: 88,
  mainRoot: 136,
  lastPage: 144,
  transaction: 152,
} as const;

/** Throws AppError `storage.damaged`; a file that is missing or empty is a new one, unless there is a log that it must index. */
export function requireWholeFile(directory: string, { hasLog = false } = {}): void {
  const path = join(directory, "data.mdb");
  if (hasLog && (statSync(path, { throwIfNoEntry: false })?.size ?? 0) === 0) throw damaged(path);
  let file: number;
  try {
    file = openSync(path, "r");
  } catch {
    return; // lmdb creates the file, or reports why it cannot
  }
  try {
    const { size } = fstatSync(file);
    if (size === 0 || isWhole(file, size)) return;
  } finally {
    closeSync(file);
  }
  throw damaged(path);
}

function damaged(path: string): AppError {
  const text = `${path} is damaged, or only a part of it was copied: restore a backup, or replace the member`;
  return new AppError("storage.damaged", text);
}

function isWhole(file: number, size: number): boolean {
  const first = read(file, 0, headBytes);
  if (first.byteLength < headBytes || first.getUint32(offsets.magic, true) !== magic) return false;
  const flushed = read(file, first.getUint32(offsets.pageBytes, true) / 2, headBytes);
  if (flushed.byteLength < headBytes) return false;
  return flushed.getBigUint64(offsets.transaction, true) === 0n || fits(file, flushed, size);
}

function fits(file: number, head: DataView, size: number): boolean {
  const pageBytes = head.getUint32(offsets.pageBytes, true);
  const lastPage = Number(head.getBigUint64(offsets.lastPage, true));
  if ((lastPage + 1 - unwrittenPagesMax) * pageBytes > size) return false;
  return [offsets.freeRoot, offsets.mainRoot].every((offset) => {
    const page = head.getBigUint64(offset, true);
    if (page === noPage) return true; // an empty tree
    const begin = read(file, Number(page) * pageBytes, pageBytes);
    return begin.byteLength === pageBytes && begin.getBigUint64(0, true) === page; // each page begins with its number
  });
}

function read(file: number, offset: number, length: number): DataView {
  const bytes = new Uint8Array(length);
  return new DataView(bytes.buffer, 0, readSync(file, bytes, 0, length, offset));
}
