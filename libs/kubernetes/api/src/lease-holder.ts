// Which pod holds a Lease. The API server records that from the credentials of the Lease's renewals, so that the Lease can be
// released as soon as the pod has ended.
import type { Lease } from "./gen/coordination-v1.ts";

/** On a Lease: `NAMESPACE/POD/UID/HOLDER_IDENTITY`. Only the API server sets it. */
export const holderPodAnnotation = "keelson.dev/holder-pod";

export type PodIdentity = { readonly namespace: string; readonly name: string; readonly uid: string };

export function formatHolderPod({ namespace, name, uid }: PodIdentity, holderIdentity: string): string {
  return `${namespace}/${name}/${uid}/${holderIdentity}`;
}

/** Undefined also if the record is about an earlier holder, which an API server of release 0.8 leaves in place. */
export function holderPodOf({ metadata, spec }: Lease): PodIdentity | undefined {
  const text = metadata.annotations?.[holderPodAnnotation];
  if (text === undefined) return undefined;
  const [namespace = "", name = "", uid = "", ...identity] = text.split("/");
  return identity.join("/") === spec?.holderIdentity ? { namespace, name, uid } : undefined;
}
