// Type-checks the expressions of admission policies and writes the results to their status. Several API servers may do
// this concurrently, because they compute the same result.
import { typeWarnings } from "@keelson/admission";
import { AppError, messageOf } from "@keelson/base";
import { conflict, jsonEqual, type KubeObject, notFound, type ValidatingAdmissionPolicy } from "@keelson/api";
import type { Scope } from "@keelson/ports";
import { policyStatusEveryMs } from "../limits.ts";
import type { ApiServer } from "../server.ts";
import type { Modification } from "../storage/object-store.ts";

const resource = { group: "admissionregistration.k8s.io", resource: "validatingadmissionpolicies" };
const cause = { actor: "system:apiserver", why: "type-checked its expressions" };

/** Runs until the scope stops. */
export async function runPolicyStatusController(server: ApiServer, scope: Scope): Promise<void> {
  let seen = -1;
  while (!scope.stopped) {
    const { lastRevision } = server.cache.collection(resource.resource);
    try {
      if (lastRevision !== seen) await checkPolicies(server);
      seen = lastRevision;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      server.world.telemetry.logger.log("warn", "failed to update the status of admission policies", {
        cause: messageOf(error),
      });
    }
    await scope.sleep(policyStatusEveryMs);
  }
}

/** Checks every policy that changed since its last check. */
export async function checkPolicies(server: ApiServer): Promise<void> {
  const prefix = `/registry/${resource.resource}/`;
  for (const object of server.objects.cachedBelow(prefix)) {
    const policy = object as ValidatingAdmissionPolicy;
    const { generation = 0, name = "" } = policy.metadata;
    if (policy.status?.observedGeneration === generation) continue;
    const warnings = typeWarnings(policy.spec ?? {}, server.kinds().all);
    const typeChecking = warnings.length === 0 ? {} : { expressionWarnings: warnings };
    await server.objects.modify(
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
        const isSame = stored.metadata.generation === generation && !jsonEqual(status, stored["status"]);
        return isSame ? { kind: "write", object: { ...stored, status } as KubeObject } : { kind: "keep" };
      },
    );
  }
}
