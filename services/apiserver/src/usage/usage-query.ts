// The parameters of a request for CPU and memory usage over time, and the table that answers it. Pure.
import { type KindTable, parseTime } from "@keelson/api";
import { AppError, parseDuration } from "@keelson/base";
import { parseObject } from "@keelson/history";
import {
  usageLookbackMs,
  usageNamesMax,
  usagePointsDefault,
  usagePointsMax,
  usageRangeDefaultMs,
  usageSeriesDefault,
  usageSeriesMax,
  usageStepMsMin,
} from "./limits.ts";

export type UsageQuery = {
  readonly resource: "pods" | "nodes";
  readonly namespace: string;
  /** Empty for all. */
  readonly names: readonly string[];
  /** `Kind/name`, or empty. */
  readonly workload: string;
  readonly byContainer: boolean;
  readonly limit: number;
  readonly stepMs: number;
  /** Multiples of the step, so that a chart does not change when it is refreshed. */
  readonly timesMs: readonly number[];
  /** Values that may come from samples before this time are left out. */
  readonly notBeforeMs?: number;
};

/** One value for each time of the query; null without a sample. */
export type Values = (number | null)[];

export type UsageSeries = {
  readonly name: string;
  readonly container?: string;
  readonly cpuCores: Values;
  readonly memoryBytes: Values;
};

export const usageParameters: ReadonlySet<string> = new Set([
  "object",
  "namespace",
  "since",
  "until",
  "points",
  "by",
  "limit",
  "timeout",
]);

/** Names become part of a PromQL query, so nothing but these characters may pass. */
const namePattern = /^[a-z0-9][a-z0-9.-]{0,252}$/;

/** Throws AppError `history.bad-request`. */
export function parseUsageQuery(parameter: (name: string) => string, kinds: KindTable, nowMs: number): UsageQuery {
  const namespace = parameter("namespace");
  if (parameter("object") === "") throw bad("object is required: pods, nodes, or KIND/NAME");
  const object = parseObject(kinds, parameter("object"), namespace);
  const isPlain = object.group === "" && (object.resource === "pods" || object.resource === "nodes");
  const resource = isPlain && object.resource === "nodes" ? "nodes" : "pods";
  const names = object.name === "" ? [] : object.name.split(",");
  const kind = kinds.all.find((one) => one.group === object.group && one.resource === object.resource);
  if (!isPlain && (kind === undefined || names.length !== 1)) throw bad("specify one workload, as KIND/NAME");
  if (resource === "pods" && namespace === "") throw bad("namespace is required");
  if (names.length > usageNamesMax) throw bad(`at most ${usageNamesMax} names are allowed`);
  for (const name of [...names, ...(resource === "pods" ? [namespace] : [])])
    if (!namePattern.test(name)) throw bad(`${JSON.stringify(name)} is not a valid name`);
  const by = parameter("by");
  if (by !== "" && (by !== "container" || resource === "nodes"))
    throw bad("by can only be container, and only for pods");
  return {
    resource,
    namespace: resource === "pods" ? namespace : "",
    names: isPlain ? names : [],
    workload: isPlain ? "" : `${kind?.kind}/${object.name}`,
    byContainer: by !== "",
    limit: Math.min(count(parameter, "limit") ?? usageSeriesDefault, usageSeriesMax),
    ...timeAxis(parameter, nowMs),
  };
}

function timeAxis(parameter: (name: string) => string, nowMs: number): Pick<UsageQuery, "stepMs" | "timesMs"> {
  const time = (name: string): number | undefined => {
    const text = parameter(name);
    if (text === "") return undefined;
    const ms = /^\d{12,15}$/.test(text)
      ? Number(text)
      : (parseTime(text) ?? nowMs - (parseDuration(text) ?? Number.NaN));
    if (!(ms >= 0)) throw bad(`${name} must be milliseconds since 1970, an RFC 3339 time, or a duration such as 2h`);
    return Math.min(ms, nowMs);
  };
  const untilMs = time("until") ?? nowMs;
  const sinceMs = time("since") ?? untilMs - usageRangeDefaultMs;
  if (sinceMs >= untilMs) throw bad("since must be before until, and in the past");
  const points = Math.min(count(parameter, "points") ?? usagePointsDefault, usagePointsMax);
  const stepMs = Math.ceil((untilMs - sinceMs) / points / usageStepMsMin) * usageStepMsMin;
  const lastMs = Math.floor(untilMs / stepMs) * stepMs;
  const length = Math.max(1, Math.ceil((lastMs - sinceMs) / stepMs));
  return { stepMs, timesMs: Array.from({ length }, (_, i) => lastMs - (length - 1 - i) * stepMs) };
}

function count(parameter: (name: string) => string, name: string): number | undefined {
  const text = parameter(name);
  if (text !== "" && !/^[1-9]\d{0,8}$/.test(text)) throw bad(`${name} must be a positive whole number`);
  return text === "" ? undefined : Number(text);
}

function bad(message: string): AppError {
  return new AppError("history.bad-request", message);
}

/** Sums samples into the series of a query. */
export class UsageTable {
  readonly #query: UsageQuery;
  readonly #series = new Map<string, UsageSeries>();

  constructor(query: UsageQuery) {
    this.#query = query;
  }

  series(name: string, container: string): UsageSeries {
    const { byContainer } = this.#query;
    const key = byContainer ? `${name}/${container}` : name;
    const series = this.#series.get(key) ?? { name, ...(byContainer ? { container } : {}), ...this.#empty() };
    this.#series.set(key, series);
    return series;
  }

  /**
   * The series that use the most memory, in the order of their names, and the sum of all. `notBeforeMsOf` is like the
   * query's `notBeforeMs`, for one pod or node.
   */
  result(notBeforeMsOf: (name: string) => number): {
    series: readonly UsageSeries[];
    total: Omit<UsageSeries, "name">;
    omitted: number;
  } {
    const total = this.#empty();
    const { timesMs, stepMs, notBeforeMs = -Infinity } = this.#query;
    const ranked = [...this.#series].flatMap(([key, series]) => {
      const startMs = Math.max(notBeforeMs, notBeforeMsOf(series.name));
      const tooEarly = timesMs.filter((endMs) => endMs - Math.max(stepMs, usageLookbackMs) < startMs).length;
      for (const values of [series.cpuCores, series.memoryBytes]) values.fill(null, 0, tooEarly);
      for (const field of ["cpuCores", "memoryBytes"] as const)
        for (const [index, value] of series[field].entries()) if (value !== null) addTo(total[field], index, value);
      const peak = Math.max(...series.memoryBytes.map((value) => value ?? -1));
      return peak < 0 ? [] : { key, series, peak };
    });
    const shown = ranked.sort((a, b) => b.peak - a.peak).slice(0, this.#query.limit);
    const series = shown.sort((a, b) => (a.key < b.key ? -1 : 1)).map((one) => one.series);
    return { series, total, omitted: ranked.length - shown.length };
  }

  #empty(): { cpuCores: Values; memoryBytes: Values } {
    return { cpuCores: this.#query.timesMs.map(() => null), memoryBytes: this.#query.timesMs.map(() => null) };
  }
}

/** Rounds to millionths, which keeps the JSON short. */
export function addTo(values: Values, index: number, value: number): void {
  if (values[index] !== undefined && Number.isFinite(value))
    values[index] = Math.round(((values[index] ?? 0) + value) * 1e6) / 1e6;
}
