// The layout of a page of lmdb's B+trees: MDB_page and MDB_node in mdb.c of lmdb-js 3.5.6, with 64 bits and little-endian.
//
//   page: u64 its number │ u64 transaction │ u16 │ u16 flags │ u16 lower │ u16 upper │ u16 offset of each node │ free │ nodes
//   node of a leaf:   u32 length of the value │ u16 flags │ u16 length of the key │ key │ value
//   node of a branch: u48 number of the child │ u16 length of the key │ key
//
// The offsets, and the bounds `lower` and `upper` of the free space, count from the end of the page's header. A large value
// is in overflow pages, after one such header, and its node has `u64 first page │ u64 transaction │ u64 pages` in its place.

export const pageHeaderBytes = 24;
export const nodeHeaderBytes = 8;
export const overflowPointerBytes = 24;

export const pageFlags = { branch: 1, leaf: 2, overflow: 4 } as const;
export const nodeFlags = { overflow: 1, tree: 2 } as const;

/** Reads fields, and checks nothing. A node is named by its offset in `bytes`. */
export class Page {
  readonly bytes: Uint8Array;
  /** Every field of a page or node is at an even offset. The pointer to overflow pages is not. */
  readonly #words: Uint16Array;

  constructor(length: number) {
    this.bytes = new Uint8Array(length);
    this.#words = new Uint16Array(this.bytes.buffer);
  }

  get number(): number {
    return readU64(this.bytes, 0);
  }
  get transaction(): number {
    return readU64(this.bytes, 8);
  }
  get flags(): number {
    return this.#u16(18);
  }
  get lower(): number {
    return this.#u16(20);
  }
  get upper(): number {
    return this.#u16(22);
  }
  get nodeCount(): number {
    return this.lower >> 1;
  }

  node(index: number): number {
    return pageHeaderBytes + this.#u16(pageHeaderBytes + 2 * index);
  }

  keyStart(node: number): number {
    return node + nodeHeaderBytes;
  }

  /** This is also where the value begins. */
  keyEnd(node: number): number {
    return node + nodeHeaderBytes + this.#u16(node + 6);
  }

  valueLength(node: number): number {
    return this.#u16(node) + this.#u16(node + 2) * 2 ** 16;
  }

  flagsOf(node: number): number {
    return this.#u16(node + 4);
  }

  child(node: number): number {
    return this.valueLength(node) + this.flagsOf(node) * 2 ** 32;
  }

  /**
   * Finds a key among the nodes from the index `first` on. Returns its index, or else the bitwise complement of the index that it
   * would have. The nodes between two that share a prefix with the key share it too, so it is not compared again.
   */
  search(key: Uint8Array, first: number): number {
    const { bytes } = this;
    let low = first;
    let high = this.nodeCount;
    let sharedBelow = 0;
    let sharedAbove = 0;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const node = this.node(middle);
      const start = this.keyStart(node);
      const length = this.keyEnd(node) - start;
      const shorter = Math.min(length, key.length);
      let shared = Math.min(sharedBelow, sharedAbove);
      while (shared < shorter && bytes[start + shared] === key[shared]) shared++;
      const order =
        shared < shorter ? (bytes[start + shared] as number) - (key[shared] as number) : length - key.length;
      if (order === 0) return middle;
      if (order < 0) {
        low = middle + 1;
        sharedBelow = shared;
      } else {
        high = middle;
        sharedAbove = shared;
      }
    }
    return ~low;
  }

  #u16(at: number): number {
    return this.#words[at >> 1] as number;
  }
}

/** Exact up to 2^53, and above that still larger than any valid number. */
export function readU64(bytes: Uint8Array, at: number): number {
  let value = 0;
  for (let i = 7; i >= 0; i--) value = value * 256 + (bytes[at + i] as number);
  return value;
}

/** What lmdb records about a tree: MDB_db. */
export interface TreeRecord {
  readonly flags: number;
  /** 0 if the tree is empty. */
  readonly depth: number;
  readonly root: number | undefined;
}

export const treeRecordBytes = 48;

export function readTreeRecord(bytes: Uint8Array, at = 0): TreeRecord {
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, treeRecordBytes);
  const root = view.getBigInt64(40, true) === -1n ? undefined : readU64(bytes, at + 40);
  return { flags: view.getUint16(4, true), depth: view.getUint16(6, true), root };
}
