// The meta records of data.mdb (MDB_meta in mdb.c), each of which describes one commit. Transaction N writes the one in page
// N % 2. Half a page after the first is a third, for the last commit that was synced.
import { closeSync, fstatSync, openSync, readSync, statSync } from "node:fs";
import { transactionsMax, unsyncedBytesMax, unwrittenPagesMax } from "../limits.ts";
import { readTreeRecord, readU64, type TreeRecord } from "./page.ts";
import { damagedDatabase, type PageFile } from "./page-file.ts";

export interface MetaRecord {
  readonly pageBytes: number;
  readonly free: TreeRecord;
  readonly main: TreeRecord;
  readonly lastPage: number;
  readonly transaction: number;
}

/** From the start of a record's page. */
const offsets = { pageFlags: 18, magic: 24, version: 28, free: 48, main: 96, lastPage: 144, transaction: 152 } as const;
const recordBytes = 160;
const stamp = { pageFlags: 8, magic: 0xbeefc0de, version: 2 } as const;
/** The free tree has integer keys. Its flags also hold options of the environment, of which these vary. */
const freeFlags = { required: 0x8, optional: 0x1800 } as const;

/**
 * Checks what lmdb reads when it opens the file, because lmdb-js can crash if that fails. A file that is missing or empty is
 * a new one, unless it `mustExist`. Throws DamageError.
 */
export function checkBeforeOpening(path: string, { mustExist }: { readonly mustExist: boolean }): void {
  if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) === 0) {
    if (mustExist) throw damagedDatabase("it is missing or empty");
    return;
  }
  const file = openSync(path, "r");
  try {
    const { size } = fstatSync(file);
    const read = (position: number): Uint8Array => {
      const bytes = new Uint8Array(recordBytes);
      if (readSync(file, bytes, 0, recordBytes, position) < recordBytes)
        throw damagedDatabase(`it has only ${size} bytes`);
      return bytes;
    };
    const first = read(0);
    const { pageBytes } = decode(first);
    if (!hasStamp(first) || !Number.isInteger(Math.log2(pageBytes)) || pageBytes < 2 * recordBytes)
      throw damagedDatabase("it does not begin like a database");
    if (size < 2 * pageBytes) throw damagedDatabase(`it has only ${size} bytes`);
    const synced = decode(read(pageBytes / 2));
    const records = [decode(first), decode(read(pageBytes)), ...(synced.transaction === 0 ? [] : [synced])];
    if (!records.every((record) => isPlausible(record, pageBytes, size)))
      throw damagedDatabase("a meta record is malformed");
  } finally {
    closeSync(file);
  }
}

/** The record of the last commit, of an open environment in which none is under way. Throws DamageError. */
export function readMetaRecord(file: PageFile): MetaRecord {
  const { pageBytes, size } = file;
  const records = [0, 1].map((page) => {
    const bytes = new Uint8Array(recordBytes);
    file.readUnchecked(bytes, page * pageBytes);
    return decode(bytes);
  });
  const last = Math.max(...records.map(({ transaction }) => transaction));
  const record = records[last % 2];
  if (record?.transaction !== last || !isPlausible(record, pageBytes, size))
    throw file.damaged("a meta record is malformed");
  const bytes = (record.lastPage + 1) * pageBytes;
  if (size < bytes - unwrittenPagesMax * pageBytes) throw file.damaged(`it has ${size} bytes instead of ${bytes}`);
  return record;
}

function decode(bytes: Uint8Array): MetaRecord {
  return {
    pageBytes: new DataView(bytes.buffer).getUint32(offsets.free, true),
    free: readTreeRecord(bytes, offsets.free),
    main: readTreeRecord(bytes, offsets.main),
    lastPage: readU64(bytes, offsets.lastPage),
    transaction: readU64(bytes, offsets.transaction),
  };
}

function hasStamp(bytes: Uint8Array): boolean {
  const view = new DataView(bytes.buffer);
  return (
    view.getUint16(offsets.pageFlags, true) === stamp.pageFlags &&
    view.getUint32(offsets.magic, true) === stamp.magic &&
    view.getUint16(offsets.version, true) === stamp.version
  );
}

/** After a power loss, a record that was not synced may describe more pages than the file has. */
function isPlausible(record: MetaRecord, pageBytes: number, fileBytes: number): boolean {
  return (
    record.pageBytes === pageBytes &&
    (record.free.flags & ~freeFlags.optional) === freeFlags.required &&
    record.main.flags === 0 &&
    record.transaction < transactionsMax &&
    record.lastPage > 0 &&
    record.lastPage * pageBytes <= fileBytes + unsyncedBytesMax
  );
}
