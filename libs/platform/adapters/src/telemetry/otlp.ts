// Starts the export of the signals that are switched on, and loads only their parts of the OpenTelemetry SDK. The exporters read
// the variables for headers, certificates, compression and timeouts themselves.
import { setTimeout as sleep } from "node:timers/promises";
import { diag, DiagLogLevel } from "@opentelemetry/api";
import { detectResources, resourceAttributesEnvDetector, resourceFromAttributes } from "@opentelemetry/resources";
import { messageOf, productVersion } from "@keelson/base";
import type { Logger, Telemetry } from "@keelson/ports";
import { exportWarningIntervalMs, shutdownMsMax } from "./limits.ts";
import type { LoggerOptions } from "./logger.ts";
import type { MetricsRegistry } from "./metrics.ts";
import type { OtlpSettings } from "./otlp-settings.ts";

export type OtlpSource = {
  readonly service: string;
  readonly instance: string;
  readonly metrics: MetricsRegistry;
  /** For problems of the export. Its lines must not be exported themselves. */
  readonly logger: Logger;
};

export type OtlpExport = {
  readonly span: Telemetry["span"] | undefined;
  readonly onLine: LoggerOptions["onLine"];
  /** Exports what is queued, for at most `shutdownMsMax`. Never rejects. Nothing is logged after it. */
  shutdown(): Promise<void>;
};

export async function startOtlp(settings: OtlpSettings, source: OtlpSource): Promise<OtlpExport> {
  const logWarning = rateLimitedWarning(source.logger);
  let hasShutDown = false;
  // The SDK cannot cancel an export. One that the shutdown gave up on fails seconds later.
  const warn = (problem: unknown): void => {
    if (!hasShutDown) logWarning(problem);
  };
  const ignore = (): void => undefined;
  diag.setLogger(
    { error: warn, warn, info: ignore, debug: ignore, verbose: ignore },
    { logLevel: DiagLogLevel.WARN, suppressOverrideMessage: true },
  );
  // All processes of a cluster inherit one environment, so its attributes cannot rename a service.
  const resource = detectResources({ detectors: [resourceAttributesEnvDetector] }).merge(
    resourceFromAttributes({
      "service.name": source.service,
      "service.version": productVersion,
      "service.instance.id": source.instance,
    }),
  );
  const traces = settings.traces && (await import("./otlp-traces.ts")).exportTraces(resource, settings.traces);
  const logs = settings.logs && (await import("./otlp-logs.ts")).exportLogs(resource, settings.logs.url);
  const metrics =
    settings.metrics && (await import("./otlp-metrics.ts")).exportMetrics(resource, source.metrics, settings.metrics);
  return {
    span: traces?.span,
    onLine: logs?.onLine,
    shutdown: async () => {
      const flushes = [traces, logs, metrics].map(async (signal) => await signal?.shutdown().catch(warn));
      const outcome = await Promise.race([Promise.all(flushes), sleep(shutdownMsMax, "late", { ref: false })]);
      if (outcome === "late") warn(`the last export did not finish within ${shutdownMsMax} ms`);
      hasShutDown = true;
    },
  };
}

function rateLimitedWarning(logger: Logger): (problem: unknown) => void {
  let nextMs = 0;
  return (problem) => {
    if (performance.now() < nextMs) return;
    nextMs = performance.now() + exportWarningIntervalMs;
    logger.log("warn", "OTLP export has a problem; telemetry may be lost", { detail: messageOf(problem) });
  };
}
