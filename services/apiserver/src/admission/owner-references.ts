// OwnerReferencesPermissionEnforcement: setting an owner reference can get the object deleted, and blockOwnerDeletion
// delays the owner's deletion. Both require the permission to do the same directly.
import {
  type FailureStatus,
  forbidden,
  jsonEqual,
  type KindTable,
  type OwnerReference,
  parseApiVersion,
} from "@keelson/api";
import { resourceAttributes } from "@keelson/rest";
import type { Authorizer } from "../auth/authorizer.ts";
import type { AdmissionPlugin, AdmissionRequest } from "./admission.ts";

export function ownerReferences(authorizer: Authorizer, kinds: () => KindTable): AdmissionPlugin {
  return {
    name: "OwnerReferencesPermissionEnforcement",
    validate: (request) => {
      const { operation, subresource, object, old } = request;
      if ((operation !== "CREATE" && operation !== "UPDATE") || subresource === "status") return undefined;
      const [now, before] = [object.metadata.ownerReferences ?? [], old?.metadata.ownerReferences ?? []];
      if (jsonEqual(now, before)) return undefined;
      return checkDeletion(authorizer, request) ?? checkBlocking(authorizer, kinds(), request, now, before);
    },
  };
}

function checkDeletion(authorizer: Authorizer, request: AdmissionRequest): FailureStatus | undefined {
  const { kind, user, namespace, name, operation } = request;
  const { group, version, resource } = kind;
  // On create there is no existing name for a permission to refer to.
  const asked = { user, verb: "delete", group, version, resource, namespace, name: operation === "CREATE" ? "" : name };
  if (authorizer.decide(resourceAttributes(asked)).allowed) return undefined;
  return forbidden(kind, name, "cannot set an ownerRef on a resource you can't delete: , <nil>");
}

function checkBlocking(
  authorizer: Authorizer,
  kinds: KindTable,
  { kind, user, namespace, name }: AdmissionRequest,
  now: readonly OwnerReference[],
  before: readonly OwnerReference[],
): FailureStatus | undefined {
  const wasBlocking = new Set(
    before.filter(({ blockOwnerDeletion }) => blockOwnerDeletion === true).map(({ uid }) => uid),
  );
  for (const owner of now) {
    if (owner.blockOwnerDeletion !== true || wasBlocking.has(owner.uid)) continue;
    const { group, version } = parseApiVersion(owner.apiVersion) ?? { group: "", version: "" };
    const of = kinds.byKind(group, version, owner.kind);
    const where = of?.namespaced === true ? { namespace } : {};
    const asked = { user, verb: "update", group, version, subresource: "finalizers", name: owner.name, ...where };
    if (of !== undefined && authorizer.decide(resourceAttributes({ ...asked, resource: of.resource })).allowed)
      continue;
    const why =
      "cannot set blockOwnerDeletion if an ownerReference refers to a resource you can't set finalizers on: , <nil>";
    return forbidden(kind, name, why);
  }
  return undefined;
}
