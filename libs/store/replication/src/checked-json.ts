// A checksum for the small JSON files of a data directory. It is one more field, which release 0.8.0 neither writes nor reads.
import { crc32c, utf8 } from "@keelson/base";

type Fields = Readonly<Record<string, unknown>>;

/** The text of a file with these fields and their checksum. */
export function checkedJson(fields: Fields): string {
  return `${JSON.stringify({ ...fields, checksum: checksumOf(fields) })}\n`;
}

export function hasValidChecksum({ checksum, ...fields }: Fields): boolean {
  return checksum === checksumOf(fields);
}

/** For a file that may lack its checksum. A field that is not among `names` is then the checksum, under a damaged name. */
export function isDamagedJson(fields: Fields, names: readonly string[]): boolean {
  if (fields["checksum"] !== undefined) return !hasValidChecksum(fields);
  return Object.keys(fields).some((name) => !names.includes(name));
}

function checksumOf(fields: Fields): number {
  return crc32c(utf8(JSON.stringify(fields)));
}
