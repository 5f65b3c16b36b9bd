// A page of the index: columns for a run of row ids, and the names of the objects and users in them. A page owns its
// names, so dropping it frees them, and a sealed page is a handful of heap objects whatever it holds.
import { firstPassing } from "@keelson/base";

/** The row ids that one page covers. */
export const pageIds = 4_096;

/** A link is the distance between two row ids; 0 means none. */
export type LinkColumn = "previous" | "parents" | "lastChildren" | "previousSiblings";

/** Of each row: its numbers, and the positions of its object and user in the page's lists. */
function columnsOf(rows: number) {
  return {
    /** The row's id, counted from the page's first. */
    offsets: new Uint16Array(rows),
    revisions: new Float64Array(rows),
    times: new Float64Array(rows),
    commands: new Uint32Array(rows),
    flags: new Uint8Array(rows),
    previous: new Uint32Array(rows),
    parents: new Uint32Array(rows),
    lastChildren: new Uint32Array(rows),
    previousSiblings: new Uint32Array(rows),
    objects: new Uint16Array(rows),
    users: new Uint16Array(rows),
  };
}

type Columns = ReturnType<typeof columnsOf>;

const rowBytes = Object.values(columnsOf(1)).reduce((sum, column) => sum + column.byteLength, 0);
/** What V8 needs for a page's arrays, and for an entry of a list. */
const pageOverheadBytes = 3_000;
const entryBytes = 12;

/** Texts by position. Packing joins them into one string. */
class Texts {
  #open: string[] | undefined = [];
  #joined = "";
  #ends = new Uint32Array(0);
  bytes = 0;

  add(value: string): number {
    this.bytes += value.length + entryBytes;
    return (this.#open?.push(value) ?? 0) - 1;
  }

  at(position: number): string {
    return this.#open?.[position] ?? this.#joined.slice(this.#ends[position - 1] ?? 0, this.#ends[position]);
  }

  pack(): void {
    if (this.#open === undefined) return;
    let end = 0;
    this.#ends = Uint32Array.from(this.#open, ({ length }) => (end += length));
    this.#joined = this.#open.join("");
    this.#open = undefined;
  }
}

/** `Owner` is what the index keeps for all objects of one resource in one namespace. */
export class RowPage<Owner> {
  readonly columns: Columns;
  length = 0;
  readonly #owners: Owner[] = [];
  readonly #names = new Texts();
  readonly #users = new Texts();
  readonly #userPositions = new Map<string, number>();

  constructor(rows = pageIds) {
    this.columns = columnsOf(rows);
  }

  get bytes(): number {
    return pageOverheadBytes + this.columns.offsets.length * rowBytes + this.#names.bytes + this.#users.bytes;
  }

  /** The position of the first row whose offset is not below `offset`; `length` if there is none. */
  positionFrom(offset: number): number {
    const { offsets } = this.columns;
    if (offset < this.length && offsets[offset] === offset) return offset;
    return firstPassing(0, this.length, (at) => (offsets[at] as number) >= offset);
  }

  ownerAt(position: number): Owner {
    return this.#owners[this.columns.objects[position] as number] as Owner;
  }

  nameAt(position: number): string {
    return this.#names.at(this.columns.objects[position] as number);
  }

  userAt(position: number): string {
    return this.#users.at(this.columns.users[position] as number);
  }

  /** The value for the column `objects`. The page's rows of one object share it. */
  addObject(owner: Owner, name: string): number {
    this.#owners.push(owner);
    return this.#names.add(name);
  }

  /** The value for the column `users`. */
  addUser(user: string): number {
    const position = this.#userPositions.get(user) ?? this.#users.add(user);
    this.#userPositions.set(user, position);
    return position;
  }

  /** No row is added afterwards. */
  seal(): void {
    this.#names.pack();
    this.#users.pack();
    this.#userPositions.clear();
  }

  /** A sealed copy with only the rows at these positions, which are ascending. */
  keeping(positions: readonly number[]): RowPage<Owner> {
    const page = new RowPage<Owner>(positions.length);
    for (const name of Object.keys(this.columns) as (keyof Columns)[])
      page.columns[name].set(positions.map((position) => this.columns[name][position] as number));
    const objects = new Map<number, number>();
    for (const position of positions) {
      const former = this.columns.objects[position] as number;
      const object = objects.get(former) ?? page.addObject(this.ownerAt(position), this.nameAt(position));
      objects.set(former, object);
      page.columns.objects[page.length] = object;
      page.columns.users[page.length++] = page.addUser(this.userAt(position));
    }
    page.seal();
    return page;
  }
}
