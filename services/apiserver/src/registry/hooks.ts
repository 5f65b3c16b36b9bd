// The hooks of the built-in kinds that have any, by resource.
import { qualifiedResource } from "@keelson/api";
import type { Reservations } from "../allocation/reservations.ts";
import type { ServiceAllocator } from "../allocation/service-allocator.ts";
import type { HooksOf, KindHooks } from "../rest/kind-hooks.ts";
import { certificateSigningRequestHooks } from "./certificates/certificate-signing-request.ts";
import { persistentVolumeHooks } from "./core/persistent-volume.ts";
import { podHooks } from "./core/pod.ts";
import { secretHooks, type SecretParts } from "./core/secret.ts";
import { serviceHooks } from "./core/service.ts";

export type HooksParts = SecretParts & { readonly reservations: Reservations; readonly services: ServiceAllocator };

const none: KindHooks = {};
const returnsDeleted: KindHooks = { returnsDeleted: true };

export function createHooks(parts: HooksParts): HooksOf {
  const byResource = new Map<string, KindHooks>([
    ["certificatesigningrequests.certificates.k8s.io", certificateSigningRequestHooks],
    ["csinodes.storage.k8s.io", returnsDeleted],
    ["ipaddresses.networking.k8s.io", { sharesRevisions: true }],
    ["persistentvolumeclaims", returnsDeleted],
    ["persistentvolumes", persistentVolumeHooks],
    ["pods", podHooks],
    ["podtemplates", returnsDeleted],
    ["resourcequotas", { returnsDeleted: true, sharesRevisions: true }],
    ["secrets", secretHooks(parts)],
    ["serviceaccounts", returnsDeleted],
    ["services", serviceHooks(parts.services, parts.reservations)],
    ["storageclasses.storage.k8s.io", returnsDeleted],
    ["volumeattachments.storage.k8s.io", returnsDeleted],
  ]);
  return (kind) => (kind.custom === undefined ? byResource.get(qualifiedResource(kind)) : undefined) ?? none;
}
