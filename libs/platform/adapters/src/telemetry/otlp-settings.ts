// What a process exports over OTLP, from its endpoint flag and the standard OTEL_ variables. As the OpenTelemetry specification
// asks, a variable with an unusable value gives a warning and does not stop the process. Loads nothing of the SDK.
import { metricsIntervalMs, metricsIntervalMsMax } from "./limits.ts";

export type Sampling = {
  /** Share of traces that are kept, 0 to 1, chosen by trace id. */
  readonly ratio: number;
  /** A span with a parent follows the parent's decision instead. */
  readonly parentBased: boolean;
};

/** A signal is undefined when it is not exported. */
export type OtlpSettings = {
  readonly traces: { readonly url: string; readonly sampling: Sampling } | undefined;
  readonly metrics: { readonly url: string; readonly intervalMs: number } | undefined;
  readonly logs: { readonly url: string } | undefined;
  readonly warnings: readonly string[];
};

type Environment = Readonly<Record<string, string | undefined>>;

/** `endpoint` is a base URL such as `http://127.0.0.1:4318`; a signal's own endpoint variable takes precedence over it. */
export function readOtlpSettings(endpoint: string | undefined, environment: Environment): OtlpSettings {
  const variables = new Variables(environment);
  const isDisabled = variables.word("OTEL_SDK_DISABLED") === "true";
  const [traces, metrics, logs] = ["traces", "metrics", "logs"].map((signal) =>
    isDisabled ? undefined : urlOf(signal, endpoint, variables),
  );
  return {
    traces: traces === undefined ? undefined : { url: traces, sampling: samplingOf(variables) },
    metrics: metrics === undefined ? undefined : { url: metrics, intervalMs: intervalOf(variables) },
    logs: logs === undefined ? undefined : { url: logs },
    warnings: [...variables.warnings],
  };
}

export function isHttpUrl(text: string): boolean {
  return /^https?:$/.test(URL.parse(text)?.protocol ?? "");
}

class Variables {
  readonly warnings = new Set<string>();
  readonly #environment: Environment;

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /** An empty variable counts as unset. */
  text(name: string): string | undefined {
    return this.#environment[name]?.trim() || undefined;
  }

  word(name: string): string | undefined {
    return this.text(name)?.toLowerCase();
  }

  /** Values are left out of warnings: a URL can hold a password. */
  warn(name: string, problem: string): void {
    this.warnings.add(`${name} ${problem}`);
  }
}

function urlOf(signal: string, endpoint: string | undefined, variables: Variables): string | undefined {
  const prefix = `OTEL_EXPORTER_OTLP_${signal.toUpperCase()}`;
  const base = endpoint?.trim() || undefined;
  const own = variables.text(`${prefix}_ENDPOINT`);
  const url = own ?? (base === undefined ? undefined : `${base.replace(/\/$/, "")}/v1/${signal}`);
  if (url === undefined || !isSelected(signal, variables)) return undefined;
  if (!isHttpUrl(url)) {
    const name = own === undefined ? "the OTLP endpoint" : `${prefix}_ENDPOINT`;
    variables.warn(name, `is not an http or https URL; ${signal} are not exported`);
    return undefined;
  }
  const protocol = [`${prefix}_PROTOCOL`, "OTEL_EXPORTER_OTLP_PROTOCOL"].find(
    (name) => variables.word(name) !== undefined,
  );
  if (protocol !== undefined && variables.word(protocol) !== "http/json")
    variables.warn(protocol, "is ignored: the only protocol is http/json, which collectors serve on port 4318");
  return url;
}

function isSelected(signal: string, variables: Variables): boolean {
  const name = `OTEL_${signal.toUpperCase()}_EXPORTER`;
  const exporters = (variables.word(name) ?? "otlp").split(",").map((exporter) => exporter.trim());
  if (exporters.some((exporter) => exporter !== "otlp" && exporter !== "none"))
    variables.warn(name, "names an exporter that is not available; the choices are otlp and none");
  return exporters.includes("otlp") && !exporters.includes("none");
}

/** The default is always_on: stored revisions carry unsampled trace contexts from any time when export was off. */
function samplingOf(variables: Variables): Sampling {
  const sampler = variables.word("OTEL_TRACES_SAMPLER") ?? "always_on";
  const [, parentBased, kind] = /^(parentbased_)?(always_on|always_off|traceidratio)$/.exec(sampler) ?? [];
  if (kind === undefined) {
    const choices = "always_on, always_off or traceidratio, each also with the prefix parentbased_";
    variables.warn("OTEL_TRACES_SAMPLER", `is not ${choices}; always_on is used`);
  }
  const argument = variables.text("OTEL_TRACES_SAMPLER_ARG");
  let ratio = kind === "always_off" ? 0 : 1;
  if (argument !== undefined) {
    if (kind !== "traceidratio")
      variables.warn("OTEL_TRACES_SAMPLER_ARG", "is ignored: set OTEL_TRACES_SAMPLER to traceidratio");
    else if (Number(argument) >= 0 && Number(argument) <= 1) ratio = Number(argument);
    else variables.warn("OTEL_TRACES_SAMPLER_ARG", "is not a number from 0 to 1; 1 is used");
  }
  return { ratio, parentBased: parentBased !== undefined };
}

function intervalOf(variables: Variables): number {
  const ms = Number(variables.text("OTEL_METRIC_EXPORT_INTERVAL") ?? metricsIntervalMs);
  if (Number.isInteger(ms) && ms > 0 && ms <= metricsIntervalMsMax) return ms;
  const problem = `is not a number of milliseconds from 1 to ${metricsIntervalMsMax}; ${metricsIntervalMs} is used`;
  variables.warn("OTEL_METRIC_EXPORT_INTERVAL", problem);
  return metricsIntervalMs;
}
