// The series of one metric, found by their labels. A tree of label names and values leads to each, so that an update builds no
// key. There are at most `seriesMax`, and the overflow series.
import { seriesMax } from "./limits.ts";

export type Labels = Readonly<Record<string, string>>;

export type Series<Value> = {
  readonly labels: Labels;
  /** The labels as Prometheus writes them between braces. */
  readonly text: string;
  value: Value;
};

type Branch<Value> = { children: Map<string, Branch<Value>> | undefined; series: Series<Value> | undefined };

export class SeriesTable<Value> {
  readonly #initial: () => Value;
  readonly #root: Branch<Value> = { children: undefined, series: undefined };
  /** By sorted labels: two paths of the tree lead to one series when callers order the labels differently. */
  readonly #series = new Map<string, Series<Value>>();
  #overflow: Series<Value> | undefined;

  constructor(initial: () => Value) {
    this.#initial = initial;
  }

  /** The series with these labels, created on first use. Undefined when the table is full. */
  get(labels: Labels | undefined): Series<Value> | undefined {
    let branch: Branch<Value> | undefined = this.#root;
    for (const name in labels) branch = branch?.children?.get(name)?.children?.get(labels[name] as string);
    return branch?.series ?? this.#add({ ...labels });
  }

  /** Removes the series that have all these labels. The tree is dropped with them, and `get` builds it again. */
  remove(labels: Labels): void {
    const wanted = Object.entries(labels);
    for (const [key, series] of this.#series) {
      if (wanted.some(([name, value]) => series.labels[name] !== value)) continue;
      this.#series.delete(key);
      this.#root.children = undefined;
      this.#root.series = undefined;
    }
  }

  overflow(): Series<Value> {
    return (this.#overflow ??= { labels: { overflow: "true" }, text: 'overflow="true"', value: this.#initial() });
  }

  all(): Series<Value>[] {
    return [...this.#series.values(), ...(this.#overflow === undefined ? [] : [this.#overflow])];
  }

  #add(labels: Labels): Series<Value> | undefined {
    const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escapeLabel(value)}"`);
    const key = pairs.toSorted().join(",");
    if (!this.#series.has(key)) {
      if (this.#series.size >= seriesMax) return undefined;
      this.#series.set(key, { labels, text: pairs.join(","), value: this.#initial() });
    }
    let branch = this.#root;
    for (const step of Object.entries(labels).flat()) {
      const children = (branch.children ??= new Map<string, Branch<Value>>());
      branch = children.get(step) ?? { children: undefined, series: undefined };
      children.set(step, branch);
    }
    return (branch.series = this.#series.get(key));
  }
}

function escapeLabel(value: string): string {
  return value.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");
}
