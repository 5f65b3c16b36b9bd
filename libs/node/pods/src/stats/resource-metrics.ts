// The kubelet's `/metrics/resource`, which feeds the Metrics API: Prometheus text with sample timestamps.
import { metricFamily as family, type Sample } from "./exposition.ts";
import { sum } from "./summary.ts";
import type { Usage, UsageReport } from "./usage.ts";

export function resourceMetrics({ node, containers }: UsageReport): string {
  const pods = [...Map.groupBy(containers, ({ pod }) => pod.uid).values()].map((own) => {
    const { namespace = "", name = "" } = own[0]?.pod ?? {};
    return { labels: { namespace, pod: name }, usage: sum(own) };
  });
  const each = containers.map((usage) => ({
    labels: { container: usage.name, namespace: usage.pod.namespace, pod: usage.pod.name },
    usage,
  }));
  const whole = [{ labels: {}, usage: node }];
  const cpu = ({ labels, usage }: Measured): Sample => ({
    labels,
    value: usage.cpuNanoseconds / 1e9,
    atMs: usage.atMs,
  });
  const memory = ({ labels, usage }: Measured): Sample => ({ labels, value: usage.workingSetBytes, atMs: usage.atMs });
  return [
    family("node_cpu_usage_seconds_total", "counter", "CPU time of the node in core-seconds.", whole.map(cpu)),
    family("node_memory_working_set_bytes", "gauge", "Working set of the node in bytes.", whole.map(memory)),
    family("pod_cpu_usage_seconds_total", "counter", "CPU time of the pod in core-seconds.", pods.map(cpu)),
    family("pod_memory_working_set_bytes", "gauge", "Working set of the pod in bytes.", pods.map(memory)),
    family("container_cpu_usage_seconds_total", "counter", "CPU time of the container in core-seconds.", each.map(cpu)),
    family("container_memory_working_set_bytes", "gauge", "Working set of the container in bytes.", each.map(memory)),
    family(
      "container_start_time_seconds",
      "gauge",
      "Start time of the container in seconds since the Unix epoch.",
      each.map(({ labels, usage }) => ({ labels, value: usage.startedMs / 1000, atMs: usage.atMs })),
    ),
    family("resource_scrape_error", "gauge", "1 if there was an error while getting metrics, otherwise 0.", [
      { labels: {}, value: 0, atMs: node.atMs },
    ]),
  ].join("");
}

type Measured = { readonly labels: Readonly<Record<string, string>>; readonly usage: Usage };
