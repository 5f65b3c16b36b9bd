// Leases: the record of the pod that holds one. The controller manager releases the Lease when that pod has ended.
import {
  formatHolderPod,
  holderPodAnnotation,
  type KubeObject,
  type Lease,
  nodeLeaseNamespace,
  type PodIdentity,
} from "@keelson/api";
import { withMeta } from "@keelson/rest";
import type { RequestContext } from "../../request/request-context.ts";
import type { KindHooks } from "../../rest/kind-hooks.ts";

export const leaseHooks: KindHooks = {
  beforeCreate: (object, context) => withHolderPod(object, undefined, context),
  beforeUpdate: withHolderPod,
};

function withHolderPod(object: KubeObject, old: KubeObject | undefined, context: RequestContext): KubeObject {
  // A node's Lease is its heartbeat, even where a pod stands in for the node.
  const writer = context.info.namespace === nodeLeaseNamespace ? undefined : context.pod;
  const wanted = holderPodAfter(object as Lease, old as Lease | undefined, writer);
  if (object.metadata.annotations?.[holderPodAnnotation] === wanted) return object;
  const { [holderPodAnnotation]: _given, ...others } = object.metadata.annotations ?? {};
  if (wanted !== undefined) return withMeta(object, { annotations: { ...others, [holderPodAnnotation]: wanted } });
  return withMeta(object, { annotations: Object.keys(others).length === 0 ? undefined : others });
}

/**
 * A pod holds a Lease if it renews it, or takes it under an identity that has its name. One that only writes another's
 * identity, as kubectl in a Job might, does not.
 */
function holderPodAfter({ spec }: Lease, old: Lease | undefined, writer: PodIdentity | undefined): string | undefined {
  const holder = spec?.holderIdentity ?? "";
  const isSameHolder = holder === old?.spec?.holderIdentity;
  if (isSameHolder && spec?.renewTime === old?.spec?.renewTime) return old?.metadata.annotations?.[holderPodAnnotation];
  if (writer === undefined || holder === "") return undefined;
  return isSameHolder || holder.includes(writer.name) ? formatHolderPod(writer, holder) : undefined;
}
