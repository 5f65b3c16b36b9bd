// The strategy of Pod.
import type { Pod } from "../../../gen/core-v1.ts";
import { defineStrategy } from "../../../strategies/strategy.ts";
import { defaultPod } from "./defaults.ts";
import { podPrinter } from "./printer.ts";
import { qosClassOf } from "./qos.ts";
import { resized, validatePodResize, validateResizable } from "./resize.ts";
import { validatePod, validatePodUpdate } from "./spec.ts";
import { validatePodStatusUpdate } from "./status.ts";
import { podWarnings } from "./warnings.ts";

export const podStrategy = defineStrategy<Pod>({
  hasGeneration: true,
  defaults: defaultPod,
  initialStatus: (pod) => ({ phase: "Pending", qosClass: qosClassOf(pod) }),
  validate: validatePod,
  validateUpdate: validatePodUpdate,
  validateStatus: validatePodStatusUpdate,
  subresources: {
    ephemeralcontainers: {
      prepare: withEphemeralContainers,
      validate: (pod, _old, problems) => validatePod(pod, problems),
    },
    resize: { prepare: resized, validate: validatePodResize, validateTarget: validateResizable },
  },
  warnings: (pod, old) => (old === undefined ? podWarnings(pod) : []),
  hasStatusApart: true,
  deletion: {
    // A pod that never ran or has finished is removed immediately.
    graceSeconds({ spec, status }, asked) {
      if ((spec?.nodeName ?? "") === "" || status?.phase === "Failed" || status?.phase === "Succeeded") return 0;
      const seconds = asked ?? Number(spec?.terminationGracePeriodSeconds ?? 30);
      return seconds < 0 ? 1 : seconds;
    },
  },
  statusMayChangeLabels: true,
  printer: podPrinter,
});

function withEphemeralContainers({ metadata, spec }: Pod, old: Pod): Pod {
  return {
    ...old,
    metadata: { ...old.metadata, managedFields: metadata.managedFields },
    spec: { containers: [], ...old.spec, ephemeralContainers: spec?.ephemeralContainers },
  };
}
