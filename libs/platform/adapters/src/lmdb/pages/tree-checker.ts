// Checks the pages of lmdb's trees, and remembers a checksum for each. A page is accepted if lmdb can work on it without
// crashing, and if a search finds each of its rows. Whether those are the right rows is told by their sum (row-checksum.ts).
//
// lmdb never changes a page that a read transaction can reach. So while the last checked version is held, a page that has
// the same number and the same place in the next version is the same page, and only new pages are read.
import { crc32c, emptyBytes } from "@keelson/base";
import { checkedPagesPerStep, treeDepthMax } from "../limits.ts";
import type { MetaRecord } from "./meta-records.ts";
import {
  nodeFlags,
  nodeHeaderBytes,
  overflowPointerBytes,
  Page,
  pageFlags,
  pageHeaderBytes,
  readU64,
  treeRecordBytes,
  type TreeRecord,
} from "./page.ts";
import type { CheckedPage, PageFile } from "./page-file.ts";
import { checksumInPage } from "./row-checksum.ts";

/** A table holds the store's rows, the main tree has a record for each table, and the free tree lists unused pages. */
export type TreeKind = "table" | "main" | "free";

interface Tree {
  readonly kind: TreeKind;
  readonly seed: number;
  readonly meta: MetaRecord;
}

/** Where a page is in its tree. Its keys are from `low` on, and below `high`. An empty bound is none. */
interface Position {
  readonly number: number;
  /** 1 for a leaf. */
  readonly height: number;
  readonly low: Uint8Array;
  readonly high: Uint8Array;
  readonly place: number;
}

const noChildren: readonly CheckedPage[] = [];

/** Its methods throw DamageError. */
export class TreeChecker {
  /** By number: the pages of the last checked version, and during a check also those of the next. */
  readonly pages = new Map<number, CheckedPage>();
  /** How many pages of the file they take. */
  pageCount = 0;
  readonly #file: PageFile;
  #check = 0;
  #pagesInStep = 0;

  constructor(file: PageFile) {
    this.#file = file;
  }

  /** Call it before the first tree of a version. */
  begin(): void {
    this.#check++;
  }

  /** Returns the root; undefined if the tree is empty. */
  *check({ root, depth }: TreeRecord, tree: Tree): Generator<void, CheckedPage | undefined> {
    if ((root === undefined) !== (depth === 0) || depth > treeDepthMax)
      throw this.#file.damaged(`a tree has the depth ${depth}`);
    if (root === undefined) return undefined;
    const position = { number: root, height: depth, low: emptyBytes, high: emptyBytes, place: tree.seed + depth };
    return (
      this.#known(root, position.place) ??
      (depth === 1 ? this.#leaf(position, tree) : yield* this.#branch(position, tree))
    );
  }

  /** Call it for each root of the version before, after the last tree of the new one. */
  forgetReplaced(page: CheckedPage): void {
    if (page.lastCheck === this.#check) return;
    this.pageCount -= page.pageCount;
    if (this.pages.get(page.number) === page) this.pages.delete(page.number);
    for (const child of page.children) this.forgetReplaced(child);
  }

  *#branch(position: Position, tree: Tree): Generator<void, CheckedPage> {
    // It must outlive the reads of its children, so it is not in the cache.
    const page = new Page(this.#file.pageBytes);
    this.#requireInFile(position.number, 1, tree);
    this.#file.readUnchecked(page.bytes, position.number * page.bytes.length);
    this.#checkLayout(page, position, tree);
    const height = position.height - 1;
    const children: CheckedPage[] = [];
    for (let i = 0, { low } = position; i < page.nodeCount; i++) {
      const high = i + 1 < page.nodeCount ? keyAt(page, i + 1) : position.high;
      const place = crc32c(high, crc32c(low, tree.seed + height) + low.length) | 0;
      const child = { number: page.child(page.node(i)), height, low, high, place };
      children.push(
        this.#known(child.number, place) ?? (height === 1 ? this.#leaf(child, tree) : yield* this.#branch(child, tree)),
      );
      low = high;
      if (this.#pagesInStep < checkedPagesPerStep) continue;
      this.#pagesInStep = 0;
      yield;
    }
    const rowSum = children.reduce((sum, child) => (sum + child.rowSum) | 0, 0);
    return this.#remember("branch", position, page.bytes, { rowSum, children });
  }

  #leaf(position: Position, tree: Tree): CheckedPage {
    this.#requireInFile(position.number, 1, tree);
    const page = this.#file.pageUnchecked(position.number);
    this.#checkLayout(page, position, tree);
    let rowSum = 0;
    let children = noChildren;
    for (let i = 0; i < page.nodeCount; i++) {
      const node = page.node(i);
      const keyEnd = page.keyEnd(node);
      const isOverflow = page.flagsOf(node) === nodeFlags.overflow;
      const end = isOverflow ? keyEnd : keyEnd + page.valueLength(node);
      let checksum = checksumInPage(tree.seed, page.bytes, page.keyStart(node), keyEnd, end);
      if (isOverflow) {
        const value = this.#overflow(page, node, checksum, tree);
        children = [...children, value];
        checksum = value.rowSum;
      }
      rowSum = (rowSum + checksum) | 0;
    }
    const checked = this.#remember("leaf", position, page.bytes, { rowSum, children });
    this.#file.keepLast(checked);
    return checked;
  }

  /** `place` is the checksum of the key, so that of the value is the whole row's. */
  #overflow(leaf: Page, node: number, place: number, tree: Tree): CheckedPage {
    const [number = 0, transaction = 0, pageCount = 0] = [0, 8, 16].map((at) =>
      readU64(leaf.bytes, leaf.keyEnd(node) + at),
    );
    const length = leaf.valueLength(node);
    const { pageBytes } = this.#file;
    this.#requireInFile(number, pageCount, tree);
    if (transaction > tree.meta.transaction || pageHeaderBytes + length > pageCount * pageBytes)
      throw this.#malformed(leaf.number, "a wrong pointer to a value");
    const before = this.pages.get(number);
    const known = before?.length === length && before.pageCount === pageCount ? this.#known(number, place) : undefined;
    if (known !== undefined) return known;
    const header = new Page(pageHeaderBytes);
    this.#file.readUnchecked(header.bytes, number * pageBytes);
    this.#checkHeader(header, number, pageFlags.overflow, tree);
    if (header.lower + header.upper * 2 ** 16 !== pageCount) throw this.#malformed(number, "a wrong number of pages");
    const value = new Uint8Array(length);
    this.#file.readUnchecked(value, number * pageBytes + pageHeaderBytes);
    return this.#remember("overflow", { number, place }, value, { pageCount });
  }

  #checkHeader(page: Page, number: number, flags: number, { meta }: Tree): void {
    // lmdb would take a page of a later transaction for one that it may change in place.
    if (page.number !== number || page.flags !== flags || page.transaction > meta.transaction)
      throw this.#malformed(number, "a wrong header");
  }

  /** The nodes fill the end of the page exactly, and their keys ascend within its bounds. */
  #checkLayout(page: Page, { number, height, low, high }: Position, tree: Tree): void {
    const isLeaf = height === 1;
    this.#checkHeader(page, number, isLeaf ? pageFlags.leaf : pageFlags.branch, tree);
    const { bytes, lower, nodeCount } = page;
    const nodesStart = pageHeaderBytes + page.upper;
    if (lower % 2 !== 0 || lower > page.upper || nodesStart > bytes.length || (!isLeaf && nodeCount === 0))
      throw this.#malformed(number, "wrong bounds");
    const precedes = tree.kind === "free" ? precedesAsNumber : precedesAsBytes;
    let nodeBytes = 0;
    for (let i = 0, before = 0; i < nodeCount; i++) {
      const node = page.node(i);
      const end =
        node + nodeHeaderBytes > bytes.length
          ? Infinity
          : page.keyEnd(node) + (isLeaf ? bytesAfterKey(page, node, tree) : 0);
      if (node % 2 !== 0 || node < nodesStart || end > bytes.length) throw this.#malformed(number, "a malformed node");
      nodeBytes += end - node + (end % 2);
      if (i === 0 && !isLeaf) continue; // the first key of a branch is not used
      const start = page.keyStart(node);
      const keyEnd = page.keyEnd(node);
      const isAfterLast =
        before === 0
          ? low.length === 0 || !precedes(bytes, start, keyEnd, low, 0, low.length)
          : precedes(bytes, page.keyStart(before), page.keyEnd(before), bytes, start, keyEnd);
      const isBeforeHigh =
        i + 1 < nodeCount || high.length === 0 || precedes(bytes, start, keyEnd, high, 0, high.length);
      if (start === keyEnd || !isAfterLast || !isBeforeHigh) throw this.#malformed(number, "keys out of order");
      before = node;
    }
    if (nodesStart + nodeBytes !== bytes.length) throw this.#malformed(number, "wrong bounds");
  }

  #requireInFile(number: number, pageCount: number, { meta }: Tree): void {
    if (number < firstTreePage || number + pageCount - 1 > meta.lastPage)
      throw this.#file.damaged(`a tree has page ${number}, which is outside the database`);
  }

  #known(number: number, place: number): CheckedPage | undefined {
    const page = this.pages.get(number);
    if (page?.place !== (place | 0)) return undefined;
    page.lastCheck = this.#check;
    return page;
  }

  #remember(
    kind: CheckedPage["kind"],
    { number, place }: Pick<Position, "number" | "place">,
    bytes: Uint8Array,
    { rowSum, children = noChildren, pageCount = 1 }: Partial<Pick<CheckedPage, "rowSum" | "children" | "pageCount">>,
  ): CheckedPage {
    const checksum = crc32c(bytes, place) | 0;
    const page: CheckedPage = {
      kind,
      number: number | 0,
      pageCount: pageCount | 0,
      length: bytes.length,
      place: place | 0,
      checksum,
      rowSum: rowSum ?? checksum,
      children,
      lastCheck: this.#check,
      cached: undefined,
    };
    this.pages.set(page.number, page);
    this.pageCount += pageCount;
    this.#pagesInStep += pageCount;
    return page;
  }

  #malformed(number: number, what: string): Error {
    return this.#file.damaged(`page ${number} has ${what}`);
  }
}

/** The pages before it hold the meta records. */
export const firstTreePage = 2;

function keyAt(page: Page, index: number): Uint8Array {
  const node = page.node(index);
  return page.bytes.subarray(page.keyStart(node), page.keyEnd(node));
}

/** The bytes that a leaf's node has for its value; Infinity if this kind of tree has no such node. */
function bytesAfterKey(page: Page, node: number, { kind }: Tree): number {
  const flags = page.flagsOf(node);
  const length = page.valueLength(node);
  if (kind === "main") return flags === nodeFlags.tree && length === treeRecordBytes ? length : Infinity;
  if (flags === nodeFlags.overflow) return overflowPointerBytes;
  return flags === 0 ? length : Infinity;
}

function precedesAsBytes(
  a: Uint8Array,
  aStart: number,
  aEnd: number,
  b: Uint8Array,
  bStart: number,
  bEnd: number,
): boolean {
  const shared = Math.min(aEnd - aStart, bEnd - bStart);
  for (let i = 0; i < shared; i++) {
    const difference = (a[aStart + i] as number) - (b[bStart + i] as number);
    if (difference !== 0) return difference < 0;
  }
  return aEnd - aStart < bEnd - bStart;
}

/** The keys of the free tree are transaction IDs. */
function precedesAsNumber(a: Uint8Array, aStart: number, _aEnd: number, b: Uint8Array, bStart: number): boolean {
  return readU64(a, aStart) < readU64(b, bStart);
}
