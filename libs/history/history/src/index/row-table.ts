// The rows of the index, by id. Ids increase and are never reused. Rows leave at the front, and from the middle when
// the store has thinned its heartbeats, so ids have gaps.
import { firstPassing, must } from "@keelson/base";
import { type LinkColumn, pageIds, RowPage } from "./row-page.ts";

/** Where a row is stored. Valid until the table changes. */
export type Place<Owner> = { readonly id: number; readonly page: RowPage<Owner>; readonly at: number };

export class RowTable<Owner> {
  readonly #pages: RowPage<Owner>[] = [];
  /** How many pages have been dropped. */
  #dropped = 0;
  #first = 0;
  #end = 0;
  /** The page that takes new rows, and the size of all others. */
  #open: RowPage<Owner> | undefined;
  #sealedBytes = 0;

  /** Rows before this id have been dropped. */
  get first(): number {
    return this.#first;
  }

  /** The next row's id. */
  get end(): number {
    return this.#end;
  }

  get bytes(): number {
    return this.#sealedBytes + (this.#open?.bytes ?? 0);
  }

  /** A new last row, whose columns the caller fills. */
  append(): Place<Owner> {
    if (this.#end % pageIds === 0) {
      this.#seal();
      this.#open = new RowPage();
      this.#pages.push(this.#open);
    }
    const page = must(this.#open, "the last page is open");
    page.columns.offsets[page.length] = page.length;
    return { id: this.#end++, page, at: page.length++ };
  }

  find(id: number): Place<Owner> | undefined {
    const page = id < this.#first ? undefined : this.#pages[this.#numberOf(id)];
    const at = page?.positionFrom(id % pageIds) ?? 0;
    const isFound = page !== undefined && at < page.length && page.columns.offsets[at] === id % pageIds;
    return isFound ? { id, page, at } : undefined;
  }

  /** The first row whose id is at least `id`. */
  from(id: number): Place<Owner> | undefined {
    const start = Math.max(id, this.#first);
    for (let number = this.#numberOf(start), offset = start % pageIds; number < this.#pages.length; number++) {
      const page = this.#pages[number] as RowPage<Owner>;
      const at = page.positionFrom(offset);
      if (at < page.length) return this.#placeOf(number, at);
      offset = 0;
    }
    return undefined;
  }

  /** Like `from`, of the rows whose owner is wanted. It gives up with the page of the id `end`. */
  wantedFrom(id: number, end: number, isWanted: (owner: Owner) => boolean): Place<Owner> | undefined {
    for (let start = this.from(id); start !== undefined && start.id < end;) {
      const number = this.#numberOf(start.id);
      for (let { at } = start; at < start.page.length; at++)
        if (isWanted(start.page.ownerAt(at))) return this.#placeOf(number, at);
      start = this.from((number + this.#dropped + 1) * pageIds);
    }
    return undefined;
  }

  /** The last row whose id is below `id`. */
  before(id: number): Place<Owner> | undefined {
    const last = Math.min(id, this.#end) - 1;
    for (let number = this.#numberOf(last), offset = last % pageIds; number >= 0; number--) {
      const at = (this.#pages[number]?.positionFrom(offset + 1) ?? 0) - 1;
      const place = at < 0 ? undefined : this.#placeOf(number, at);
      if (place !== undefined) return place.id < this.#first ? undefined : place;
      offset = pageIds - 1;
    }
    return undefined;
  }

  /** The row that a link leads to; links in `lastChildren` lead forward, and the others back. */
  follow({ id, page, at }: Place<Owner>, column: LinkColumn): Place<Owner> | undefined {
    const distance = page.columns[column][at] as number;
    return distance === 0 ? undefined : this.find(column === "lastChildren" ? id + distance : id - distance);
  }

  /** An id that divides the rows whose value in an ascending column is above `value` from those before them. */
  firstAbove(column: "revisions" | "times", value: number): number {
    return firstPassing(this.#first, this.#end, (id) => {
      const place = this.from(id);
      return place === undefined || (place.page.columns[column][place.at] as number) > value;
    });
  }

  nameOf(id: number): string {
    const { page, at } = must(this.find(id), "an object's last row is kept");
    return page.nameAt(at);
  }

  dropBefore(id: number): void {
    this.#first = Math.max(this.#first, id);
    while (this.#numberOf(this.#first) > 0) {
      if (this.#pages[0] === this.#open) this.#seal();
      this.#sealedBytes -= this.#pages.shift()?.bytes ?? 0;
      this.#dropped++;
    }
  }

  /** Removes rows from the middle. The caller has redirected the links to them. */
  remove(ids: ReadonlySet<number>): void {
    for (const number of new Set(ids.values().map((id) => this.#numberOf(id)))) {
      const page = must(this.#pages[number], "a row has a page");
      if (page === this.#open) {
        this.#seal();
        this.#end = Math.ceil(this.#end / pageIds) * pageIds;
      }
      const positions = Array.from({ length: page.length }, (_, at) => at);
      const smaller = page.keeping(positions.filter((at) => !ids.has(this.#placeOf(number, at).id)));
      this.#pages[number] = smaller;
      this.#sealedBytes += smaller.bytes - page.bytes;
    }
  }

  #seal(): void {
    this.#open?.seal();
    this.#sealedBytes += this.#open?.bytes ?? 0;
    this.#open = undefined;
  }

  #numberOf(id: number): number {
    return Math.floor(id / pageIds) - this.#dropped;
  }

  #placeOf(number: number, at: number): Place<Owner> {
    const page = this.#pages[number] as RowPage<Owner>;
    return { id: (number + this.#dropped) * pageIds + (page.columns.offsets[at] as number), page, at };
  }
}
