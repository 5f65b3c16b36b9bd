// Logs, metrics and spans of a process.
export { createLogger } from "./logger.ts";
export { namingSources, type SourceLines } from "./source-lines.ts";
export { createMetrics } from "./metrics.ts";
export { createNodeTelemetry } from "./telemetry.ts";
