// Type-checks the expressions of admission policies and writes the results to their status. Several API servers may do
// this concurrently, because they compute the same result.
import { typeWarnings } from "@keelson/admission";
import { AppError, messageOf } from "@keelson/base";
import {
  conflict,
  jsonEqual,
  type KindTable,
  type KubeObject,
  notFound,
  type ValidatingAdmissionPolicy,
} from "@keelson/api";
import type { Scope } from "@keelson/ports";
import type { WatchCache } from "../cache/watch-cache.ts";
import { policyStatusEveryMs } from "../limits.ts";
import type { Modification, ObjectStore } from "../storage/object-store.ts";
import type { ApiserverWorld } from "../world.ts";

export type PolicyStatusParts = {
  readonly cache: WatchCache;
  readonly kinds: () => KindTable;
  readonly objects: ObjectStore;
  readonly world: Pick<ApiserverWorld, "telemetry">;
};

const resource = { group: "admissionregistration.k8s.io", resource: "validatingadmissionpolicies" };
const cause = { actor: "system:apiserver", why: "type-checked its expressions" };

/** Runs until the scope stops. */
export async function runPolicyStatusController(parts: PolicyStatusParts, scope: Scope): Promise<void> {
  let seen = -1;
  while (!scope.stopped) {
    const { lastRevision } = parts.cache.collection(resource.resource);
    try {
      if (lastRevision !== seen) await checkPolicies(parts);
      seen = lastRevision;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      parts.world.telemetry.logger.log("warn", "failed to update the status of admission policies", {
        cause: messageOf(error),
      });
    }
    await scope.sleep(policyStatusEveryMs);
  }
}

/** Checks every policy that changed since its last check. */
export async function checkPolicies(parts: PolicyStatusParts): Promise<void> {
  const prefix = `/registry/${resource.resource}/`;
  for (const object of parts.objects.cachedBelow(prefix)) {
    const policy = object as ValidatingAdmissionPolicy;
    const { generation = 0, name = "" } = policy.metadata;
    if (policy.status?.observedGeneration === generation) continue;
    const warnings = typeWarnings(policy.spec ?? {}, parts.kinds().all);
    const typeChecking = warnings.length === 0 ? {} : { expressionWarnings: warnings };
    await parts.objects.modify(
      `${prefix}${name}`,
      {
        cause,
        dryRun: false,
        missing: () => notFound(resource, name),
        exhausted: () => conflict(resource, name, "the object was modified concurrently"),
      },
      ({ object: stored }): Modification => {
        const status = {
          ...(stored as ValidatingAdmissionPolicy).status,
          observedGeneration: generation,
          typeChecking,
        };
        const isSame = stored.metadata.uid === policy.metadata.uid && stored.metadata.generation === generation;
        return isSame && !jsonEqual(status, stored["status"])
          ? { kind: "write", object: { ...stored, status } as KubeObject }
          : { kind: "keep" };
      },
    );
  }
}
