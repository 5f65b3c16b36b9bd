// Warns about each field, label or annotation without an effect that a write newly sets, whatever the verb. It never
// rejects a request.
import { behaviourWarnings, fieldEffectWarnings, type KubeObject, metadataEffectWarnings } from "@keelson/api";
import type { Lookup } from "../storage/lookup.ts";
import type { AdmissionPlugin } from "./admission.ts";
import { clusterWarnings, workloadWarnings } from "./cluster-warnings.ts";

const subresourcesWithSpec: ReadonlySet<string> = new Set(["", "ephemeralcontainers", "resize"]);

export function fieldEffects(lookup: Lookup): AdmissionPlugin {
  const warningsOf = (object: KubeObject, definition: string): readonly string[] => [
    ...metadataEffectWarnings(object, definition),
    ...fieldEffectWarnings(object, definition),
    ...behaviourWarnings(object),
    ...clusterWarnings(lookup, object, definition),
  ];
  return {
    name: "FieldEffects",
    validate: ({ kind: { definition }, operation, subresource, object, old, warnings, user, dryRun }) => {
      const isWrite = operation === "CREATE" || operation === "UPDATE";
      if (definition === undefined || !isWrite || !subresourcesWithSpec.has(subresource)) return undefined;
      const found = warningsOf(object, definition);
      const known = new Set(found.length === 0 || old === undefined ? [] : warningsOf(old, definition));
      for (const warning of found) if (!known.has(warning)) warnings.push(warning);
      // A controller would only log it, for each pod.
      if (operation === "CREATE" && !dryRun && !isController(user.name))
        warnings.push(...workloadWarnings(lookup, object, definition));
      return undefined;
    },
  };
}

function isController(username: string): boolean {
  return /^system:(kube-controller-manager$|node:|serviceaccount:kube-system:)/.test(username);
}
