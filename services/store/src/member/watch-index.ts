// An index from keys to the watchers that cover them: a hash map for exact keys and a linear scan for ranges. Watchers
// with the same range, filters and options form one audience, so a thousand of them cost one comparison and one
// encoding.
import { byteString } from "@keelson/base";
import { inKeyRange, type KeyRange, type WatchSelection } from "@keelson/etcd";

/** Watchers that see the same events. */
export interface Audience<Member> {
  readonly selection: WatchSelection;
  readonly members: Set<Member>;
}

type Group<Member> = { readonly range: KeyRange; readonly audiences: Map<string, Audience<Member>> };

/** Watchers, indexed by their selection. */
export class AudienceIndex<Member extends { readonly selection: WatchSelection }> {
  readonly #exact = new Map<string, Group<Member>>();
  readonly #ranges = new Map<string, Group<Member>>();
  #size = 0;

  /** The number of watchers. */
  get size(): number {
    return this.#size;
  }

  add(member: Member): void {
    const { selection } = member;
    const { range } = selection;
    const table = range.single ? this.#exact : this.#ranges;
    const name = groupName(range);
    let group = table.get(name);
    if (group === undefined) table.set(name, (group = { range, audiences: new Map() }));
    const form = formName(selection);
    let audience = group.audiences.get(form);
    if (audience === undefined) group.audiences.set(form, (audience = { selection, members: new Set() }));
    if (!audience.members.has(member)) this.#size++;
    audience.members.add(member);
  }

  delete(member: Member): void {
    const { selection } = member;
    const { range } = selection;
    const table = range.single ? this.#exact : this.#ranges;
    const name = groupName(range);
    const group = table.get(name);
    const form = formName(selection);
    const audience = group?.audiences.get(form);
    if (group === undefined || audience === undefined) return;
    if (audience.members.delete(member)) this.#size--;
    if (audience.members.size === 0) group.audiences.delete(form);
    if (group.audiences.size === 0) table.delete(name);
  }

  /** Every audience. */
  all(): Audience<Member>[] {
    return [...this.#exact.values(), ...this.#ranges.values()].flatMap(({ audiences }) => [...audiences.values()]);
  }

  /** Calls `visit` for every audience whose range holds `key`. */
  forEach(key: Uint8Array, visit: (audience: Audience<Member>) => void): void {
    if (this.#exact.size > 0) this.#exact.get(byteString(key))?.audiences.forEach(visit);
    for (const group of this.#ranges.values()) {
      if (inKeyRange(group.range, key)) group.audiences.forEach(visit);
    }
  }
}

/** Equal for selections that see the same events. */
export function selectionName(selection: WatchSelection): string {
  const { range } = selection;
  return `${range.single ? "=" : ""}${formName(selection)}${groupName(range)}`;
}

function formName({ puts, deletes, prevKv }: WatchSelection): string {
  return `${puts ? "p" : ""}${deletes ? "d" : ""}${prevKv ? "v" : ""}`;
}

function groupName(range: KeyRange): string {
  const from = byteString(range.from);
  return range.single ? from : `${from.length}:${from}${range.to === undefined ? "" : `<${byteString(range.to)}`}`;
}
