// The HPACK encoder (RFC 7541 §6). A header list says which of its fields to index. A list with only indexed fields is
// encoded once and cached by identity until the table changes. Strings are not Huffman-coded: a repeated field takes
// one byte anyway, and on a fast network the coding costs more than it saves.
import { allocateBytes } from "@keelson/base";
import { DynamicTable } from "./dynamic-table.ts";
import { HeaderField } from "./header-field.ts";
import { defaultTableBytes, encodedListsMax } from "./limits.ts";
import { staticByField, staticByName, staticTable } from "./static-table.ts";

type Pair = readonly [name: string, value: string];

/**
 * An outgoing header list. Reuse instances, since encodings are cached by identity. Values must not have characters
 * above 255.
 */
export class HeaderList {
  /** Fields that repeat across messages; they are added to the dynamic table. */
  readonly lasting: readonly Pair[];
  /** Fields that vary; they are sent as literals. */
  readonly passing: readonly Pair[];
  /** A request's `:path`, if it varies. It is separate because pseudo-headers must come first (§8.3). */
  readonly path: string | undefined;

  constructor(lasting: readonly Pair[], passing: readonly Pair[] = [], path?: string) {
    this.lasting = lasting;
    this.passing = passing;
    this.path = path;
  }
}

/** Enough for the length of any string. */
const integerBytesMax = 10;

export class HpackEncoder {
  readonly #table = new DynamicTable(defaultTableBytes);
  /** Fields in the table by name and value: how many had been inserted before. */
  readonly #inserted = new Map<string, number>();
  #insertions = 0;
  readonly #encoded = new Map<HeaderList, Uint8Array>();
  #lastFields: { readonly fields: readonly Pair[]; readonly epoch: number; readonly bytes: Uint8Array } | undefined;
  /** Capacities to tell the peer with the next block: the smallest since the last one, then the present one (§4.2). */
  #announced: number[] = [];
  /** The block that is being written, and its length. */
  #out = new Uint8Array(512);
  #length = 0;

  /** The peer keeps a table of at most so many bytes (SETTINGS_HEADER_TABLE_SIZE); it is told with the next block. */
  limitTable(bytes: number): void {
    const capacity = Math.min(bytes, defaultTableBytes);
    if (capacity === this.#table.capacity) return;
    this.#table.resize(capacity);
    this.#encoded.clear();
    const smallest = Math.min(capacity, this.#announced[0] ?? capacity);
    this.#announced = smallest === capacity ? [capacity] : [smallest, capacity];
  }

  /** The block of a list. It must be sent, and in the order of encoding. */
  encode(list: HeaderList): Uint8Array {
    const known = this.#encoded.get(list);
    if (known !== undefined) return known;
    const { epoch } = this.#table;
    this.#length = 0;
    const announced = this.#announced.length > 0;
    for (const capacity of this.#announced.splice(0)) this.#integer(0x20, 5, capacity);
    if (list.path !== undefined) this.#literal(0x00, 4, ":path", list.path);
    this.#allLasting(list.lasting);
    for (const [name, value] of list.passing) this.#literal(0x00, 4, name, value);
    const block = allocateBytes(this.#length);
    block.set(this.#out.subarray(0, this.#length));
    if (epoch !== this.#table.epoch) this.#encoded.clear();
    else if (!announced && list.passing.length === 0 && list.path === undefined) this.#remember(list, block);
    return block;
  }

  #remember(list: HeaderList, block: Uint8Array): void {
    if (this.#encoded.size >= encodedListsMax) this.#encoded.clear();
    this.#encoded.set(list, block.slice());
  }

  /** Consecutive requests mostly share these fields, and then need not look each of them up. */
  #allLasting(fields: readonly Pair[]): void {
    const { epoch } = this.#table;
    const last = this.#lastFields;
    if (last?.fields === fields && last.epoch === epoch) {
      this.#reserve(last.bytes.length);
      this.#out.set(last.bytes, this.#length);
      this.#length += last.bytes.length;
      return;
    }
    const start = this.#length;
    for (const [name, value] of fields) this.#lasting(name, value);
    // If the fields have changed the table, this epoch is already out of date.
    this.#lastFields = { fields, epoch, bytes: this.#out.slice(start, this.#length) };
  }

  #lasting(name: string, value: string): void {
    const key = `${name}\0${value}`;
    const index = staticByField.get(key) ?? this.#dynamicIndex(key);
    if (index !== undefined) {
      this.#integer(0x80, 7, index);
      return;
    }
    const field = new HeaderField(name, value);
    // Do not index a field that would evict much of the table.
    if (field.size * 4 > this.#table.capacity) {
      this.#literal(0x00, 4, name, value);
      return;
    }
    this.#literal(0x40, 6, name, value);
    this.#table.insert(field);
    this.#inserted.set(key, this.#insertions++);
    if (this.#inserted.size > 4 * this.#table.count + 64) this.#forgetEvicted();
  }

  #dynamicIndex(key: string): number | undefined {
    const inserted = this.#inserted.get(key);
    if (inserted === undefined) return undefined;
    const age = this.#insertions - 1 - inserted;
    return age < this.#table.count ? staticTable.length + 1 + age : undefined;
  }

  #forgetEvicted(): void {
    for (const [key, inserted] of this.#inserted) {
      if (this.#insertions - 1 - inserted >= this.#table.count) this.#inserted.delete(key);
    }
  }

  #literal(pattern: number, prefixBits: number, name: string, value: string): void {
    const nameIndex = staticByName.get(name) ?? 0;
    this.#integer(pattern, prefixBits, nameIndex);
    if (nameIndex === 0) this.#string(name);
    this.#string(value);
  }

  #string(text: string): void {
    const { length } = text;
    this.#integer(0x00, 7, length);
    this.#reserve(length);
    const out = this.#out;
    const at = this.#length;
    for (let i = 0; i < length; i++) out[at + i] = text.charCodeAt(i);
    this.#length = at + length;
  }

  #reserve(size: number): void {
    if (this.#length + size <= this.#out.length) return;
    const grown = new Uint8Array(2 * (this.#length + size));
    grown.set(this.#out.subarray(0, this.#length));
    this.#out = grown;
  }

  /** §5.1 */
  #integer(pattern: number, prefixBits: number, value: number): void {
    const mask = (1 << prefixBits) - 1;
    this.#reserve(integerBytesMax);
    if (value < mask) {
      this.#out[this.#length++] = pattern | value;
      return;
    }
    this.#out[this.#length++] = pattern | mask;
    let rest = value - mask;
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) this.#out[this.#length++] = (rest & 0x7f) | 0x80;
    this.#out[this.#length++] = rest;
  }
}
