// Proves that logs are one JSON object a line, metrics read as Prometheus text, and that spans of one request stay in
// one trace without an exporter.
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { eventLoopSampleMs, seriesMax } from "./limits.ts";
import { createLogger, journalPriorities } from "./logger.ts";
import { createMetrics } from "./metrics.ts";
import { registerProcessMetrics } from "./process-metrics.ts";
import { parseTraceParent } from "./trace-parent.ts";
import { unrecordedSpan } from "./unrecorded-span.ts";

test("a log line is JSON, carries inherited fields, and respects the level", () => {
  const lines: string[] = [];
  const logger = createLogger({
    level: "info",
    fields: { service: "s" },
    write: (line) => lines.push(line),
    wallMs: () => 0,
  });
  logger.log("debug", "hidden");
  logger.with({ member: 255n }).log("warn", "line\nbreak", { cause: new Error("why") });
  expect(lines).toHaveLength(1);
  expect(JSON.parse(lines[0] ?? "")).toMatchObject({
    time: "1970-01-01T00:00:00.000Z",
    level: "warn",
    message: "line\nbreak",
    service: "s",
    member: "ff",
    cause: { error: "why" },
  });
});

test("a line for systemd's journal begins with its priority", () => {
  const lines: string[] = [];
  const write = (line: string): void => void lines.push(line);
  createLogger({ level: "info", fields: {}, write, prefixes: journalPriorities, wallMs: () => 0 }).log("warn", "late");
  expect(lines).toEqual(['<4>{"time":"1970-01-01T00:00:00.000Z","level":"warn","message":"late"}\n']);
});

test("counters, gauges and histograms expose Prometheus text", () => {
  const metrics = createMetrics();
  metrics.counter("requests_total", "Requests.").add(2, { code: '2"00' });
  const gauge = metrics.gauge("size", "Size.");
  metrics.onCollect(() => gauge.set(7));
  const histogram = metrics.histogram("seconds", "Time.", [0.1, 1]);
  for (const value of [0.05, 0.5, 5]) histogram.record(value);
  expect(metrics.expose()).toBe(`# HELP requests_total Requests.
# TYPE requests_total counter
requests_total{code="2\\"00"} 2
# HELP size Size.
# TYPE size gauge
size 7
# HELP seconds Time.
# TYPE seconds histogram
seconds_bucket{le="0.1"} 1
seconds_bucket{le="1"} 2
seconds_bucket{le="+Inf"} 3
seconds_sum 5.55
seconds_count 3
`);
});

test("without an exporter spans still form one trace", () => {
  const outer = unrecordedSpan("outer");
  const inner = unrecordedSpan("inner", { parent: outer.traceparent });
  expect(parseTraceParent(inner.traceparent)?.traceId).toBe(parseTraceParent(outer.traceparent)?.traceId);
  expect(inner.traceparent).not.toBe(outer.traceparent);
  expect(unrecordedSpan("other", { parent: "garbage" }).traceparent).toMatch(/^00-[0-9a-f]{32}-[0-9a-f]{16}-00$/);
});

test("labels name one series in any order, and their number is bounded", () => {
  const metrics = createMetrics();
  const counter = metrics.counter("requests_total", "Requests.");
  counter.add(1, { verb: "GET", code: "200" });
  counter.add(1, { code: "200", verb: "GET" });
  for (let i = 0; i < 2 * seriesMax; i++) counter.add(1, { user: String(i) });
  counter.add(1, { verb: "GET", code: "200" });
  const samples = metrics.expose().trim().split("\n").slice(2);
  expect(samples[0]).toBe('requests_total{verb="GET",code="200"} 3');
  expect(samples.at(-1)).toBe(`requests_total{overflow="true"} ${seriesMax + 1}`);
  expect(samples).toHaveLength(seriesMax + 1);
});

test("a blocked event loop shows in the metrics", async () => {
  const metrics = createMetrics();
  onTestFinished(registerProcessMetrics(metrics));
  await sleep(3 * eventLoopSampleMs);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2 * eventLoopSampleMs);
  await sleep(20);
  const delaySeconds = Number(/^nodejs_eventloop_lag_max_seconds (.*)/m.exec(metrics.expose())?.[1]);
  expect(delaySeconds).toBeGreaterThan((0.9 * eventLoopSampleMs) / 1_000);
});

test("garbage collections show in the metrics", async () => {
  const metrics = createMetrics();
  onTestFinished(registerProcessMetrics(metrics));
  // How much garbage causes a collection depends on what the process ran before, so each attempt adds some.
  const garbage: unknown[] = [];
  const exposeAfterGarbage = () => {
    for (let i = 0; i < 50; i++) garbage[0] = Array.from({ length: 10_000 }, () => ({}));
    return metrics.expose();
  };
  await expect
    .poll(exposeAfterGarbage, { timeout: 15_000 })
    .toMatch(/^nodejs_gc_duration_seconds_count\{kind="minor"\} [1-9]/m);
});
