// The metrics registry and its Prometheus text exposition (format 0.0.4). Updates are on the path of every request: they look up
// their series and build no text. The package's README has the measurement against prom-client.
import type { Metrics } from "@keelson/ports";
import { type Labels, type Series, SeriesTable } from "./series-table.ts";

/** `counts[i]` is the number of values above `bounds[i - 1]` and up to `bounds[i]`; the last counts those above all bounds. */
export type Distribution = { readonly counts: number[]; sum: number; count: number };

export type Metric = { readonly name: string; readonly help: string } & (
  | { readonly type: "counter" | "gauge"; readonly series: readonly Series<number>[] }
  | { readonly type: "histogram"; readonly bounds: readonly number[]; readonly series: readonly Series<Distribution>[] }
);

export type MetricsRegistry = Metrics & {
  /** Runs the `onCollect` callbacks and returns every metric. The series are live: read them before the next await. */
  collect(): readonly Metric[];
};

export function createMetrics(): MetricsRegistry {
  const instruments = new Map<string, NumberInstrument | HistogramInstrument>();
  const collectors = new Set<() => void>();
  const named = <I extends NumberInstrument | HistogramInstrument>(name: string, create: () => I): I => {
    if (!instruments.has(name)) instruments.set(name, create());
    return instruments.get(name) as I;
  };
  const collect = (): readonly Metric[] => {
    for (const callback of collectors) callback();
    return [...instruments.values()].map((instrument) => instrument.read());
  };
  return {
    counter: (name, help) => named(name, () => new NumberInstrument(name, help, "counter")),
    gauge: (name, help) => named(name, () => new NumberInstrument(name, help, "gauge")),
    histogram: (name, help, buckets) => named(name, () => new HistogramInstrument(name, help, buckets)),
    onCollect: (callback) => {
      collectors.add(callback);
      return () => collectors.delete(callback);
    },
    remove: (labels) => {
      for (const instrument of instruments.values()) instrument.remove(labels);
    },
    collect,
    expose: () => collect().map(renderMetric).join(""),
  };
}

class NumberInstrument {
  readonly #description: { readonly name: string; readonly help: string; readonly type: "counter" | "gauge" };
  #table = new SeriesTable<number>(() => 0);

  constructor(name: string, help: string, type: "counter" | "gauge") {
    this.#description = { name, help, type };
  }

  add(value: number, labels?: Labels): void {
    (this.#table.get(labels) ?? this.#table.overflow()).value += value;
  }

  bind(labels: Labels): (value: number) => void {
    const series = this.#table.get(labels) ?? this.#table.overflow();
    return (value) => void (series.value += value);
  }

  set(value: number, labels?: Labels): void {
    (this.#table.get(labels) ?? this.#table.overflow()).value = value;
  }

  remove(labels: Labels): void {
    this.#table.remove(labels);
  }

  clear(): void {
    this.#table = new SeriesTable<number>(() => 0);
  }

  /** A counter that has no series yet reads as 0, and a 0 without labels is left out beside other series. */
  read(): Metric {
    const all = this.#table.all();
    if (all.length === 0 && this.#description.type === "counter") all.push({ labels: {}, text: "", value: 0 });
    const series = all.length === 1 ? all : all.filter(({ text, value }) => text !== "" || value !== 0);
    return { ...this.#description, series };
  }
}

class HistogramInstrument {
  readonly #description: { readonly name: string; readonly help: string; readonly bounds: readonly number[] };
  readonly #table: SeriesTable<Distribution>;

  constructor(name: string, help: string, bounds: readonly number[]) {
    this.#description = { name, help, bounds };
    this.#table = new SeriesTable(() => ({ counts: [0, ...bounds.map(() => 0)], sum: 0, count: 0 }));
  }

  record(value: number, labels?: Labels): void {
    this.#observe(this.#table.get(labels)?.value, value);
  }

  bind(labels: Labels): (value: number) => void {
    const distribution = this.#table.get(labels)?.value;
    return (value) => this.#observe(distribution, value);
  }

  #observe(distribution: Distribution | undefined, value: number): void {
    if (distribution === undefined) return;
    const { bounds } = this.#description;
    let bucket = 0;
    while (bucket < bounds.length && value > (bounds[bucket] as number)) bucket++;
    distribution.counts[bucket] = (distribution.counts[bucket] as number) + 1;
    distribution.sum += value;
    distribution.count++;
  }

  remove(labels: Labels): void {
    this.#table.remove(labels);
  }

  declare(labels?: Labels): void {
    this.#table.get(labels);
  }

  read(): Metric {
    return { ...this.#description, type: "histogram", series: this.#table.all() };
  }
}

function renderMetric(metric: Metric): string {
  const { name, help, type } = metric;
  let lines = `# HELP ${name} ${help.replaceAll("\n", " ")}\n# TYPE ${name} ${type}\n`;
  const addSample = (suffix: string, labels: string, value: number): void => {
    lines += `${name}${suffix}${labels === "" ? "" : `{${labels}}`} ${value}\n`;
  };
  if (metric.type !== "histogram") for (const { text, value } of metric.series) addSample("", text, value);
  else {
    for (const { text, value } of metric.series) {
      let cumulative = 0;
      for (const [i, count] of value.counts.entries()) {
        cumulative += count;
        addSample("_bucket", `${text}${text === "" ? "" : ","}le="${metric.bounds[i] ?? "+Inf"}"`, cumulative);
      }
      addSample("_sum", text, value.sum);
      addSample("_count", text, value.count);
    }
  }
  return lines;
}
