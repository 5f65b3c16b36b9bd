// The strategy of HorizontalPodAutoscaler.
import type { HorizontalPodAutoscaler as HpaV1 } from "../../../gen/autoscaling-v1.ts";
import type { HorizontalPodAutoscaler } from "../../../gen/autoscaling-v2.ts";
import { type Draft, draftOf } from "../../../object/json.ts";
import { defineStrategy } from "../../../strategies/strategy.ts";
import { cpuMetric, hpaToV1, hpaToV2, specAnnotations, statusAnnotations, withAnnotations } from "./conversion.ts";
import { hpaPrinter, hpaV1Printer } from "./printer.ts";
import { validateHpa, validateHpaStatus } from "./validation.ts";

export const hpaStrategy = defineStrategy<HorizontalPodAutoscaler>({
  hasGeneration: true,
  defaults: defaultHpa,
  initialStatus: () => ({ currentMetrics: null, desiredReplicas: 0 }),
  validate: validateHpa,
  validateStatus: (hpa, _old, problems) => validateHpaStatus(hpa, problems),
  printer: hpaPrinter,
});

/** The annotations that stand for fields of v2 belong to the spec or the status, like those fields. */
export const hpaV1Strategy = defineStrategy<HpaV1>({
  hasGeneration: true,
  defaults(hpa) {
    if (hpa.spec === undefined) return;
    hpa.spec.minReplicas ??= 1;
    const converted = draftOf(hpaToV2(hpa));
    defaultHpa(converted);
    Object.assign(hpa, hpaToV1(converted));
  },
  initialStatus: () => ({ currentReplicas: 0, desiredReplicas: 0 }),
  onCreate: (hpa) => void Object.assign(hpa, keeping(statusAnnotations, hpa, undefined)),
  onUpdate: (hpa, old) => void Object.assign(hpa, keeping(statusAnnotations, hpa, old)),
  onStatusUpdate: (hpa, old) => keeping(specAnnotations, hpa, old),
  validate: (hpa, problems) => validateHpa(hpaToV2(hpa), problems),
  validateStatus: (hpa, _old, problems) => validateHpaStatus(hpaToV2(hpa), problems),
  printer: hpaV1Printer,
});

function keeping(annotations: Readonly<Record<string, string>>, hpa: HpaV1, old: HpaV1 | undefined): HpaV1 {
  const kept = Object.values(annotations).map((key) => [key, old?.metadata.annotations?.[key]] as const);
  return { ...hpa, metadata: withAnnotations(hpa.metadata, Object.fromEntries(kept)) };
}

function defaultHpa({ spec }: Draft<HorizontalPodAutoscaler>): void {
  if (spec === undefined) return;
  spec.minReplicas ??= 1;
  spec.metrics ??= [draftOf(cpuMetric())];
  if (spec.behavior === undefined) return;
  const { behavior } = spec;
  const up = (behavior.scaleUp ??= {});
  up.stabilizationWindowSeconds ??= 0;
  up.selectPolicy ??= "Max";
  up.policies ??= [
    { type: "Pods", value: 4, periodSeconds: 15 },
    { type: "Percent", value: 100, periodSeconds: 15 },
  ];
  const down = (behavior.scaleDown ??= {});
  down.selectPolicy ??= "Max";
  down.policies ??= [{ type: "Percent", value: 100, periodSeconds: 15 }];
}
