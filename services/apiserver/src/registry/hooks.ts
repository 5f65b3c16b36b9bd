// The hooks of the built-in kinds that have any, by resource.
import { resourceId } from "@keelson/api";
import type { Reservations } from "../allocation/reservations.ts";
import type { ServiceAllocator } from "../allocation/service-allocator.ts";
import type { HooksOf, KindHooks } from "../rest/kind-hooks.ts";
import { certificateSigningRequestHooks } from "./certificates/certificate-signing-request.ts";
import { leaseHooks } from "./coordination/lease.ts";
import { persistentVolumeHooks } from "./core/persistent-volume.ts";
import { podHooks } from "./core/pod.ts";
import { secretHooks, type SecretParts } from "./core/secret.ts";
import { serviceHooks } from "./core/service.ts";

export type HooksParts = SecretParts & { readonly reservations: Reservations; readonly services: ServiceAllocator };

const none: KindHooks = {};
const returnsDeleted: KindHooks = { returnsDeleted: true };
const orphanedPodsWarning =
  "child pods are preserved by default when jobs are deleted; set propagationPolicy=Background to remove them or set propagationPolicy=Orphan to suppress this warning";

export function createHooks(parts: HooksParts): HooksOf {
  const byResource = new Map<string, KindHooks>([
    ["certificatesigningrequests.certificates.k8s.io", certificateSigningRequestHooks],
    ["csidrivers.storage.k8s.io", returnsDeleted],
    ["csinodes.storage.k8s.io", returnsDeleted],
    ["deviceclasses.resource.k8s.io", returnsDeleted],
    ["devicetaintrules.resource.k8s.io", returnsDeleted],
    ["events", { ignoresPropagation: true }],
    ["events.events.k8s.io", { ignoresPropagation: true }],
    ["ipaddresses.networking.k8s.io", { sharesRevisions: true }],
    ["jobs.batch", { defaultPropagationWarning: orphanedPodsWarning }],
    ["leases.coordination.k8s.io", leaseHooks],
    ["persistentvolumeclaims", returnsDeleted],
    ["persistentvolumes", persistentVolumeHooks],
    ["pods", podHooks],
    ["podtemplates", returnsDeleted],
    ["resourceclaims.resource.k8s.io", returnsDeleted],
    ["resourceclaimtemplates.resource.k8s.io", returnsDeleted],
    ["resourcequotas", { returnsDeleted: true, sharesRevisions: true }],
    ["resourceslices.resource.k8s.io", returnsDeleted],
    ["secrets", secretHooks(parts)],
    ["serviceaccounts", returnsDeleted],
    ["services", serviceHooks(parts.services, parts.reservations)],
    ["storageclasses.storage.k8s.io", returnsDeleted],
    ["volumeattachments.storage.k8s.io", returnsDeleted],
    ["volumeattributesclasses.storage.k8s.io", returnsDeleted],
  ]);
  return (kind) => (kind.custom === undefined ? byResource.get(resourceId(kind)) : undefined) ?? none;
}
