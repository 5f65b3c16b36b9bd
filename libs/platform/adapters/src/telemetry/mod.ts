// Logs, metrics and spans of a process.
export type { LoggerOptions } from "./logger.ts";
export { createLogger } from "./logger.ts";
export { namingSources, type SourceLines } from "./source-lines.ts";
export { createMetrics } from "./metrics.ts";
export type { NodeTelemetry, NodeTelemetryOptions } from "./telemetry.ts";
export { createNodeTelemetry } from "./telemetry.ts";
