// Tells the operator what a damaged entry of the log costs. In a cluster the member is replaced. A store of one has no
// other copy, and a restore loses the latest writes, so it matters whether the store can do without the entry.
import { emptyBytes, text } from "@keelson/base";
import { keyOf, valueSpan } from "../key-value-bytes.ts";
import type { Tables } from "../tables.ts";
import type { LoggedRecords } from "./logged-records.ts";

export const generalAdvice = "replace the member, or restore a backup";

const compaction =
  "write any key, and run `etcdctl compact` with the revision of that write. Leave out --archive until then";

/** Reads the whole index, which is acceptable because damage ends the member. */
export function adviceFor(id: number, { current }: Tables, records: LoggedRecords): string {
  if (records.hasPiece(id)) return generalAdvice;
  const ofOne = "Replace the member. A store of one needs no restore: start it again, and within 30 seconds";
  for (const { value } of current.range(emptyBytes, undefined)) {
    const span = valueSpan(value);
    if (!span.isReference || span.id !== id) continue;
    const key = JSON.stringify(text(keyOf(value)));
    return `the value of the key ${key} is lost. ${ofOne} put or delete that key. Then ${compaction}`;
  }
  return `only a past value is lost, and a compaction keeps every current key. ${ofOne} ${compaction}`;
}
