// The large values of data format 3. The `values` table holds a value under its mod revision and key. New rows come last
// in the table, so writing them dirties no old pages.
import { allocateBytes, assert, equalBytes } from "@keelson/base";
import { erasedValue } from "@keelson/wire";
import {
  copyOfKey,
  keyOf,
  type KeyValueFields,
  modRevisionOf,
  referenceTo,
  valueSpan,
  type ValueSpan,
} from "../key-value-bytes.ts";
import {
  inlineRecordSteps,
  leafRowBytesMax,
  movedValueBytesMin,
  pageBytes,
  pageHeadBytes,
  rowSegmentBytes,
  separateValueBytesMin,
} from "./limits.ts";
import { writeNumber } from "../row-keys.ts";
import type { StepSize } from "../steps.ts";
import { encodeDelta } from "./value-delta.ts";
import { type LoadedAs, type ValueStore, whole } from "../value-store.ts";
import type { WideTable } from "../wide-table.ts";

/** What names a value's rows. */
type ValueName = Pick<KeyValueFields, "key" | "modRevision">;

export class ValueRows implements ValueStore {
  readonly segmentBytes = rowSegmentBytes;
  readonly encodePrevious = encodeDelta;
  readonly #rows: WideTable;
  readonly #inlineRecordBytes: number;

  constructor(rows: WideTable, stepSize: StepSize) {
    this.#inlineRecordBytes = inlineRecordSteps * stepSize.bytes;
    this.#rows = rows;
  }

  put(kv: KeyValueFields): number | undefined {
    if (kv.value.length < separateValueBytesMin) return undefined;
    this.#store(kv, kv.value);
    return 0;
  }

  copyTo(reference: Uint8Array, { length }: ValueSpan, out: Uint8Array, at: number): void {
    const { key, modRevision } = nameOf(reference);
    let read = this.#rows.copyTo(valueKey(modRevision, "head", key), out, at);
    if (read < length) read += this.#rows.copyTo(valueKey(modRevision, "tail", key), out, at + read);
    assert(read === length, "a reference has its whole value", { modRevision, length, read });
  }

  delete(stored: Uint8Array): void {
    const { length, isReference } = valueSpan(stored);
    if (!isReference) return;
    const { key, modRevision } = nameOf(stored);
    this.#rows.delete(valueKey(modRevision, "head", key));
    if (headLength(length, key.length) < length) this.#rows.delete(valueKey(modRevision, "tail", key));
  }

  erase(reference: Uint8Array, replacement: Uint8Array): void {
    if (!this.#has(reference)) return;
    const { start, length } = valueSpan(reference);
    const erased = erasedValue(length, replacement);
    if (!equalBytes(erased, whole(this, reference).subarray(start, start + length)))
      this.#store(nameOf(reference), erased);
  }

  load(given: Uint8Array, role: LoadedAs): Uint8Array {
    const kv = role === "current" ? new Uint8Array(given) : given;
    const { start, length } = valueSpan(kv);
    if (length < separateValueBytesMin) return kv;
    if (!this.#has(kv)) this.#store(nameOf(kv), kv.subarray(start, start + length));
    return referenceTo(kv);
  }

  /** In a record that is long already, a small value gets rows of its own too. The sweep deletes them like any other. */
  keptByDeletion(stored: Uint8Array, recordBytes: number): Uint8Array {
    if (recordBytes < this.#inlineRecordBytes) return stored;
    const { start, length, isReference } = valueSpan(stored);
    if (isReference || length < movedValueBytesMin) return stored;
    this.#store(nameOf(stored), stored.subarray(start, start + length));
    return referenceTo(stored);
  }

  rejoined(kept: Uint8Array): Uint8Array {
    if (valueSpan(kept).length >= separateValueBytesMin) return kept;
    const stored = whole(this, kept);
    this.delete(kept);
    return stored;
  }

  /** False once the value of this key-value has been swept. */
  #has(kv: Uint8Array): boolean {
    return this.#rows.get(valueKey(modRevisionOf(kv), "head", keyOf(kv))) !== undefined;
  }

  /**
   * Stores a value without copying it. The storage rounds a large row up to whole pages, so the bytes beyond the last
   * full page go into a second row, which shares its page with others.
   */
  #store({ key, modRevision }: ValueName, value: Uint8Array): void {
    const head = headLength(value.length, key.length);
    this.#rows.put(valueKey(modRevision, "head", key), value.subarray(0, head));
    if (head < value.length) this.#rows.put(valueKey(modRevision, "tail", key), value.subarray(head));
  }
}

function headLength(length: number, keyLength: number): number {
  const tail = (length + pageHeadBytes) % pageBytes;
  return tail < length && keyLength + tail <= leafRowBytesMax ? length - tail : length;
}

function nameOf(kv: Uint8Array): ValueName {
  return { key: copyOfKey(kv), modRevision: modRevisionOf(kv) };
}

/** Key of one of the rows of a large value: its mod revision, a byte for the part, and its key. */
function valueKey(revision: number, part: "head" | "tail", key: Uint8Array): Uint8Array {
  const out = writeNumber(allocateBytes(9 + key.length), revision, 8);
  out[8] = part === "head" ? 0 : 1;
  out.set(key, 9);
  return out;
}
