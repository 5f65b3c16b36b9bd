// Structured logs: one JSON object per line on stderr. Values that could hold secrets are the caller's to leave
// out; control characters cannot break a line because JSON escapes them.
import { AppError, messageOf } from "@keelson/base";
import type { Logger, LogLevel } from "@keelson/ports";
import { namingSources } from "./source-lines.ts";
import { parseTraceParent } from "./trace-parent.ts";

const order: Readonly<Record<LogLevel, number>> = { debug: 0, info: 1, warn: 2, error: 3 };

/** What systemd's journal reads at the beginning of a line. */
export const journalPriorities: Readonly<Record<LogLevel, string>> = {
  debug: "<7>",
  info: "<6>",
  warn: "<4>",
  error: "<3>",
};

export type LoggerOptions = {
  readonly level: LogLevel;
  readonly fields: Readonly<Record<string, unknown>>;
  readonly write: (line: string) => void;
  /** Before each line, by its level. */
  readonly prefixes?: Readonly<Record<LogLevel, string>> | undefined;
  readonly wallMs: () => number;
  /** Also gets every line that is written, as the JSON text without prefix. */
  readonly onLine?: ((level: LogLevel, json: string) => void) | undefined;
};

export function createLogger(options: LoggerOptions): Logger {
  return {
    log: (level, message, fields) => {
      if (order[level] < order[options.level]) return;
      const time = new Date(options.wallMs()).toISOString();
      const prefix = options.prefixes?.[level] ?? "";
      const json = JSON.stringify(withTraceIds({ time, level, message, ...options.fields, ...fields }), plainErrors);
      options.write(`${prefix}${json}\n`);
      options.onLine?.(level, json);
    },
    with: (fields) => createLogger({ ...options, fields: { ...options.fields, ...fields } }),
  };
}

/** Replaces `traceparent` with the fields that OpenTelemetry names for logs in JSON. */
function withTraceIds(line: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  const { traceparent } = line;
  if (typeof traceparent !== "string") return line;
  const trace = parseTraceParent(traceparent);
  return { ...line, traceparent: undefined, trace_id: trace?.traceId, span_id: trace?.spanId };
}

function plainErrors(this: Readonly<Record<string, unknown>>, name: string, value: unknown): unknown {
  if (value instanceof AppError)
    return { error: messageOf(value), code: value.code, stack: namingSources(value.stack) };
  if (value instanceof Error) return { error: messageOf(value), stack: namingSources(value.stack) };
  // `value` has been through toJSON, which libs/kubernetes/api may have defined for bigints.
  const original = this[name];
  if (typeof original === "bigint") return original.toString(16);
  return value;
}
