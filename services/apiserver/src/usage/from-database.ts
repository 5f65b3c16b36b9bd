// Usage over time from Prometheus or VictoriaMetrics. The queries are fixed; only validated names enter them.
import { childAt, type JsonObject, objectsAt, stringAt } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { HttpHeaders } from "@keelson/ports";
import { fetchJson, type FetchWorld } from "../egress/fetch-bytes.ts";
import { databaseTimeoutMs } from "./limits.ts";
import { addTo, type UsageQuery, UsageTable } from "./usage-query.ts";

/** The supervised database scrapes every 15 s, and a rate needs two samples. */
const scrapeSeconds = 15;

/** Throws AppError if the database does not answer. */
export async function usageFromDatabase(
  world: FetchWorld,
  { url, headers }: { readonly url: string; readonly headers: HttpHeaders },
  query: UsageQuery,
): Promise<UsageTable> {
  const [, origin = "", base = ""] = /^(\w+:\/\/[^/]+)(.*)$/.exec(url) ?? [];
  const { stepMs, timesMs } = query;
  const [firstMs = 0, lastMs = 0] = [timesMs[0], timesMs.at(-1)];
  const range = `start=${firstMs / 1000}&end=${lastMs / 1000}&step=${stepMs / 1000}`;
  const table = new UsageTable(query);
  const queries = promQueries(query);
  const read = async (field: keyof typeof queries): Promise<void> => {
    const target = `${base}/api/v1/query_range?query=${encodeURIComponent(queries[field])}&${range}`;
    const answer = (await fetchJson(world, {
      origin,
      target,
      headers,
      timeoutMs: databaseTimeoutMs,
    })) as JsonObject | null;
    if (answer?.["status"] !== "success") throw new AppError("metrics.answer", "the query failed");
    for (const row of objectsAt(answer, "data", "result")) {
      const labels = childAt(row, "metric");
      const series = table.series(
        stringAt(labels, query.resource === "nodes" ? "node" : "pod"),
        stringAt(labels, "container"),
      );
      const samples: unknown = row["values"];
      for (const sample of Array.isArray(samples) ? samples.filter((one) => Array.isArray(one)) : [])
        addTo(series[field], Math.round((Number(sample[0]) * 1000 - firstMs) / stepMs), Number(sample[1]));
    }
  };
  await Promise.all([read("cpuCores"), read("memoryBytes")]);
  return table;
}

function promQueries(query: UsageQuery): { readonly cpuCores: string; readonly memoryBytes: string } {
  const { namespace, names, workload } = query;
  const label = query.resource === "nodes" ? "node" : "pod";
  const scope = label === "node" ? 'id="/"' : `namespace="${namespace}",container!=""`;
  const selector = names.length === 0 ? scope : `${scope},${label}=~"${names.join("|").replaceAll(".", "[.]")}"`;
  const by = query.byContainer ? "pod,container" : label;
  const window = (scrapes: number): string => `[${Math.max(query.stepMs / 1000, scrapes * scrapeSeconds + 5)}s]`;
  const owned =
    workload === ""
      ? ""
      : ` and on (pod) max_over_time(keelson_pod_workload{namespace="${namespace}",workload=${JSON.stringify(workload)}}${window(3)})`;
  // A restarted container is a new series, which must not be added to its predecessor's memory.
  const memory = `max by (${label},container) (max_over_time(container_memory_working_set_bytes{${selector}}${window(1)}))`;
  return {
    cpuCores: `sum by (${by}) (rate(container_cpu_usage_seconds_total{${selector}}${window(3)}))${owned}`,
    memoryBytes: `sum by (${by}) (${memory})${owned}`,
  };
}
