// Generic ephemeral volumes: creates claims that are owned by one pod and deleted with it.
import {
  type Action,
  type ControllerSpec,
  type EventNote,
  idlePlan,
  isTerminating,
  keyOf,
  type ObjectKey,
  type ObjectView,
  type PersistentVolumeClaim,
  type Plan,
  type Pod,
  resources,
  trigger,
  type Volume,
} from "@keelson/api";
import { podsByClaim } from "../shared/claims.ts";
import { eventAbout } from "../shared/events.ts";
import { controllerReference, isControlledBy } from "../shared/owners.ts";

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
  const missing = wanted.filter((_, i) => standing[i] === undefined);
  const failed = (claim: PersistentVolumeClaim, why: string): EventNote => {
    const message = `ephemeral volume ${keyOf(claim).slice(key.length + 1)}: ${why}`;
    return eventAbout(resources.pods, pod, { type: "Warning", reason: "FailedBinding", message });
  };
  const events = standing
    .filter((claim) => claim !== undefined)
    .filter((claim) => !isControlledBy(claim, pod))
    .map((claim) => failed(claim, `PVC ${keyOf(claim)} was not created for pod ${key} (pod is not owner)`));
  if (missing.length === 0) return { steps: [], events, why: events[0]?.message ?? "" };
  const creations = missing.map((object): Action => ({
    verb: "create",
    type: claims,
    object,
    failureEvent: failed(object, `create PVC ${object.metadata.name ?? ""}: {error}`),
  }));
  return { steps: [creations], events, why: `${missing.length} ephemeral claims are missing` };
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
