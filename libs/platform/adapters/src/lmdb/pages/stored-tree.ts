// Reads the rows of one committed tree. Every page that it uses has the checksum that tree-checker.ts has recorded, so it
// returns each row of that commit and no other, or throws DamageError.
import { allocateBytes, emptyBytes, must } from "@keelson/base";
import type { Change } from "../change-layer.ts";
import { nodeFlags, type Page, readU64 } from "./page.ts";
import type { CheckedPage, PageFile } from "./page-file.ts";
import { checksumInPage } from "./row-checksum.ts";

/** The rows from <= key < to. A missing bound is none. */
export interface Bounds {
  readonly from?: Uint8Array | undefined;
  readonly to?: Uint8Array | undefined;
  readonly reverse?: boolean | undefined;
}

/** The nodes of a leaf from the index `start` to before `end`. */
type Span = { readonly leaf: CheckedPage; readonly start: number; readonly end: number };

/** Up to this length, a loop copies faster than a view. */
const shortBytes = 64;

/** It may be read while a read transaction holds its commit. Results are copies. */
export class StoredTree {
  /** The seed of its rows' checksums. */
  readonly seed: number;
  /** Undefined if it is empty. */
  readonly root: CheckedPage | undefined;
  readonly #file: PageFile;

  constructor(file: PageFile, root: CheckedPage | undefined, seed: number) {
    this.#file = file;
    this.root = root;
    this.seed = seed;
  }

  get rowSum(): number {
    return this.root?.rowSum ?? 0;
  }

  /** The transaction that has last changed it. */
  get transaction(): number {
    return this.root === undefined ? 0 : this.#file.page(this.root).transaction;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#find(key, valueOf);
  }

  has(key: Uint8Array): boolean {
    return this.#find(key, () => true) === true;
  }

  /** The checksum of the key's row; 0 if it has none. */
  checksumOf(key: Uint8Array): number {
    const checksum = this.#find(key, (_, leaf, page, node) => {
      if (page.flagsOf(node) === nodeFlags.overflow) return overflowOf(leaf, page, node).rowSum;
      const keyEnd = page.keyEnd(node);
      return checksumInPage(this.seed, page.bytes, page.keyStart(node), keyEnd, keyEnd + page.valueLength(node));
    });
    return checksum ?? 0;
  }

  count(bounds: Bounds): number {
    let count = 0;
    for (const { start, end } of this.#spans(this.root, bounds)) count += end - start;
    return count;
  }

  *rows(bounds: Bounds = {}, { keysOnly = false } = {}): Generator<Change, void> {
    for (const { leaf, start, end } of this.#spans(this.root, bounds)) {
      for (let i = start; i < end; i++) {
        const page = this.#file.page(leaf); // the caller's own reads may have evicted it
        const node = page.node(bounds.reverse === true ? start + end - 1 - i : i);
        const key = copy(page.bytes, page.keyStart(node), page.keyEnd(node));
        yield [key, keysOnly ? emptyBytes : valueOf(this.#file, leaf, page, node)];
      }
    }
  }

  /** A faster `rows` for the values alone, in ascending order. It ends when `visitor` returns false. */
  visit(bounds: Omit<Bounds, "reverse">, visitor: (value: Uint8Array) => boolean): void {
    for (const { leaf, start, end } of this.#spans(this.root, bounds)) {
      for (let i = start; i < end; i++) {
        const page = this.#file.page(leaf);
        if (!visitor(valueOf(this.#file, leaf, page, page.node(i)))) return;
      }
    }
  }

  #find<T>(key: Uint8Array, read: (file: PageFile, leaf: CheckedPage, page: Page, node: number) => T): T | undefined {
    let checked = this.root;
    while (checked?.kind === "branch") checked = checked.children[childFor(this.#file.page(checked), key)];
    if (checked === undefined) return undefined;
    const page = this.#file.page(checked);
    const index = page.search(key, 0);
    return index < 0 ? undefined : read(this.#file, checked, page, page.node(index));
  }

  *#spans(checked: CheckedPage | undefined, { from, to, reverse }: Bounds): Generator<Span, void> {
    if (checked === undefined) return;
    const page = this.#file.page(checked);
    if (checked.kind === "leaf") {
      const start = from === undefined ? 0 : firstNodeFrom(page, from);
      const end = to === undefined ? page.nodeCount : firstNodeFrom(page, to);
      if (start < end) yield { leaf: checked, start, end };
      return;
    }
    const first = from === undefined ? 0 : childFor(page, from);
    const last = to === undefined ? page.nodeCount - 1 : childFor(page, to);
    for (let i = first; i <= last; i++) {
      const at = reverse === true ? first + last - i : i;
      const bounds = { from: at === first ? from : undefined, to: at === last ? to : undefined, reverse };
      yield* this.#spans(checked.children[at], bounds);
    }
  }
}

/** The index of the child of a branch under which the key belongs. */
function childFor(branch: Page, key: Uint8Array): number {
  const index = branch.search(key, 1);
  return index < 0 ? ~index - 1 : index;
}

function firstNodeFrom(leaf: Page, key: Uint8Array): number {
  const index = leaf.search(key, 0);
  return index < 0 ? ~index : index;
}

function valueOf(file: PageFile, leaf: CheckedPage, page: Page, node: number): Uint8Array {
  const length = page.valueLength(node);
  if (page.flagsOf(node) === nodeFlags.overflow) return file.read(overflowOf(leaf, page, node), allocateBytes(length));
  return copy(page.bytes, page.keyEnd(node), page.keyEnd(node) + length);
}

function overflowOf(leaf: CheckedPage, page: Page, node: number): CheckedPage {
  const first = readU64(page.bytes, page.keyEnd(node));
  return must(
    leaf.children.find(({ number }) => number === first),
    "a checked leaf knows its overflow values",
  );
}

function copy(bytes: Uint8Array, start: number, end: number): Uint8Array {
  const out = allocateBytes(end - start);
  if (end - start > shortBytes) out.set(bytes.subarray(start, end));
  else for (let i = start; i < end; i++) out[i - start] = bytes[i] as number;
  return out;
}
