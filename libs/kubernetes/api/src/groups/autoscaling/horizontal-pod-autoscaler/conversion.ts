// Conversion of HorizontalPodAutoscalers between autoscaling/v1 and v2. What v1 has no field for is kept as JSON in
// annotations, in upstream's formats. An annotation that does not decode is ignored.
import { conform } from "../../../decode/conform.ts";
import { parseJson } from "../../../decode/json-parser.ts";
import type { HorizontalPodAutoscaler as HpaV1 } from "../../../gen/autoscaling-v1.ts";
import type { HorizontalPodAutoscaler, HPAScalingRules, MetricSpec } from "../../../gen/autoscaling-v2.ts";
import { isJsonObject, type JsonObject, type JsonValue } from "../../../object/json.ts";

const prefix = "autoscaling.alpha.kubernetes.io/";
export const specAnnotations = { metrics: `${prefix}metrics`, behavior: `${prefix}behavior` } as const;
export const statusAnnotations = {
  currentMetrics: `${prefix}current-metrics`,
  conditions: `${prefix}conditions`,
} as const;

/** The field of a metric's source that holds its amounts: `target` in the spec, `current` in the status. */
type Side = "current" | "target";

/**
 * The v1 fields of each source, and their v2 paths. `*` stands for the side. A third element is what v1 writes for an
 * absent value.
 */
const resourceFields = [
  ["name", "name"],
  ["*AverageUtilization", "*.averageUtilization"],
  ["*AverageValue", "*.averageValue"],
] as const;
const sourceFields: Readonly<Record<string, readonly (readonly [v1: string, v2: string, absent?: string])[]>> = {
  object: [
    ["target", "describedObject"],
    ["metricName", "metric.name"],
    ["*Value", "*.value", "0"],
    ["selector", "metric.selector"],
    ["averageValue", "*.averageValue"],
  ],
  pods: [
    ["metricName", "metric.name"],
    ["*AverageValue", "*.averageValue", "0"],
    ["selector", "metric.selector"],
  ],
  resource: resourceFields,
  containerResource: [...resourceFields, ["container", "container"]],
  external: [
    ["metricName", "metric.name"],
    ["metricSelector", "metric.selector"],
    ["*Value", "*.value"],
    ["*AverageValue", "*.averageValue"],
  ],
};

export function hpaToV1(hpa: HorizontalPodAutoscaler): HpaV1 {
  const { behavior, metrics = [], ...spec } = hpa.spec ?? {};
  const { conditions, currentMetrics, ...status } = hpa.status ?? {};
  const current = currentMetrics ?? [];
  const others = metrics.filter((metric) => cpuTargetOf(metric) === undefined);
  const kept = {
    [specAnnotations.metrics]: others.length === 0 ? undefined : others.map((metric) => metricToV1(metric, "target")),
    [specAnnotations.behavior]: behavior && {
      ScaleUp: rulesToV1(behavior.scaleUp),
      ScaleDown: rulesToV1(behavior.scaleDown),
    },
    [statusAnnotations.conditions]: conditions,
    [statusAnnotations.currentMetrics]:
      current.length === 0 ? undefined : current.map((metric) => metricToV1(metric, "current")),
  };
  const texts = Object.entries(kept).map(([key, value]) => [key, value && JSON.stringify(value)] as const);
  const cpu = current.findLast(({ resource }) => resource?.name === "cpu")?.resource?.current.averageUtilization;
  return present({
    ...hpa,
    metadata: withAnnotations(hpa.metadata, Object.fromEntries(texts)),
    spec: present({
      ...spec,
      targetCPUUtilizationPercentage: metrics.map(cpuTargetOf).find((value) => value !== undefined),
    }),
    status: hpa.status && present({ currentReplicas: 0, ...status, currentCPUUtilizationPercentage: cpu }),
  }) as HpaV1;
}

export function hpaToV2(hpa: HpaV1): HorizontalPodAutoscaler {
  const { targetCPUUtilizationPercentage: wanted, ...spec } = hpa.spec ?? {};
  const { currentCPUUtilizationPercentage: cpu, currentReplicas, ...status } = hpa.status ?? {};
  const read = (
    part: "Spec" | "Status",
    field: string,
    key: string,
    toV2: (value: JsonValue) => unknown,
  ): JsonValue | undefined => {
    const parsed = parseJson(hpa.metadata.annotations?.[key] ?? "");
    const decoded = parsed.ok
      ? conform({ [field]: toV2(parsed.value as JsonValue) }, `autoscaling.v2.HorizontalPodAutoscaler${part}`)
      : parsed;
    return (decoded.ok ? (decoded.value as JsonObject)[field] : undefined) ?? undefined;
  };
  const metricsToV2 = (side: Side) => (list: JsonValue) =>
    Array.isArray(list) ? list.map((metric) => metricToV2(metric, side)) : list;
  const metrics = [
    ...((read("Spec", "metrics", specAnnotations.metrics, metricsToV2("target")) ?? []) as readonly MetricSpec[]),
  ];
  if (wanted !== undefined || metrics.length === 0) metrics.push(cpuMetric(wanted));
  const cpuStatus =
    cpu === undefined ? null : [{ type: "Resource", resource: { name: "cpu", current: { averageUtilization: cpu } } }];
  const keys = [...Object.values(specAnnotations), ...Object.values(statusAnnotations)];
  return present({
    ...hpa,
    metadata: withAnnotations(hpa.metadata, Object.fromEntries(keys.map((key) => [key, undefined]))),
    spec: present({ ...spec, metrics, behavior: read("Spec", "behavior", specAnnotations.behavior, uncapitalized) }),
    status:
      hpa.status &&
      present({
        ...status,
        currentReplicas: currentReplicas || undefined,
        conditions: read("Status", "conditions", statusAnnotations.conditions, (list) => list),
        currentMetrics:
          read("Status", "currentMetrics", statusAnnotations.currentMetrics, metricsToV2("current")) ?? cpuStatus,
      }),
  }) as HorizontalPodAutoscaler;
}

/** Without an argument, the metric of an autoscaler that names none. */
export function cpuMetric(averageUtilization = 80): MetricSpec {
  return { type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization } } };
}

function cpuTargetOf({ resource, type }: MetricSpec): number | undefined {
  return type === "Resource" && resource?.name === "cpu" ? resource.target.averageUtilization : undefined;
}

function metricToV1(metric: object, side: Side): JsonObject {
  return mapSources(metric as JsonObject, (source, fields) => {
    const entries = fields.map(([name, path, absent]) => {
      const steps = path.replace("*", side).split(".");
      const value = steps.reduce<JsonValue | undefined>(
        (at, step) => (isJsonObject(at) ? at[step] : undefined),
        source,
      );
      const isAlwaysWritten = name === "*AverageValue" && side === "current" && fields !== sourceFields["external"];
      return [name.replace("*", side), value ?? (isAlwaysWritten ? "0" : absent)] as const;
    });
    return Object.fromEntries(entries);
  });
}

function metricToV2(metric: JsonValue, side: Side): JsonValue {
  if (!isJsonObject(metric)) return metric;
  return mapSources(metric, (source, fields) => {
    // Earlier releases wrote the v2 form into the annotations.
    if (isJsonObject(source["metric"]) || (isJsonObject(source[side]) && source["metricName"] === undefined))
      return source;
    const out: Record<string, JsonValue | undefined> = {};
    for (const [name, path] of fields) {
      const [field = "", inner] = path.replace("*", side).split(".");
      const value = source[name.replace("*", side)];
      out[field] = inner === undefined ? value : { ...(out[field] as JsonObject), [inner]: value };
    }
    if (side === "current") return out;
    const { averageUtilization, averageValue, value } = out["target"] as JsonObject;
    const isAverage = value === undefined || (averageValue !== undefined && fields === sourceFields["object"]);
    const type = averageUtilization !== undefined ? "Utilization" : isAverage ? "AverageValue" : "Value";
    return {
      ...out,
      target: { type, averageUtilization, averageValue, value: isAverage && value === "0" ? undefined : value },
    };
  });
}

function mapSources(
  metric: JsonObject,
  convert: (source: JsonObject, fields: (typeof sourceFields)[string]) => JsonObject,
): JsonObject {
  const sources = Object.entries(sourceFields).flatMap(([name, fields]) => {
    const source = metric[name];
    return isJsonObject(source) ? [[name, convert(source, fields)] as const] : [];
  });
  return { type: metric["type"], ...Object.fromEntries(sources) };
}

/** Upstream writes the behaviour with the names of its Go fields. */
function rulesToV1(rules: HPAScalingRules | undefined): unknown {
  if (rules === undefined) return null;
  return {
    StabilizationWindowSeconds: rules.stabilizationWindowSeconds ?? null,
    SelectPolicy: rules.selectPolicy ?? null,
    Policies:
      rules.policies?.map(({ periodSeconds, type, value }) => ({
        Type: type,
        Value: value,
        PeriodSeconds: periodSeconds,
      })) ?? null,
    Tolerance: rules.tolerance ?? null,
  };
}

function uncapitalized(value: JsonValue | undefined): JsonValue | undefined {
  if (Array.isArray(value)) return value.map(uncapitalized) as JsonValue;
  if (!isJsonObject(value)) return value;
  const entries = Object.entries(value).map(([key, inner]) => [
    key.charAt(0).toLowerCase() + key.slice(1),
    uncapitalized(inner),
  ]);
  return Object.fromEntries(entries) as JsonObject;
}

/** Sets the annotations, and removes those that are undefined. */
export function withAnnotations(
  metadata: HpaV1["metadata"],
  changes: Readonly<Record<string, string | undefined>>,
): HpaV1["metadata"] {
  const annotations = present({ ...metadata.annotations, ...changes }) as Record<string, string>;
  return present({ ...metadata, annotations: Object.keys(annotations).length === 0 ? undefined : annotations });
}

function present<T extends object>(object: T): T {
  return Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined)) as T;
}
