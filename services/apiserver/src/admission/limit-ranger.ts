// LimitRanger: applies the namespace's default requests and limits to containers, and rejects values outside its
// ranges.
import { claimRangeProblems, podRangeProblems, withDefaultResources } from "@keelson/admission";
import {
  forbidden,
  type KubeObject,
  type LimitRange,
  type PersistentVolumeClaim,
  type Pod,
  strategyOf,
} from "@keelson/api";
import type { ObjectStore } from "../storage/object-store.ts";
import { type AdmissionPlugin, type AdmissionRequest, isCore, unchanged } from "./admission.ts";

export function limitRanger(objects: Pick<ObjectStore, "cachedBelow">): AdmissionPlugin {
  const rangesFor = ({ namespace }: AdmissionRequest): readonly LimitRange[] =>
    objects.cachedBelow(`/registry/limitranges/${namespace}/`) as readonly LimitRange[];
  return {
    name: "LimitRanger",
    mutate: (request) => {
      if (!setsPodResources(request)) return unchanged(request);
      const pod = withDefaultResources(request.object as Pod, rangesFor(request));
      // The defaults of pod-level requests depend on those of the containers.
      const isOutdated = pod !== request.object && pod.spec?.resources !== undefined;
      return {
        ok: true,
        value: isOutdated ? strategyOf(request.kind).defaults(pod as KubeObject) : (pod as KubeObject),
      };
    },
    validate: (request) => {
      // A claim outside the range must still be able to lose its finalizers.
      const isStaying = request.operation !== "DELETE" && request.old?.metadata.deletionTimestamp === undefined;
      const isClaim = isCore(request, "persistentvolumeclaims") && isStaying;
      if (!setsPodResources(request) && !isClaim) return undefined;
      for (const range of rangesFor(request)) {
        const problems = isClaim
          ? claimRangeProblems(request.object as PersistentVolumeClaim, range)
          : podRangeProblems(request.object as Pod, range);
        const unique = [...new Set(problems)];
        if (unique.length > 0)
          return forbidden(
            request.kind,
            request.name,
            unique.length === 1 ? (unique[0] ?? "") : `[${unique.join(", ")}]`,
          );
      }
      return undefined;
    },
  };
}

function setsPodResources(request: AdmissionRequest): boolean {
  if (request.operation === "CREATE") return isCore(request, "pods");
  return request.subresource === "resize" && request.old?.metadata.deletionTimestamp === undefined;
}
