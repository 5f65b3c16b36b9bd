// HorizontalPodAutoscaler controller: reconciles on creation, on spec changes, and periodically.
import { resources, trigger, type ControllerSpec } from "@keelson/api";
import { sameJson } from "../shared/names.ts";
import { planAutoscaler, type AutoscalerOptions } from "./plan.ts";

const type = resources.horizontalpodautoscalers;

export function horizontalPodAutoscaler(options: AutoscalerOptions): ControllerSpec {
  return {
    name: "horizontal-pod-autoscaler",
    component: "horizontal-pod-autoscaler",
    reads: [resources.pods],
    triggers: [
      trigger(type, (change) =>
        // The controller's own status writes must not trigger an early reconcile.
        change.kind === "updated" && sameJson(change.previous.spec, change.object.spec) ? [] : [change.key],
      ),
    ],
    plan: (view, key, context) => planAutoscaler(options, view, key, context),
    // Reconciles mostly wait for metrics; one hanging metrics source must not block the other autoscalers.
    concurrency: 64,
  };
}
