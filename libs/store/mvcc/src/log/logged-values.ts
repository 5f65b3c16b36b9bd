// The values of data format 4. Each is one entry of the log, whatever its size, and a reference holds the entry's ID.
// No table ever has a value, so none can stay behind in a free page of the database.
//
// The `values` table has two kinds of rows here:
//   0, ID -> 0, replacement    the value is erased: its entry is freed, and readers get the replacement
//   1, key -> reference        while a dump is loaded: the key's last put, until the event that replaced it arrives
import { concatBytes } from "@keelson/base";
import { erasedValue } from "@keelson/wire";
import { encodeKeyDelta } from "../delta.ts";
import {
  keyOf,
  type KeyValueFields,
  modRevisionOf,
  referenceTo,
  valueSpan,
  type ValueSpan,
} from "../key-value-bytes.ts";
import { loggedSegmentBytes } from "../limits.ts";
import { encodeU64 } from "../row-keys.ts";
import type { Tables } from "../tables.ts";
import type { LoadedAs, ValueStore } from "../value-store.ts";
import type { WideTable } from "../wide-table.ts";
import type { EntryLog } from "./entry-log.ts";

export class LoggedValues implements ValueStore {
  readonly segmentBytes = loggedSegmentBytes;
  readonly encodePrevious = encodeKeyDelta;
  readonly #log: EntryLog;
  readonly #current: Tables["current"];
  readonly #rows: WideTable;

  constructor(log: EntryLog, { current, values }: Tables) {
    this.#log = log;
    this.#current = current;
    this.#rows = values;
  }

  put({ value }: KeyValueFields): number | undefined {
    return value.length === 0 ? undefined : this.#log.append(value);
  }

  copyTo(_reference: Uint8Array, { id, length }: ValueSpan, out: Uint8Array, at: number): void {
    out.set(this.#log.read(id) ?? this.#erased(id, length), at);
  }

  delete(stored: Uint8Array): void {
    const { isReference, id } = valueSpan(stored);
    if (isReference && !this.#log.free(id) && this.#isErased(id)) this.#rows.delete(erasedKey(id));
  }

  erase(reference: Uint8Array, replacement: Uint8Array): void {
    const { id } = valueSpan(reference);
    // Some storages cannot tell an empty row from none, so a byte comes first.
    if (this.#log.free(id) || this.#isErased(id))
      this.#rows.put(erasedKey(id), concatBytes([Uint8Array.of(0), replacement]));
  }

  /** A dump has a value up to twice: in its own event, and as a current or a previous one. Both get the same entry. */
  load(kv: Uint8Array, role: LoadedAs): Uint8Array {
    const { start, length } = valueSpan(kv);
    if (length === 0) return role === "current" ? new Uint8Array(kv) : kv;
    const append = (): Uint8Array => referenceTo(kv, this.#log.append(kv.subarray(start, start + length)));
    if (role === "current") return append();
    const key = keyOf(kv);
    const known = role === "put" ? this.#current.get(key) : this.#rows.get(lastPutKey(key));
    if (known !== undefined && modRevisionOf(known) === modRevisionOf(kv)) {
      if (role === "previous") this.#rows.delete(lastPutKey(key));
      return known;
    }
    const reference = append();
    if (role === "put") this.#rows.put(lastPutKey(key), reference);
    return reference;
  }

  /** A reference is short, so a deletion's event keeps it as it is. */
  keptByDeletion(stored: Uint8Array): Uint8Array {
    return stored;
  }

  rejoined(kept: Uint8Array): Uint8Array {
    return kept;
  }

  #isErased(id: number): boolean {
    return this.#rows.get(erasedKey(id)) !== undefined;
  }

  #erased(id: number, length: number): Uint8Array {
    const row = this.#rows.get(erasedKey(id)) ?? this.#log.missing(id);
    return erasedValue(length, row.subarray(1));
  }
}

function erasedKey(id: number): Uint8Array {
  return concatBytes([Uint8Array.of(0), encodeU64(id)]);
}

function lastPutKey(key: Uint8Array): Uint8Array {
  return concatBytes([Uint8Array.of(1), key]);
}
