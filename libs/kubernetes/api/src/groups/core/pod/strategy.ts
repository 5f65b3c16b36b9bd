// The strategy of Pod.
import type { Pod } from "../../../gen/core-v1.ts";
import { defineStrategy } from "../../../strategies/strategy.ts";
import { defaultPod } from "./defaults.ts";
import { ephemeralContainersSubresource } from "./ephemeral-containers.ts";
import { podPrinter } from "./printer.ts";
import { resizeSubresource } from "./resize.ts";
import { mergeLabelKeys } from "./scheduling.ts";
import { copyAppArmorAnnotations } from "./security-profiles.ts";
import { validatePod, validatePodCreate } from "./spec.ts";
import { initialPodStatus, keepUnsentStatus, podStatusWarnings, validatePodStatusUpdate } from "./status.ts";
import { validatePodUpdate } from "./update.ts";
import { nameWarnings, templateWarnings } from "./warnings.ts";

export const podStrategy = defineStrategy<Pod>({
  hasGeneration: true,
  hasStatusApart: true,
  statusKeeps: ["ownerReferences"],
  defaults: defaultPod,
  initialStatus: initialPodStatus,
  onCreate(pod) {
    mergeLabelKeys(pod);
    copyAppArmorAnnotations(pod);
  },
  onStatusUpdate: keepUnsentStatus,
  validate: validatePod,
  validateCreate: validatePodCreate,
  validateUpdate: validatePodUpdate,
  validateStatus: validatePodStatusUpdate,
  deletion: {
    // A pod that never ran or has finished is removed immediately.
    graceSeconds({ spec, status }, asked) {
      if ((spec?.nodeName ?? "") === "" || status?.phase === "Failed" || status?.phase === "Succeeded") return 0;
      const seconds = asked ?? Number(spec?.terminationGracePeriodSeconds ?? 30);
      return seconds < 0 ? 1 : seconds;
    },
  },
  subresources: { ephemeralcontainers: ephemeralContainersSubresource, resize: resizeSubresource },
  // Most of the spec is immutable, so a warning on update could not be acted on.
  warnings: (pod, old) => (old === undefined ? [...nameWarnings(pod), ...templateWarnings(pod, "")] : []),
  statusWarnings: podStatusWarnings,
  printer: podPrinter,
});
