// Proves against a stand-in collector on loopback that spans, metrics and logs arrive over OTLP, that traces are sampled, that
// queues are bounded, that a failing collector harms nothing, and that the SDK is not loaded without an endpoint.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { diag } from "@opentelemetry/api";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { exportQueueMax } from "./limits.ts";
import { createNodeTelemetry, type NodeTelemetry } from "./telemetry.ts";
import { parseTraceParent } from "./trace-parent.ts";

type Item = Readonly<Record<string, unknown>>;

let stderr = "";

beforeEach(() => {
  stderr = "";
  vi.spyOn(process.stderr, "write").mockImplementation((text) => (stderr += String(text)) !== "");
  for (const name of Object.keys(process.env)) if (name.startsWith("OTEL_")) vi.stubEnv(name, undefined);
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

/** `received(name)`: the items of all lists of that name in the requests so far. A null status never answers. */
async function start(
  variables: Readonly<Record<string, string>>,
  status: number | null = 200,
): Promise<{ telemetry: NodeTelemetry; paths: Set<string | undefined>; received: (list: string) => Item[] }> {
  const bodies: unknown[] = [];
  const paths = new Set<string | undefined>();
  const collector = createServer((request, response) => {
    paths.add(request.url);
    if (status === null) return;
    void json(request).then((body) => {
      bodies.push(body);
      return response.writeHead(status).end("{}");
    });
  }).listen(0, "127.0.0.1");
  await once(collector, "listening");
  onTestFinished(() => collector.close().closeAllConnections());
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  const otlpEndpoint = `http://127.0.0.1:${(collector.address() as AddressInfo).port}`;
  const telemetry = await createNodeTelemetry({ service: "keelson-test", instance: "a", level: "info", otlpEndpoint });
  onTestFinished(() => telemetry.shutdown());
  return { telemetry, paths, received: (list) => itemsOf(bodies, list) };
}

function itemsOf(value: unknown, list: string): Item[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([name, child]) => (name === list ? (child as Item[]) : itemsOf(child, list)));
}

const attribute = (key: string, stringValue: string): Item => ({ key, value: { stringValue } });

test("spans arrive with their links and status, and other signals stay off", async () => {
  const { telemetry, paths, received } = await start({
    OTEL_METRICS_EXPORTER: "none",
    OTEL_LOGS_EXPORTER: "none",
    OTEL_RESOURCE_ATTRIBUTES: "k8s.cluster.name=blue,service.name=other",
  });
  const cause = telemetry.span("cause");
  telemetry.span("effect", { links: [cause.traceparent] }).end(new Error("no luck"));
  telemetry.logger.log("info", "not exported");
  await telemetry.shutdown();
  await expect
    .poll(() => received("spans"))
    .toMatchObject([
      {
        name: "effect",
        status: { message: "no luck" },
        links: [{ spanId: parseTraceParent(cause.traceparent)?.spanId }],
      },
    ]);
  expect(received("attributes")).toContainEqual(attribute("service.name", "keelson-test"));
  expect(received("attributes")).toContainEqual(attribute("k8s.cluster.name", "blue"));
  expect([...paths]).toEqual(["/v1/traces"]);
});

test("metrics arrive at intervals under their Prometheus names", async () => {
  const { telemetry, received } = await start({ OTEL_METRIC_EXPORT_INTERVAL: "100" });
  telemetry.metrics.counter("requests_total", "Requests.").add(2, { code: "200" });
  const gauge = telemetry.metrics.gauge("size", "Size.");
  telemetry.metrics.onCollect(() => gauge.set(7));
  for (const value of [0.1, 0.5, 0.5, 5]) telemetry.metrics.histogram("seconds", "Time.", [0.1, 1]).record(value);
  const metric = (wanted: string): Item | undefined => received("metrics").find(({ name }) => name === wanted);
  await expect
    .poll(() => metric("size"), { timeout: 5_000 })
    .toMatchObject({ gauge: { dataPoints: [{ asDouble: 7 }] } });
  expect(metric("requests_total")).toMatchObject({
    sum: { isMonotonic: true, dataPoints: [{ asDouble: 2, attributes: [attribute("code", "200")] }] },
  });
  expect(metric("seconds")).toMatchObject({
    histogram: { dataPoints: [{ explicitBounds: [0.1, 1], bucketCounts: [1, 2, 1], count: 4, sum: 6.1 }] },
  });
});

test("log lines of the level arrive with their fields, and are still written to stderr", async () => {
  const { telemetry, received } = await start({});
  telemetry.logger.log("debug", "hidden");
  telemetry.logger.with({ member: 255n }).log("warn", "late", { cause: new Error("why") });
  await telemetry.shutdown();
  await expect
    .poll(() => received("logRecords"))
    .toMatchObject([{ body: { stringValue: "late" }, severityNumber: 13 }]);
  expect(received("attributes")).toContainEqual(attribute("member", "ff"));
  expect(received("values")).toContainEqual(attribute("error", "why"));
  expect(stderr).toContain('"message":"late"');
});

test("a ratio keeps that share of traces, each of them whole", async () => {
  const { telemetry, received } = await start({ OTEL_TRACES_SAMPLER: "traceidratio", OTEL_TRACES_SAMPLER_ARG: "0.25" });
  const parents = Array.from({ length: 400 }, () => telemetry.span("parent"));
  for (const parent of parents) {
    telemetry.span("child", { parent: parent.traceparent }).end();
    parent.end();
  }
  await telemetry.shutdown();
  const sampled = parents.filter(({ traceparent }) => traceparent.endsWith("-01")).length;
  // Seven standard deviations.
  expect(Math.abs(sampled - 100)).toBeLessThan(60);
  await expect.poll(() => received("spans").length).toBe(2 * sampled);
});

test("a parent-based sampler follows the caller's decision", async () => {
  const { telemetry } = await start({ OTEL_TRACES_SAMPLER: "parentbased_always_off" });
  const parent = `00-${"a".repeat(32)}-${"b".repeat(16)}-01`;
  expect(telemetry.span("child", { parent }).traceparent).toMatch(/-01$/);
  expect(telemetry.span("root").traceparent).toMatch(/-00$/);
});

test("what exceeds the queues is dropped", async () => {
  const { telemetry, received } = await start({ OTEL_METRICS_EXPORTER: "none" });
  for (let i = 0; i < 3 * exportQueueMax; i++) {
    telemetry.span("burst").end();
    telemetry.logger.log("info", "burst");
  }
  await telemetry.shutdown();
  for (const list of ["spans", "logRecords"]) {
    await expect.poll(() => received(list).length, { timeout: 10_000 }).toBeGreaterThanOrEqual(exportQueueMax);
    // Beside the queue, one batch is on its way.
    expect(received(list).length).toBeLessThanOrEqual(exportQueueMax + 512);
  }
});

test("a collector that rejects everything costs one warning, and the shutdown succeeds", async () => {
  const { telemetry } = await start({}, 400);
  telemetry.span("lost").end();
  telemetry.logger.log("info", "lost");
  await expect(telemetry.shutdown()).resolves.toBeUndefined();
  await expect.poll(() => stderr.match(/OTLP export has a problem/g)).toHaveLength(1);
});

test("a collector that never answers costs one warning, and does not hold up the shutdown", async () => {
  const { telemetry } = await start({}, null);
  telemetry.span("lost").end();
  // Without the limit, the exporter's own timeout outlives this test.
  await expect(telemetry.shutdown()).resolves.toBeUndefined();
  expect(stderr.match(/OTLP export has a problem/g)).toHaveLength(1);
}, 5_000);

test("what the SDK reports after the shutdown is not logged", async () => {
  const { telemetry } = await start({});
  await telemetry.shutdown();
  const before = stderr;
  diag.error("metrics export failed");
  expect(stderr).toBe(before);
});

test("without an endpoint no module of OpenTelemetry is loaded", () => {
  const script = `
    let loaded = false;
    process.getBuiltinModule("module").registerHooks({
      resolve: (name, context, next) => ((loaded ||= name.startsWith("@opentelemetry/")), next(name, context)),
    });
    const { createNodeTelemetry } = await import(${JSON.stringify(new URL("telemetry.ts", import.meta.url).href)});
    for (const otlpEndpoint of [undefined, "http://127.0.0.1:1"]) {
      await createNodeTelemetry({ service: "s", instance: "a", level: "error", otlpEndpoint });
      process.stdout.write(loaded + " ");
    }`;
  const output = execFileSync(process.execPath, ["--input-type=module", "-e", script], { encoding: "utf8", env: {} });
  expect(output).toBe("false true ");
});

test("a process that creates telemetry for each task listens to standard error only once", async () => {
  const options = { service: "test", instance: "a", level: "warn", otlpEndpoint: undefined } as const;
  await (await createNodeTelemetry(options)).shutdown();
  const listeners = process.stderr.listenerCount("error");
  await (await createNodeTelemetry(options)).shutdown();
  expect(process.stderr.listenerCount("error")).toBe(listeners);
});

test("a span has its kind, a log line its trace, and the service the name that the environment gives it", async () => {
  const { telemetry, received } = await start({ OTEL_SERVICE_NAME: "orders" });
  const span = telemetry.span("get", { kind: "server" });
  telemetry.logger.log("warn", "late", { traceparent: span.traceparent });
  span.end();
  await telemetry.shutdown();
  const [, traceId, spanId] = span.traceparent.split("-");
  await expect.poll(() => received("spans")).toMatchObject([{ kind: 2 }]);
  await expect.poll(() => received("logRecords")).toMatchObject([{ traceId, spanId }]);
  expect(stderr).toContain(`"trace_id":"${traceId}","span_id":"${spanId}"`);
  expect(received("attributes")).toContainEqual(attribute("service.name", "orders"));
});
