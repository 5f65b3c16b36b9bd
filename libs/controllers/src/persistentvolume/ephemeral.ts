// Generic ephemeral volumes: creates claims that are owned by one pod and deleted with it.
import {
  idlePlan,
  resources,
  trigger,
  type Action,
  type ControllerSpec,
  type ObjectKey,
  type ObjectView,
  type PersistentVolumeClaim,
  type Plan,
  type Pod,
  type Volume,
} from "@keelson/api";
import { podsByClaim } from "../shared/claims.ts";
import { controllerReference, isControlledBy } from "../shared/owners.ts";
import { isTerminating } from "../shared/pods.ts";

const claims = resources.persistentvolumeclaims;

export const ephemeralVolumeController: ControllerSpec = {
  name: "ephemeral-volume",
  component: "ephemeral_volume",
  indexes: [podsByClaim],
  triggers: [
    trigger(resources.pods, (change) =>
      change.kind === "added" && (change.object.spec?.volumes ?? []).some(isEphemeral) ? [change.key] : [],
    ),
    trigger(claims, (change, view) =>
      change.kind === "deleted"
        ? view
            .by(resources.pods, "claim", change.key)
            .map(({ metadata }) => `${metadata.namespace ?? ""}/${metadata.name ?? ""}`)
        : [],
    ),
  ],
  plan: planEphemeralClaims,
};

/** Reconciles one Pod. */
export function planEphemeralClaims(view: ObjectView, key: ObjectKey): Plan {
  const pod = view.get(resources.pods, key);
  if (pod === undefined || isTerminating(pod)) return idlePlan();
  const wanted = (pod.spec?.volumes ?? []).filter(isEphemeral).map((volume) => claimFor(pod, volume));
  const standing = wanted.map((claim) =>
    view.get(claims, `${claim.metadata.namespace ?? ""}/${claim.metadata.name ?? ""}`),
  );
  const foreign = standing.find((claim) => claim !== undefined && !isControlledBy(claim, pod));
  if (foreign !== undefined) {
    const { namespace = "", name = "" } = foreign.metadata;
    // The scheduler reports this on the pod.
    return idlePlan(`PVC ${namespace}/${name} was not created for pod ${key} (pod is not owner)`);
  }
  const missing = wanted.filter((_, i) => standing[i] === undefined);
  if (missing.length === 0) return idlePlan();
  const creations = missing.map((object): Action => ({ verb: "create", type: claims, object }));
  return { steps: [creations], why: `${missing.length} ephemeral claims are missing` };
}

function isEphemeral(volume: Volume): boolean {
  return volume.ephemeral?.volumeClaimTemplate !== undefined;
}

function claimFor(pod: Pod, { name, ephemeral }: Volume): PersistentVolumeClaim {
  const { metadata, spec } = ephemeral?.volumeClaimTemplate ?? {};
  return {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: {
      ...(metadata?.labels === undefined ? {} : { labels: metadata.labels }),
      ...(metadata?.annotations === undefined ? {} : { annotations: metadata.annotations }),
      name: `${pod.metadata.name ?? ""}-${name}`,
      namespace: pod.metadata.namespace ?? "",
      ownerReferences: [controllerReference(resources.pods, pod)],
    },
    ...(spec === undefined ? {} : { spec }),
  };
}
