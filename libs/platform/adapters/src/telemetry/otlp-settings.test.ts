// Proves that the standard OTEL_ variables choose signals, endpoints and sampling, and that an unusable value gives a warning.
import { expect, test } from "vitest";
import { readOtlpSettings } from "./otlp-settings.ts";

const endpoint = "http://127.0.0.1:4318/";
const off = { traces: undefined, metrics: undefined, logs: undefined, warnings: [] };

test("an endpoint switches all three signals on", () => {
  expect(readOtlpSettings(endpoint, {})).toEqual({
    traces: { url: `${endpoint}v1/traces`, sampling: { ratio: 1, parentBased: false } },
    metrics: { url: `${endpoint}v1/metrics`, intervalMs: 60_000 },
    logs: { url: `${endpoint}v1/logs` },
    warnings: [],
  });
});

test("nothing is exported without an endpoint, or with the SDK disabled", () => {
  expect(readOtlpSettings(undefined, { OTEL_TRACES_EXPORTER: "otlp" })).toEqual(off);
  expect(readOtlpSettings("", { OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: "" })).toEqual(off);
  expect(readOtlpSettings(endpoint, { OTEL_SDK_DISABLED: "TRUE" })).toEqual(off);
});

test("a signal can be switched off, or have an endpoint of its own", () => {
  const url = "https://127.0.0.1/otlp/logs";
  const variables = {
    OTEL_TRACES_EXPORTER: "None\r",
    OTEL_METRICS_EXPORTER: "none",
    OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: url,
  };
  for (const base of [endpoint, undefined])
    expect(readOtlpSettings(base, variables)).toEqual({ ...off, logs: { url } });
});

test.each([
  ["always_off", undefined, { ratio: 0, parentBased: false }],
  ["parentbased_always_on", undefined, { ratio: 1, parentBased: true }],
  ["traceidratio", "0", { ratio: 0, parentBased: false }],
  ["traceidratio", "", { ratio: 1, parentBased: false }],
  ["ParentBased_TraceIdRatio", "0.25", { ratio: 0.25, parentBased: true }],
])("sampler %s with argument %s", (OTEL_TRACES_SAMPLER, OTEL_TRACES_SAMPLER_ARG, sampling) => {
  const settings = readOtlpSettings(endpoint, { OTEL_TRACES_SAMPLER, OTEL_TRACES_SAMPLER_ARG });
  expect(settings).toMatchObject({ traces: { sampling }, warnings: [] });
});

test.each([
  ["OTEL_TRACES_SAMPLER", "xray", {}],
  ["OTEL_TRACES_SAMPLER_ARG", "0.5", {}],
  ["OTEL_TRACES_SAMPLER_ARG", "50%", { OTEL_TRACES_SAMPLER: "traceidratio" }],
  ["OTEL_METRICS_EXPORTER", "prometheus", {}],
  ["OTEL_METRIC_EXPORT_INTERVAL", "10s", {}],
  ["OTEL_EXPORTER_OTLP_PROTOCOL", "grpc", {}],
  ["OTEL_EXPORTER_OTLP_LOGS_ENDPOINT", "localhost:4318", {}],
])("%s=%s gives one warning that names it", (name, value, others) => {
  expect(readOtlpSettings(endpoint, { ...others, [name]: value }).warnings).toEqual([
    expect.stringMatching(`^${name} `),
  ]);
});
