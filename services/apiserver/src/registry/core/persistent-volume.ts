// PersistentVolumes: the time of the last change of phase.
import { formatTime, type KubeObject, type PersistentVolume } from "@keelson/api";
import { withField } from "@keelson/rest";
import type { RequestContext } from "../../request/request-context.ts";
import type { KindHooks } from "../../rest/kind-hooks.ts";

export const persistentVolumeHooks: KindHooks = { beforeUpdate: withTransitionTime, returnsDeleted: true };

/** A client may set the time itself. */
function withTransitionTime(object: KubeObject, old: KubeObject, { info, startedMs }: RequestContext): KubeObject {
  if (info.subresource !== "status") return object;
  const { phase = "Pending", lastPhaseTransitionTime: given } = (object as PersistentVolume).status ?? {};
  const { phase: oldPhase, lastPhaseTransitionTime: stored } = (old as PersistentVolume).status ?? {};
  if (given !== undefined && given !== stored) return object;
  const lastPhaseTransitionTime = phase === oldPhase ? stored : formatTime(startedMs);
  if (lastPhaseTransitionTime === undefined) return object;
  return withField(object, "status", { ...(object as PersistentVolume).status, lastPhaseTransitionTime });
}
