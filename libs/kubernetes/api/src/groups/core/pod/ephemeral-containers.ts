// The `pods/ephemeralcontainers` subresource, which can only add ephemeral containers.
import { isMirrorPod } from "../../../object/node-pods.ts";
import type { Pod } from "../../../gen/core-v1.ts";
import { jsonEqual } from "../../../object/json.ts";
import type { SubresourceSpec } from "../../../strategies/strategy.ts";
import { emptyPodSpec, validatePod } from "./spec.ts";
import { changedFields } from "./update.ts";

export const ephemeralContainersSubresource: SubresourceSpec<Pod> = {
  prepare({ metadata, spec }, old) {
    const { ephemeralContainers: _old, ...kept } = old.spec ?? emptyPodSpec;
    const ephemeralContainers = spec?.ephemeralContainers;
    return {
      ...old,
      metadata: { ...old.metadata, managedFields: metadata.managedFields },
      spec: ephemeralContainers === undefined ? kept : { ...kept, ephemeralContainers },
    };
  },
  validate(pod, old, problems) {
    validatePod(pod, problems);
    const wanted = new Map(pod.spec?.ephemeralContainers?.map((container) => [container.name, container]));
    const at = problems.at("spec.ephemeralContainers");
    for (const before of old.spec?.ephemeralContainers ?? []) {
      const now = wanted.get(before.name);
      const subject = `existing ephemeral containers ${JSON.stringify(before.name)}`;
      if (now === undefined) at.forbidden(`${subject} may not be removed\n`);
      else if (!jsonEqual(now, before))
        at.forbidden(`${subject} may not be changed\nchanged: ${changedFields(now, before).join(", ")}\n`);
    }
  },
  validateTarget(pod, problems) {
    if (isMirrorPod(pod)) problems.elsewhere("[]").forbidden("static pods do not support ephemeral containers");
  },
};
