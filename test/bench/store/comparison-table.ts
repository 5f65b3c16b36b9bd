// A table of the medians of a peer and of the store, and their ratio.
import { median } from "../median.ts";
import type { Side } from "./sides.ts";

type SideName = Side["name"];

export interface Row {
  readonly name: string;
  readonly unit: string;
  readonly digits: number;
  /** The bound on ours / the peer's, as text. */
  readonly wanted: string;
}

export interface Figures {
  readonly figure: number;
  /** CPU time of the servers for each request. */
  readonly cpuMicros?: number;
  /** CPU time of the load generator for each request, where it shares the cores with the servers. */
  readonly clientMicros?: number;
}

export class ComparisonTable {
  readonly #rows = new Map<string, { readonly row: Row; readonly kinds: Map<SideName, Figures[]> }>();
  readonly #peer: SideName;

  constructor(peer: SideName = "etcd") {
    this.#peer = peer;
  }

  /** Adds one more measurement, and tells of it at once. */
  note(row: Row, kind: SideName, figures: Figures): void {
    const known = this.#rows.get(row.name) ?? { row, kinds: new Map<SideName, Figures[]>() };
    this.#rows.set(row.name, known);
    known.kinds.set(kind, [...(known.kinds.get(kind) ?? []), figures]);
    const cpu = figures.cpuMicros === undefined ? "" : `, ${figures.cpuMicros.toFixed(0)} us of CPU`;
    process.stderr.write(`${kind.padEnd(8)} ${row.name}: ${figures.figure.toFixed(row.digits)} ${row.unit}${cpu}\n`);
  }

  toString(): string {
    const lines = [
      ["Load", this.#peer, "store", "ratio", `${this.#peer}'s CPU`, "store's CPU", "ratio", "client's CPU", "wanted"],
      ["---", "---:", "---:", "---:", "---:", "---:", "---:", "---:", "---"],
    ];
    for (const { row, kinds } of this.#rows.values()) {
      const [peer, ours] = [kinds.get(this.#peer) ?? [], kinds.get("keelson") ?? []];
      const cells = [row.name];
      for (const [of, unit, digits] of [
        [(one: Figures) => one.figure, row.unit, row.digits],
        [(one: Figures) => one.cpuMicros, "µs", 0],
      ] as const) {
        const [theirs, mine] = [median(peer.map(of)), median(ours.map(of))];
        const ratio = theirs === undefined || mine === undefined ? "" : (mine / theirs).toFixed(2);
        cells.push(shown(theirs, unit, digits), shown(mine, unit, digits), ratio);
      }
      lines.push([...cells, shown(median(ours.map((one) => one.clientMicros)), "µs", 0), row.wanted]);
    }
    return lines.map((cells) => `| ${cells.join(" | ")} |\n`).join("");
  }
}

function shown(figure: number | undefined, unit: string, digits: number): string {
  return figure === undefined ? "" : `${figure.toLocaleString("en", { maximumFractionDigits: digits })} ${unit}`;
}
