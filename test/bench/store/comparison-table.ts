// A table of the medians of two kinds of servers, and their ratio.
import { median } from "../median.ts";
import type { ServerKind } from "./cluster.ts";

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
  readonly #rows = new Map<string, { readonly row: Row; readonly kinds: Map<ServerKind, Figures[]> }>();

  /** Adds one more measurement, and tells of it at once. */
  note(row: Row, kind: ServerKind, figures: Figures): void {
    const known = this.#rows.get(row.name) ?? { row, kinds: new Map<ServerKind, Figures[]>() };
    this.#rows.set(row.name, known);
    known.kinds.set(kind, [...(known.kinds.get(kind) ?? []), figures]);
    const cpu = figures.cpuMicros === undefined ? "" : `, ${figures.cpuMicros.toFixed(0)} us of CPU`;
    process.stderr.write(`${kind.padEnd(8)} ${row.name}: ${figures.figure.toFixed(row.digits)} ${row.unit}${cpu}\n`);
  }

  toString(): string {
    const lines = [
      ["Load", "etcd", "store", "ratio", "etcd's CPU", "store's CPU", "ratio", "client's CPU", "wanted"],
      ["---", "---:", "---:", "---:", "---:", "---:", "---:", "---:", "---"],
    ];
    for (const { row, kinds } of this.#rows.values()) {
      const [etcd, ours] = [kinds.get("etcd") ?? [], kinds.get("keelson") ?? []];
      const cells = [row.name];
      for (const [of, unit, digits] of [
        [(one: Figures) => one.figure, row.unit, row.digits],
        [(one: Figures) => one.cpuMicros, "µs", 0],
      ] as const) {
        const [theirs, mine] = [median(etcd.map(of)), median(ours.map(of))];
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
