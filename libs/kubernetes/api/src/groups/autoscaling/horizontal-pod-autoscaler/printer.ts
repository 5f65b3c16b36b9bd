// The columns of HorizontalPodAutoscalers.
import type { HorizontalPodAutoscaler as HpaV1 } from "../../../gen/autoscaling-v1.ts";
import type { HorizontalPodAutoscaler, MetricSpec, MetricStatus } from "../../../gen/autoscaling-v2.ts";
import { ageOf, nameOf, none, printer, unset } from "../../../tables/printer.ts";

const hpaColumns = ["Name", "Reference", "Targets", "MinPods", "#MaxPods", "#Replicas", "Age"];

/** Targets shown before `+ N more...`. */
const targetsMax = 2;

type Amounts = {
  readonly value?: string | undefined;
  readonly averageValue?: string | undefined;
  readonly averageUtilization?: number | undefined;
};

export const hpaPrinter = printer<HorizontalPodAutoscaler>(hpaColumns, (hpa, nowMs) => {
  const { spec, status } = hpa;
  const target = spec?.scaleTargetRef;
  const head = [
    nameOf(hpa),
    `${target?.kind ?? ""}/${target?.name ?? ""}`,
    hpaTargets(spec?.metrics ?? [], status?.currentMetrics ?? []),
  ];
  return [
    ...head,
    String(spec?.minReplicas ?? unset),
    spec?.maxReplicas ?? 0,
    status?.currentReplicas ?? 0,
    ageOf(hpa, nowMs),
  ];
});

export const hpaV1Printer = printer<HpaV1>(hpaColumns, (hpa, nowMs) => {
  const { spec, status } = hpa;
  const wanted = spec?.targetCPUUtilizationPercentage;
  const current = status?.currentCPUUtilizationPercentage;
  const targets =
    wanted === undefined ? none : `cpu: ${current === undefined ? "<unknown>" : `${current}%`}/${wanted}%`;
  const target = spec?.scaleTargetRef;
  const head = [nameOf(hpa), `${target?.kind ?? ""}/${target?.name ?? ""}`, targets];
  return [
    ...head,
    String(spec?.minReplicas ?? unset),
    spec?.maxReplicas ?? 0,
    status?.currentReplicas ?? 0,
    ageOf(hpa, nowMs),
  ];
});

function hpaTargets(specs: readonly MetricSpec[], statuses: readonly MetricStatus[]): string {
  if (specs.length === 0) return none;
  const texts = specs.map((spec, index) => hpaTarget(spec, statuses[index]));
  const shown = texts.slice(0, targetsMax).join(", ");
  return texts.length > targetsMax ? `${shown} + ${texts.length - targetsMax} more...` : shown;
}

function hpaTarget(spec: MetricSpec, status: MetricStatus | undefined): string {
  const source = spec.resource ?? spec.containerResource;
  if (source !== undefined) {
    const current = status?.resource?.current ?? status?.containerResource?.current;
    return `${source.name}: ${amounts(current, source.target)}`;
  }
  if (spec.pods !== undefined) return amounts(status?.pods?.current, spec.pods.target);
  if (spec.object !== undefined) return amounts(status?.object?.current, spec.object.target);
  if (spec.external !== undefined) return amounts(status?.external?.current, spec.external.target);
  return "<unknown type>";
}

function amounts(current: Amounts | undefined, target: Amounts): string {
  if (target.averageUtilization !== undefined) {
    const now = current?.averageUtilization === undefined ? "<unknown>" : `${current.averageUtilization}%`;
    return `${now}/${target.averageUtilization}%`;
  }
  if (target.averageValue !== undefined) return `${current?.averageValue ?? "<unknown>"}/${target.averageValue}`;
  return `${current?.value ?? "<unknown>"}/${target.value ?? "<auto>"}`;
}
