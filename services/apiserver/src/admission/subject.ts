// A request as presented to webhooks and policies: in the version they ask for, and with the subresource's body if that
// is not the whole object.
import type { ReviewSubject, Target } from "@keelson/admission";
import { withField } from "@keelson/rest";
import { type FailureStatus, gvkOf, type Kind, type KubeObject, subresourceOf } from "@keelson/api";
import { scaleOf } from "../catalog/scale-of.ts";
import { atVersion } from "../extensions/at-version.ts";
import type { Outcome } from "../outcome.ts";
import type { Lookup } from "../storage/lookup.ts";
import type { AdmissionRequest } from "./admission.ts";

export type VersionedRequest = {
  readonly request: AdmissionRequest;
  /** The version in which the object is presented. */
  readonly kind: Kind;
  readonly subject: Omit<ReviewSubject, "uid">;
};

export function targetOf({ kind, subresource, name, operation }: AdmissionRequest): Target {
  const { group, version, resource, namespaced } = kind;
  return { group, version, resource, subresource, namespaced, name, operation };
}

/** Other versions under which the same objects are served. */
export function equivalentsOf(kind: Kind, kinds: () => readonly Kind[]): readonly Kind[] {
  if (kind.keyPrefix === "") return [];
  return kinds().filter((other) => other.keyPrefix === kind.keyPrefix && other !== kind);
}

/** The labels that a namespace selector is matched against; undefined for cluster-scoped objects. */
export async function namespaceLabelsOf(
  lookup: Lookup,
  { kind, subresource, namespace, name, operation, object }: AdmissionRequest,
): Promise<Readonly<Record<string, string>> | undefined> {
  const isNamespace = kind.group === "" && kind.resource === "namespaces";
  if (isNamespace && subresource === "" && operation !== "DELETE") return object.metadata.labels ?? {};
  const holder = isNamespace ? name : namespace;
  if (holder === "") return undefined;
  return (await lookup.get(`/registry/namespaces/${holder}`))?.metadata.labels ?? {};
}

export type ConvertParts = {
  /** Calls conversion webhooks to convert custom resources to the version of `kind`. Returns a Status on failure. */
  readonly convert: (kind: Kind, objects: readonly KubeObject[]) => Promise<FailureStatus | undefined>;
};

/** The request with its objects at the version of `kind`. */
export async function convertRequest(
  { convert }: ConvertParts,
  request: AdmissionRequest,
  kind: Kind,
): Promise<Outcome<VersionedRequest>> {
  const objects = request.old === undefined ? [request.object] : [request.object, request.old];
  const failed = kind === request.kind ? undefined : await convert(kind, objects);
  return failed === undefined ? { ok: true, value: versionedRequestOf(request, kind) } : { ok: false, status: failed };
}

function versionedRequestOf(request: AdmissionRequest, kind: Kind): VersionedRequest {
  const { subresource, operation, name, old, user, dryRun, options } = request;
  const show = (object: KubeObject): KubeObject => {
    if (subresource === "scale") return scaleOf(object, kind);
    if (operation === "CONNECT") return withField(object, "metadata", undefined);
    return isWholeObject(request) ? atVersion(object, kind) : object;
  };
  const isNamespace = kind.group === "" && kind.resource === "namespaces";
  return {
    request,
    kind,
    subject: {
      kind: bodyKindOf(kind, subresource),
      resource: { group: kind.group, version: kind.version, resource: kind.resource },
      requestKind: bodyKindOf(request.kind, subresource),
      requestResource: {
        group: request.kind.group,
        version: request.kind.version,
        resource: request.kind.resource,
      },
      subresource,
      // A new object has no name until it is generated, after mutating admission.
      name: operation === "CREATE" && subresource === "" ? (request.object.metadata.name ?? "") : name,
      namespace: isNamespace ? name : request.namespace,
      operation,
      user,
      dryRun,
      options: operation === "CONNECT" ? undefined : options,
      object: operation === "DELETE" ? undefined : show(request.object),
      old: old === undefined ? undefined : show(old),
    },
  };
}

/** False for subresources with a body of their own, such as bindings and evictions. */
export function isWholeObject({ kind, subresource }: AdmissionRequest): boolean {
  return subresource === "" || subresourceOf(kind, subresource)?.definition === kind.definition;
}

function bodyKindOf(kind: Kind, subresource: string): ReviewSubject["kind"] {
  const sub = subresource === "" ? undefined : subresourceOf(kind, subresource);
  return sub === undefined ? gvkOf(kind) : { group: sub.group, version: sub.version, kind: sub.kind };
}
