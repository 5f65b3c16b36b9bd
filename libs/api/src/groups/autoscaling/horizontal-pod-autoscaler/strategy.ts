// The strategy of HorizontalPodAutoscaler.
import type { HorizontalPodAutoscaler as HpaV1 } from "../../../gen/autoscaling-v1.ts";
import type { HorizontalPodAutoscaler } from "../../../gen/autoscaling-v2.ts";
import { defineStrategy } from "../../../strategies/strategy.ts";
import { hpaPrinter, hpaV1Printer } from "./printer.ts";
import { validateHpa, validateHpaV1 } from "./validation.ts";

export const hpaStrategy = defineStrategy<HorizontalPodAutoscaler>({
  hasGeneration: true,
  defaults({ spec }) {
    if (spec === undefined) return;
    spec.minReplicas ??= 1;
    if ((spec.metrics ?? []).length === 0)
      spec.metrics = [
        { type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 80 } } },
      ];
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
  },
  initialStatus: () => ({ currentMetrics: null, desiredReplicas: 0 }),
  validate: validateHpa,
  printer: hpaPrinter,
});

export const hpaV1Strategy = defineStrategy<HpaV1>({
  hasGeneration: true,
  defaults({ spec }) {
    if (spec !== undefined) spec.minReplicas ??= 1;
  },
  initialStatus: () => ({ currentReplicas: 0, desiredReplicas: 0 }),
  validate: validateHpaV1,
  printer: hpaV1Printer,
});
