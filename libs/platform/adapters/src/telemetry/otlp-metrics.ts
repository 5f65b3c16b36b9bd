// The metrics registry, exported over OTLP/HTTP at intervals under its Prometheus names. Values are cumulative and read at each
// export, so updates cost nothing extra, nothing is queued, and a failed export loses no counts.
import { type HrTime, ValueType } from "@opentelemetry/api";
import { OTLPMetricExporter } from "@opentelemetry/exporter-metrics-otlp-http";
import type { Resource } from "@opentelemetry/resources";
import {
  AggregationTemporality,
  type DataPoint,
  DataPointType,
  MeterProvider,
  type MetricData,
  type MetricProducer,
  PeriodicExportingMetricReader,
} from "@opentelemetry/sdk-metrics";
import type { Metric, MetricsRegistry } from "./metrics.ts";

type Period = Pick<DataPoint<unknown>, "startTime" | "endTime">;

export function exportMetrics(
  resource: Resource,
  registry: MetricsRegistry,
  { url, intervalMs }: { readonly url: string; readonly intervalMs: number },
): { shutdown(): Promise<void> } {
  const startTime = now();
  const producer: MetricProducer = {
    collect: () => {
      const period = { startTime, endTime: now() };
      const metrics = registry
        .collect()
        .filter(({ series }) => series.length > 0)
        .map((metric) => toMetricData(metric, period));
      const scopeMetrics = [{ scope: { name: "keelson" }, metrics }];
      return Promise.resolve({ resourceMetrics: { resource, scopeMetrics }, errors: [] });
    },
  };
  const reader = new PeriodicExportingMetricReader({
    exporter: new OTLPMetricExporter({ url }),
    exportIntervalMillis: intervalMs,
    metricProducers: [producer],
  });
  return new MeterProvider({ resource, readers: [reader] });
}

function toMetricData(metric: Metric, period: Period): MetricData {
  const common = {
    descriptor: { name: metric.name, description: metric.help, unit: "", valueType: ValueType.DOUBLE },
    aggregationTemporality: AggregationTemporality.CUMULATIVE,
  };
  if (metric.type === "histogram") {
    const dataPoints = metric.series.map(({ labels, value: { counts, sum, count } }) => ({
      ...period,
      attributes: labels,
      value: { buckets: { boundaries: [...metric.bounds], counts: [...counts] }, sum, count },
    }));
    return { ...common, dataPointType: DataPointType.HISTOGRAM, dataPoints };
  }
  const dataPoints = metric.series.map(({ labels, value }) => ({ ...period, attributes: labels, value }));
  return metric.type === "counter"
    ? { ...common, dataPointType: DataPointType.SUM, isMonotonic: true, dataPoints }
    : { ...common, dataPointType: DataPointType.GAUGE, dataPoints };
}

function now(): HrTime {
  const ms = Date.now();
  return [Math.floor(ms / 1_000), (ms % 1_000) * 1e6];
}
