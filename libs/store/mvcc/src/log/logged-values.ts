// The values of a store. Each is one entry of the value log, whatever its size, and the current table and the events hold
// references to it (key-value-bytes.ts). A value is deleted when the event that replaced it is swept.
// No table ever has a value, so none can stay behind in a free page of the database.
//
// The `values` table has two kinds of rows here:
//   0, ID -> 0, replacement    the value is erased: its entry is freed, and readers get the replacement
//   1, key -> reference        while a dump is loaded: the key's last put, until the event that replaced it arrives
import { allocateBytes, concatBytes, crc32c } from "@keelson/base";
import { erasedValue } from "@keelson/wire";
import {
  checksumBeforeValue,
  keyOf,
  type KeyValueFields,
  modRevisionOf,
  referenceTo,
  valueSpan,
  type ValueSpan,
  writeAroundValue,
} from "../key-value-bytes.ts";
import { encodeU64 } from "../row-keys.ts";
import type { Tables } from "../tables.ts";
import type { WideTable } from "../wide-table.ts";
import type { EntryLog } from "./entry-log.ts";

/** Where a dump has a key-value. Its current ones come first, and an event's previous one is loaded before its put. */
type LoadedAs = "current" | "put" | "previous";

export class LoggedValues {
  readonly #log: EntryLog;
  readonly #current: Tables["current"];
  readonly #rows: WideTable;

  constructor(log: EntryLog, { current, values }: Tables) {
    this.#log = log;
    this.#current = current;
    this.#rows = values;
  }

  /** Stores a new value, and returns the ID for its reference. An empty value needs none. */
  put({ value }: KeyValueFields): number | undefined {
    return value.length === 0 ? undefined : this.#log.append(value);
  }

  /** Continues a CRC-32C over the whole key-value that a reference makes with the value that was just put. */
  checksumOfPut(reference: Uint8Array, value: Uint8Array, seed: number): number {
    const span = valueSpan(reference);
    return crc32c(reference, this.#log.continueChecksum(value, checksumBeforeValue(reference, span, seed)), span.end);
  }

  /** The whole key-value for a stored one, whose value must not have been swept. */
  whole(stored: Uint8Array): Uint8Array {
    const span = valueSpan(stored);
    if (!span.isReference) return stored;
    const kv = allocateBytes(span.start + span.length + stored.length - span.end);
    this.#resolve(stored, span, kv, 0);
    return kv;
  }

  /** As `whole`, but writes the key-value to `out[at]`. */
  writeWhole(stored: Uint8Array, out: Uint8Array, at: number): void {
    const span = valueSpan(stored);
    if (span.isReference) this.#resolve(stored, span, out, at);
    else out.set(stored, at);
  }

  /** Deletes the value of a stored key-value. Doing so twice is harmless. */
  delete(stored: Uint8Array): void {
    const { isReference, id } = valueSpan(stored);
    if (isReference && !this.#log.free(id) && this.#isErased(id)) this.#rows.delete(erasedKey(id));
  }

  /** Makes readers get the replacement, unless the value has been swept. */
  erase(reference: Uint8Array, replacement: Uint8Array): void {
    const { id } = valueSpan(reference);
    // Some storages cannot tell an empty row from none, so a byte comes first.
    if (this.#log.free(id) || this.#isErased(id))
      this.#rows.put(erasedKey(id), concatBytes([Uint8Array.of(0), replacement]));
  }

  /**
   * The stored form of a whole key-value from a dump, which has a value up to twice: in its own event, and as a current or a
   * previous one. Both get the same entry. The bytes of a current one are not kept, so they may change.
   */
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

  /** Whether the value of a stored key-value is in the log, and neither swept nor erased. Empty values are not. */
  has(stored: Uint8Array): boolean {
    const { isReference, id } = valueSpan(stored);
    return isReference && this.#log.has(id);
  }

  #resolve(reference: Uint8Array, span: ValueSpan, out: Uint8Array, at: number): void {
    writeAroundValue(reference, span, out, at);
    const isStored = this.#log.copyTo(span.id, out, at + span.start, reference);
    if (!isStored) out.set(this.#erased(span.id, span.length), at + span.start);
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
