// Tracks the desired and the written contents of one family's table, item by item, and turns Service changes into the
// smallest transaction. Items are reference-counted, because one may belong to several Services (a pod behind more than
// one).
import type { Forward } from "../forward.ts";
import { optionsOf, serviceTable, type Dialect, type RuleOptions } from "./dialect.ts";
import { FanOuts } from "./fan-out.ts";
import type { TableListing } from "./listing.ts";
import { rulesOf, type ServiceRules } from "./rules.ts";
import { fixedChains, fixedTable } from "./table.ts";
import { transactionOf, type Difference } from "./transaction.ts";

type Item = { readonly value: string; readonly users: number };

const none: ServiceRules = { items: new Map(), fanOuts: [] };

export class ServiceLedger {
  readonly #dialect: Dialect;
  readonly #options: RuleOptions;
  readonly #services = new Map<string, ServiceRules>();
  readonly #wanted = new Map<string, Item>();
  /** The contents after the transactions returned so far. */
  readonly #written = new Map<string, string>();
  /** Items that may differ between the two. */
  readonly #touched = new Set<string>();
  #fanOuts: FanOuts;
  #hasTable = false;

  constructor(dialect: Dialect, options: RuleOptions) {
    this.#dialect = dialect;
    this.#options = optionsOf(options, dialect.family);
    this.#fanOuts = new FanOuts(dialect, this.#options);
  }

  /** How many items there should be. */
  get size(): number {
    return this.#wanted.size;
  }

  /** Whether the transactions returned so far leave a table; none is needed without Services. */
  get hasTable(): boolean {
    return this.#hasTable;
  }

  /** Replaces the Service's forwards; those of the other address family are ignored. */
  replace(service: string, forwards: readonly Forward[]): void {
    const rules = rulesOf(forwards, this.#dialect, this.#options);
    for (const fanOut of rules.fanOuts) this.#fanOuts.need(fanOut);
    // Add before removing, so that the count of an unchanged item never drops to zero.
    for (const [id, value] of rules.items) {
      this.#wanted.set(id, { value, users: (this.#wanted.get(id)?.users ?? 0) + 1 });
      this.#touched.add(id);
    }
    for (const id of (this.#services.get(service) ?? none).items.keys()) {
      const item = this.#wanted.get(id);
      if (item === undefined) continue;
      if (item.users === 1) this.#wanted.delete(id);
      else this.#wanted.set(id, { ...item, users: item.users - 1 });
      this.#touched.add(id);
    }
    if (rules.items.size === 0) this.#services.delete(service);
    else this.#services.set(service, rules);
  }

  /**
   * The commands for all changes since the last call; empty if there are none. They are assumed to be applied: if the
   * transaction fails, the caller must write `whole` next.
   */
  changes(): string {
    if (!this.#hasTable) return this.#wanted.size === 0 ? "" : this.whole();
    const gone: string[] = [];
    const added: [string, string][] = [];
    for (const id of this.#touched) {
      const before = this.#written.get(id);
      const now = this.#wanted.get(id)?.value;
      if (before === now) continue;
      if (now === undefined) this.#written.delete(id);
      else {
        added.push([id, now]);
        this.#written.set(id, now);
      }
      // Chains are emptied and filled again; the value of an element cannot be changed.
      if (before !== undefined && (now === undefined || !id.startsWith("chain "))) gone.push(id);
    }
    this.#touched.clear();
    return transactionOf(this.#difference(gone, added), this.#dialect);
  }

  /** Commands that atomically replace the whole table. `clients` holds the contents of `clientSets` to preserve. */
  whole(clients: TableListing["clients"] = new Map()): string {
    this.#written.clear();
    this.#touched.clear();
    for (const [id, { value }] of this.#wanted) this.#written.set(id, value);
    this.#fanOuts = new FanOuts(this.#dialect, this.#options);
    for (const { fanOuts } of this.#services.values()) for (const fanOut of fanOuts) this.#fanOuts.need(fanOut);
    this.#hasTable = this.#wanted.size > 0;
    const removal = removeTable(this.#dialect);
    if (!this.#hasTable) return removal;
    const content = transactionOf(this.#difference([], [...this.#written]), this.#dialect);
    return `${removal}${fixedTable(this.#dialect, this.#options)}${content}${this.#clientCommands(clients)}`;
  }

  /**
   * False if another program changed the table. An outline is a listing without elements, so only chains are compared.
   */
  isAsListed(present: TableListing | undefined, isOutline: boolean): boolean {
    if (present === undefined || !this.#hasTable) return !this.#hasTable && present === undefined;
    const counts = new Map(this.#fanOuts.ruleCounts);
    for (const [name, { rules }] of Object.entries(fixedChains(this.#dialect, this.#options)))
      counts.set(name, rules.length);
    let elements = 0;
    for (const [id, value] of this.#written) {
      const kind = kindOf(id);
      if (kind === "chain") counts.set(nameOf(id), value.split("\n").length);
      if (kind !== "element" || isOutline) continue;
      elements++;
      if (present.elements.get(id) !== value) return false;
    }
    return (
      elements === present.elements.size &&
      counts.size === present.chains.size &&
      [...counts].every(([name, count]) => present.chains.get(name) === count)
    );
  }

  /** The session affinity sets, which the kernel fills with client addresses. */
  get clientSets(): readonly string[] {
    return [...this.#wanted.keys()].filter((id) => kindOf(id) === "set").map(nameOf);
  }

  #clientCommands(clients: TableListing["clients"]): string {
    let text = "";
    for (const [set, elements] of clients)
      if (elements.length > 0 && this.#written.has(`set ${set}`))
        text += `add element ${this.#dialect.ip} ${serviceTable} ${set} { ${elements.join(", ")} }\n`;
    return text;
  }

  #difference(gone: readonly string[], added: readonly (readonly [string, string])[]): Difference {
    const [goneBy, addedBy] = [Map.groupBy(gone, kindOf), Map.groupBy(added, ([id]) => kindOf(id))];
    const { chains, maps } = this.#fanOuts.takeNew();
    for (const [id, rules] of addedBy.get("chain") ?? []) chains.set(nameOf(id), rules.split("\n"));
    return {
      elementsGone: goneBy.get("element") ?? [],
      elementsNew: addedBy.get("element") ?? [],
      chainsGone: (goneBy.get("chain") ?? []).map(nameOf),
      chains,
      setsGone: (goneBy.get("set") ?? []).map(nameOf),
      sets: new Map((addedBy.get("set") ?? []).map(([id, declaration]) => [nameOf(id), declaration])),
      maps,
    };
  }
}

/** Commands that remove the table, whether it is there or not. */
export function removeTable({ ip }: Dialect): string {
  return `add table ${ip} ${serviceTable}\ndelete table ${ip} ${serviceTable}\n`;
}

function kindOf(id: string): "chain" | "set" | "element" {
  return id.startsWith("chain ") ? "chain" : id.startsWith("set ") ? "set" : "element";
}

function nameOf(id: string): string {
  return id.slice(id.indexOf(" ") + 1);
}
