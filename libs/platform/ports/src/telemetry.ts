// Traces, metrics and logs. A process exports them with OpenTelemetry; the simulator records it.
// No call here may block, throw or add an await to a deterministic path.

export type AttributeValue = string | number | boolean;
export type Attributes = Readonly<Record<string, AttributeValue>>;

/** W3C trace context: `00-<32 hex trace id>-<16 hex span id>-<2 hex flags>`. */
export type TraceParent = string;

export interface Span {
  /** To be sent along with whatever this work causes. Empty when tracing is off. */
  readonly traceparent: TraceParent;
  set(name: string, value: AttributeValue): void;
  event(name: string, attributes?: Attributes): void;
  /** Ends the span; `error` marks it as failed. */
  end(error?: unknown): void;
}

export interface SpanOptions {
  /** OpenTelemetry's span kind. Without it, the span is internal. */
  readonly kind?: "server" | "client" | "producer" | "consumer";
  /** Same trace, child of. */
  readonly parent?: TraceParent | undefined;
  /** Other traces that led here (a merged reconcile has several). */
  readonly links?: readonly TraceParent[];
  readonly attributes?: Attributes;
}

export interface Counter {
  add(value: number, labels?: Readonly<Record<string, string>>): void;
  /** `add` for one series, which is looked up once instead of at each call. */
  bind(labels: Readonly<Record<string, string>>): (value: number) => void;
}

export interface Gauge {
  set(value: number, labels?: Readonly<Record<string, string>>): void;
  /** Removes every series. For a gauge about objects that can be deleted, which `onCollect` then sets again. */
  clear(): void;
}

export interface Histogram {
  record(value: number, labels?: Readonly<Record<string, string>>): void;
  /** `record` for one series, which is looked up once instead of at each call. */
  bind(labels: Readonly<Record<string, string>>): (value: number) => void;
  /** Exposes a series with no observations, so that a rate covers its first one. */
  declare(labels?: Readonly<Record<string, string>>): void;
}

export interface Metrics {
  /** Names are Prometheus names; registering one twice returns the same instrument. */
  counter(name: string, help: string): Counter;
  gauge(name: string, help: string): Gauge;
  histogram(name: string, help: string, buckets: readonly number[]): Histogram;
  /** Runs before each exposition, to set gauges that are read rather than kept, until the returned function is called. */
  onCollect(callback: () => void): () => void;
  /** Removes the series of every metric that have all these labels. What `bind` returned for them has no effect any more. */
  remove(labels: Readonly<Record<string, string>>): void;
  /** Prometheus text format 0.0.4. */
  expose(): string;
}

export type LogLevel = "debug" | "info" | "warn" | "error";

export interface Logger {
  /** A field `traceparent` is written as `trace_id` and `span_id`. */
  log(level: LogLevel, message: string, fields?: Readonly<Record<string, unknown>>): void;
  /** A logger that adds `fields` to every line. */
  with(fields: Readonly<Record<string, unknown>>): Logger;
}

export interface Telemetry {
  /** True if spans are exported, so that computing their attributes is worthwhile. Defaults to false. */
  readonly recording?: boolean;
  readonly logger: Logger;
  readonly metrics: Metrics;
  span(name: string, options?: SpanOptions): Span;
}
