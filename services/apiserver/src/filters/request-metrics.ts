// Counters and latencies of requests, with upstream's names and bounded label sets. A request looks up its series once,
// by a short key, and then only adds numbers.
import { type Kind, type KindTable, subresourceOf } from "@keelson/api";
import type { Metrics } from "@keelson/ports";
import type { RequestInfo } from "@keelson/rest";

export type RequestMetrics = {
  /** A dry run is left out of the SLI. */
  record(info: RequestInfo, code: number, elapsedMs: number, isDryRun?: boolean): void;
  /** A request presented a client certificate that is valid for this much longer. */
  certificate?(leftMs: number): void;
};

type Labels = Readonly<Record<string, string>>;
type Observe = (value: number) => void;
type Series = {
  readonly labels: Labels;
  readonly latencies: readonly Observe[];
  readonly totals: Map<number, Observe>;
};

/** Upstream's bounds, and 0.01, 0.25, 0.5 and 2.5. */
const buckets = [
  0.005, 0.01, 0.025, 0.05, 0.1, 0.2, 0.25, 0.4, 0.5, 0.6, 0.8, 1, 1.25, 1.5, 2, 2.5, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45,
  60,
];
const hours = [0, 0.5, 1, 2, 6, 12, 24, 48, 96, 168, 720, 2_160, 4_320, 8_640];
const verbs: ReadonlyMap<string, string> = new Map([
  ["get", "GET"],
  ["list", "LIST"],
  ["watch", "WATCH"],
  ["create", "POST"],
  ["update", "PUT"],
  ["patch", "PATCH"],
  ["delete", "DELETE"],
  ["deletecollection", "DELETE"],
]);

export function createRequestMetrics(metrics: Metrics, kinds: () => KindTable): RequestMetrics {
  const total = metrics.counter("apiserver_request_total", "Number of requests by verb, resource and code.");
  const terminations = metrics.counter("apiserver_request_terminations_total", "Requests shed or timed out.");
  const latencies = ["apiserver_request_duration_seconds", "apiserver_request_sli_duration_seconds"].map((name) =>
    metrics.histogram(name, "Response latency in seconds, excluding watches.", buckets),
  );
  const expiry = metrics.histogram(
    "apiserver_client_certificate_expiration_seconds",
    "Remaining lifetime of the client certificates of requests.",
    hours.map((count) => count * 3_600),
  );
  const byKind = new WeakMap<Kind, Map<string, Series>>();
  const others = new Map<string, Series>();
  const custom = new CustomResourceSeries(metrics);
  const seriesOf = (info: RequestInfo): Series => {
    const table = kinds();
    custom.removeUnserved(table);
    const kind = info.isResource ? table.byResource(info.group, info.version, info.resource) : undefined;
    const verb = verbs.get(info.verb) ?? "OTHER";
    const scope = scopeOf(info);
    const isKnown =
      kind !== undefined && info.subresource !== "" && subresourceOf(kind, info.subresource) !== undefined;
    const subresource = isKnown ? info.subresource : "";
    const known = kind === undefined ? others : (byKind.get(kind) ?? new Map<string, Series>());
    const page = info.path === "/flagz" || info.path === "/statusz" ? info.path.slice(1) : "";
    const key = verb + scope + subresource + page;
    let series = known.get(key);
    if (series !== undefined) return series;
    const { group = "", version = "", resource = page } = kind === undefined ? {} : info;
    const labels = { verb, group, version, resource, subresource, scope, component: "apiserver" };
    series = {
      labels,
      latencies: verb === "WATCH" ? [] : latencies.map((one) => one.bind(labels)),
      totals: new Map(),
    };
    known.set(key, series);
    if (kind !== undefined) byKind.set(kind, known);
    if (kind?.custom !== undefined) custom.add(kind);
    return series;
  };
  // Error-budget rules add the rate of errors, and have no result at all while no such series exists.
  const nonResource = { group: "", version: "", resource: "", subresource: "", scope: "", component: "apiserver" };
  for (const [verb, code] of [
    ["GET", "304"],
    ["GET", "500"],
    ["POST", "500"],
  ] as const)
    total.add(0, { verb, ...nonResource, code });
  const observeExpiry = expiry.bind({});
  return {
    certificate: (leftMs) => observeExpiry(leftMs / 1000),
    record: (info, code, elapsedMs, isDryRun = false) => {
      const series = seriesOf(info);
      let add = series.totals.get(code);
      if (add === undefined) {
        const labels = { ...series.labels, code: String(code) };
        add = total.bind(labels);
        series.totals.set(code, add);
      }
      add(1);
      const [duration, sliDuration] = series.latencies;
      duration?.(elapsedMs / 1000);
      if (!isDryRun) sliDuration?.(elapsedMs / 1000);
      // A disruption budget also answers 429, to an eviction.
      if (code === 504 || (code === 429 && info.subresource !== "eviction"))
        terminations.add(1, { ...series.labels, code: String(code) });
    },
  };
}

/** Removes the series of deleted CRDs, which would otherwise fill each metric up to its limit. */
class CustomResourceSeries {
  readonly #metrics: Metrics;
  readonly #resources = new Map<string, Pick<Kind, "group" | "version" | "resource">>();
  #table: KindTable | undefined;

  constructor(metrics: Metrics) {
    this.#metrics = metrics;
  }

  add({ group, version, resource }: Kind): void {
    this.#resources.set(`${group}/${version}/${resource}`, { group, version, resource });
  }

  removeUnserved(table: KindTable): void {
    if (table === this.#table) return;
    this.#table = table;
    for (const [key, labels] of this.#resources) {
      if (table.byResource(labels.group, labels.version, labels.resource) !== undefined) continue;
      this.#resources.delete(key);
      this.#metrics.remove(labels);
    }
  }
}

function scopeOf({ isResource, name, namespace, verb }: RequestInfo): string {
  if (!isResource) return "";
  if (name !== "" || verb === "create") return "resource";
  return namespace === "" ? "cluster" : "namespace";
}
