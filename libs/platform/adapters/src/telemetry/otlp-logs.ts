// Log lines as OpenTelemetry log records, exported over OTLP/HTTP in batches. A record is made from the JSON that went to stderr,
// so it holds the same values and no reference to an object of the caller.
import { type Attributes, type Context, ROOT_CONTEXT, SeverityNumber, trace } from "@opentelemetry/api";
import { OTLPLogExporter } from "@opentelemetry/exporter-logs-otlp-http";
import type { Resource } from "@opentelemetry/resources";
import { BatchLogRecordProcessor, LoggerProvider } from "@opentelemetry/sdk-logs";
import type { LogLevel } from "@keelson/ports";
import { attributeLengthMax, exportQueueMax } from "./limits.ts";

const severities: Readonly<Record<LogLevel, SeverityNumber>> = {
  debug: SeverityNumber.DEBUG,
  info: SeverityNumber.INFO,
  warn: SeverityNumber.WARN,
  error: SeverityNumber.ERROR,
};

/** Fields that have a place of their own in a record. */
const notAttributes: ReadonlySet<string> = new Set(["time", "level", "message", "trace_id", "span_id"]);

export type LogExport = {
  readonly onLine: (level: LogLevel, json: string) => void;
  shutdown(): Promise<void>;
};

export function exportLogs(resource: Resource, url: string): LogExport {
  const provider = new LoggerProvider({
    resource,
    logRecordLimits: { attributeValueLengthLimit: attributeLengthMax },
    processors: [new BatchLogRecordProcessor({ exporter: new OTLPLogExporter({ url }), maxQueueSize: exportQueueMax })],
  });
  const logger = provider.getLogger("keelson");
  return {
    onLine: (level, json) => {
      const line = JSON.parse(json) as Attributes;
      logger.emit({
        severityNumber: severities[level],
        severityText: level.toUpperCase(),
        context: traceContextOf(line),
        body: line["message"],
        attributes: Object.fromEntries(Object.entries(line).filter(([name]) => !notAttributes.has(name))),
      });
    },
    shutdown: () => provider.shutdown(),
  };
}

function traceContextOf({ trace_id: traceId, span_id: spanId }: Attributes): Context {
  if (typeof traceId !== "string" || typeof spanId !== "string") return ROOT_CONTEXT;
  return trace.setSpanContext(ROOT_CONTEXT, { traceId, spanId, traceFlags: 0 });
}
