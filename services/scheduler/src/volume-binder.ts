// The writes that bind a scheduled pod's volumes: claimRef on existing volumes, and the selected-node annotation on
// claims to provision. The PersistentVolume controller and the provisioners do the rest.
import {
  keyOf,
  resources,
  volumeAnnotations,
  type ObjectLike,
  type PersistentVolume,
  type PersistentVolumeClaim,
} from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiOutcome, RequestCause } from "@keelson/control";
import type { VolumePlan } from "@keelson/scheduling";
import type { BinderWorld } from "./binder.ts";

export type VolumeOutcome =
  | { readonly kind: "written"; readonly revisions: VolumeRevisions }
  | { readonly kind: "failed"; readonly message: string };

/** Revision of the last write to each resource; 0 if there was none. */
export type VolumeRevisions = { readonly claims: number; readonly volumes: number };

/**
 * Volume writes are conditional on the planned resourceVersion, so only one of two competing claims gets a volume. If
 * two pods select different nodes for one claim, the later write wins and the other pod notices in its next cycle.
 */
export async function prepareVolumes(
  world: BinderWorld,
  plan: VolumePlan,
  node: string,
  cause: RequestCause,
): Promise<VolumeOutcome> {
  const options = { cause, authority: world.authority };
  const volumes = plan.reserve.map(({ claim, volume }) =>
    revisionOf(world.client.update(resources.persistentvolumes, reserved(volume, claim), options)),
  );
  const claims = plan.provision.map((claim) => {
    const annotations = { [volumeAnnotations.selectedNode]: node };
    const patch = { metadata: { uid: claim.metadata.uid, annotations } };
    const type = resources.persistentvolumeclaims;
    return revisionOf(world.client.patch(type, keyOf(claim), patch, { ...options, type: "merge" }));
  });
  try {
    // Wait for all writes, so that a failure does not leave others in flight.
    await Promise.allSettled([...volumes, ...claims]);
    const [ofVolumes, ofClaims] = [await Promise.all(volumes), await Promise.all(claims)];
    return { kind: "written", revisions: { claims: Math.max(0, ...ofClaims), volumes: Math.max(0, ...ofVolumes) } };
  } catch (error) {
    if (error instanceof AppError) return { kind: "failed", message: error.message };
    throw error;
  }
}

function reserved(volume: PersistentVolume, claim: PersistentVolumeClaim): PersistentVolume {
  const { namespace, name, uid, resourceVersion } = claim.metadata;
  const claimRef = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name, uid, resourceVersion };
  const annotations = { ...volume.metadata.annotations, [volumeAnnotations.boundByController]: "yes" };
  const metadata = volume.spec?.claimRef === undefined ? { ...volume.metadata, annotations } : volume.metadata;
  return { ...volume, metadata, spec: { ...volume.spec, claimRef } };
}

async function revisionOf(write: Promise<ApiOutcome<ObjectLike>>): Promise<number> {
  const outcome = await write;
  if (!outcome.ok) throw new AppError("scheduler.volume-refused", outcome.status.message, { retryable: true });
  return Number(outcome.object.metadata?.resourceVersion ?? 0);
}
