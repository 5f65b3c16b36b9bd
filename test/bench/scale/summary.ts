// The figures in clusterloader2's reports, as a table.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

type Item = {
  /** In milliseconds. */
  readonly data: { readonly Perc50: number; readonly Perc90: number; readonly Perc99: number };
  readonly labels: Readonly<Record<string, string>>;
};

/** Of the rarer requests, only lists are shown. clusterloader2 judges them all. */
const requestsMin = 1_000;

export function summarize(reports: string): string {
  const pods = itemsOf(reports, "PodStartupLatency")
    .filter(({ labels }) => ["create_to_schedule", "pod_startup"].includes(labels["Metric"] ?? ""))
    .map((item) => rowOf(item.labels["Metric"] ?? "", "", item));
  const requests = itemsOf(reports, "APIResponsivenessPrometheus")
    .filter(({ labels }) => Number(labels["Count"]) >= (labels["Verb"] === "LIST" ? 1 : requestsMin))
    .map((item) => {
      const { Verb, Resource, Subresource, Count = "" } = item.labels;
      return rowOf([Verb, Resource, Subresource].join(" "), Count, item);
    });
  return ["", line("", ["requests", "p50 ms", "p90 ms", "p99 ms"]), ...pods, ...requests].join("\n");
}

function itemsOf(reports: string, measurement: string): readonly Item[] {
  const file = readdirSync(reports).findLast((name) => name.startsWith(`${measurement}_`));
  if (file === undefined) return [];
  return (
    (JSON.parse(readFileSync(join(reports, file), "utf8")) as { dataItems: readonly Item[] | null }).dataItems ?? []
  );
}

function rowOf(name: string, count: string, { data }: Item): string {
  return line(name, [count, ...[data.Perc50, data.Perc90, data.Perc99].map((ms) => ms.toFixed(0))]);
}

function line(name: string, cells: readonly string[]): string {
  return name.padEnd(36) + cells.map((cell) => cell.padStart(10)).join("");
}
