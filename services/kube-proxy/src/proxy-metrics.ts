// The proxy's metrics. They have upstream's names, so that kube-proxy dashboards work.
import type { Metrics } from "@keelson/ports";

export type ProxyMetrics = {
  /** A write that took `seconds`, and ended at `wallMs`. */
  written(seconds: number, wallMs: number): void;
  /** Changes were in effect `seconds` after the proxy first tried to write them. */
  programmed(seconds: number): void;
  failed(): void;
  changed(services: number): void;
};

const durationBuckets = Array.from({ length: 15 }, (_, power) => 0.001 * 2 ** power);

export function createProxyMetrics(metrics: Metrics): ProxyMetrics {
  const duration = metrics.histogram(
    "kubeproxy_sync_proxy_rules_duration_seconds",
    "Latency of syncing the proxy rules, in seconds.",
    durationBuckets,
  );
  const programming = metrics.histogram(
    "kubeproxy_network_programming_duration_seconds",
    "Time until a change that the proxy has seen is in its rules, including retries.",
    durationBuckets,
  );
  const last = metrics.gauge(
    "kubeproxy_sync_proxy_rules_last_timestamp_seconds",
    "Unix time of the last successful sync of the proxy rules.",
  );
  const failures = metrics.counter(
    "kubeproxy_sync_proxy_rules_nftables_sync_failures_total",
    "Syncs that the packet filter rejected.",
  );
  const changes = metrics.counter(
    "kubeproxy_sync_proxy_rules_service_changes_total",
    "Service changes for which rules were recomputed.",
  );
  return {
    written: (seconds, wallMs) => {
      duration.record(seconds);
      last.set(wallMs / 1000);
    },
    programmed: (seconds) => programming.record(seconds),
    failed: () => failures.add(1),
    changed: (services) => changes.add(services),
  };
}
