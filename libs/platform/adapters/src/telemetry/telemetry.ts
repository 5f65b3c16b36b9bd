// The Telemetry port of a Node process: JSON logs, Prometheus metrics and spans, each also exported over OTLP when an endpoint is
// set. The OpenTelemetry SDK is loaded only then.
import type { LogLevel, Telemetry } from "@keelson/ports";
import { stderrIsJournal } from "../node/service-manager.ts";
import { createLogger, journalPriorities, type LoggerOptions } from "./logger.ts";
import { createMetrics } from "./metrics.ts";
import { readOtlpSettings } from "./otlp-settings.ts";
import { registerProcessMetrics } from "./process-metrics.ts";
import { unrecordedSpan } from "./unrecorded-span.ts";

export type NodeTelemetryOptions = {
  readonly service: string;
  /** Distinguishes processes of one service, e.g. `store-1`. */
  readonly instance: string;
  readonly level: LogLevel;
  /** OTLP/HTTP base URL. The OTEL_ variables of the process say what is exported to it. */
  readonly otlpEndpoint: string | undefined;
};

export type NodeTelemetry = Telemetry & { shutdown(): Promise<void> };

const ignoreError = (): void => undefined;

export async function createNodeTelemetry(options: NodeTelemetryOptions): Promise<NodeTelemetry> {
  const { service, instance, level } = options;
  // A log that cannot be written (a full disk) must not end the process; Node resumes writing when there is space.
  process.stderr.off("error", ignoreError).on("error", ignoreError);
  const stderr: LoggerOptions = {
    level,
    fields: { service, instance },
    write: (line) => void process.stderr.write(line),
    prefixes: stderrIsJournal(process.env) ? journalPriorities : undefined,
    wallMs: () => Date.now(),
  };
  const metrics = createMetrics();
  const stopSampling = registerProcessMetrics(metrics);
  const settings = readOtlpSettings(options.otlpEndpoint, process.env);
  const isExported = (settings.traces ?? settings.metrics ?? settings.logs) !== undefined;
  const exportedName = process.env["OTEL_SERVICE_NAME"]?.trim() || service;
  const otlp = isExported
    ? await (
        await import("./otlp.ts")
      ).startOtlp(settings, { service: exportedName, instance, metrics, logger: createLogger(stderr) })
    : undefined;
  const logger = createLogger({ ...stderr, onLine: otlp?.onLine });
  for (const warning of settings.warnings) logger.log("warn", warning);
  let flushed: Promise<void> | undefined;
  return {
    recording: settings.traces !== undefined,
    logger,
    metrics,
    span: otlp?.span ?? unrecordedSpan,
    shutdown: () => {
      stopSampling();
      return (flushed ??= otlp?.shutdown() ?? Promise.resolve());
    },
  };
}
