// Three quarters of a simulation's writes update a status or the endpoints of a slice. They are handed to the copy's API server
// as objects, which costs a fraction of a request.
import {
  type Kind,
  type KubeObject,
  mergePatch,
  type ObjectLike,
  objectsAt,
  type PatchType,
  resources,
  type ResourceType,
  strategicMergePatch,
  stringsAt,
  parseExactJson,
} from "@keelson/api";
import type { ApiClient, ApiOutcome } from "@keelson/control";
import type { InMemoryServer } from "@keelson/service-apiserver";
import type { ObjectLog } from "./object-log.ts";

/** No admission plugin looks at these fields. */
const frequentFields: ReadonlyMap<ResourceType, string> = new Map<ResourceType, string>([
  [resources.pods, "status"],
  [resources.deployments, "status"],
  [resources.replicasets, "status"],
  [resources.statefulsets, "status"],
  [resources.daemonsets, "status"],
  [resources.poddisruptionbudgets, "status"],
  [resources.endpointslices, "endpoints"],
]);

const policyTypes = ["ValidatingAdmissionPolicy", "MutatingAdmissionPolicy"].map((kind) => ({
  group: "admissionregistration.k8s.io",
  kind,
}));

/** Every other write, and every one that would fail, is a request of `client`. */
export function withDirectWrites(client: ApiClient, server: InMemoryServer, log: ObjectLog): ApiClient {
  const direct = async <T extends ObjectLike>(
    type: ResourceType<T>,
    subresource: string | undefined,
    make: (kind: Kind) => unknown,
  ): Promise<ApiOutcome<T> | undefined> => {
    const field = frequentFields.get(type);
    if (field === undefined || subresource !== (field === "status" ? field : undefined)) return undefined;
    const applies = (policy: KubeObject): boolean => mayMatch(policy, type.resource, subresource);
    if (policyTypes.some((policies) => log.current(policies).values().some(applies))) return undefined;
    const kind = server.kinds().preferred(type.group, type.resource);
    const wanted = kind && (make(kind) as KubeObject | undefined);
    const object = kind && wanted && (await server.updateField({ kind, field, wanted }));
    return object && { ok: true, object: object as unknown as T };
  };
  return {
    ...client,
    update: async (type, object, options) =>
      (await direct(type, options?.subresource, () => object)) ?? client.update(type, object, options),
    patch: async (type, key, patch, options) => {
      const make = (kind: Kind): unknown => patched(log.current(type).get(key), { kind, patch, type: options.type });
      return (await direct(type, options.subresource, make)) ?? client.patch(type, key, patch, options);
    },
  };
}

function mayMatch(policy: KubeObject, resource: string, subresource: string | undefined): boolean {
  return objectsAt(policy, "spec", "matchConstraints", "resourceRules")
    .flatMap((rule) => stringsAt(rule, "resources"))
    .map((pattern) => pattern.split("/"))
    .some(([whole, part]) => (whole === "*" || whole === resource) && (part === "*" || part === subresource));
}

type Patch = { readonly kind: Kind; readonly patch: unknown; readonly type: PatchType };

function patched(object: KubeObject | undefined, { kind, patch, type }: Patch): unknown {
  if (object === undefined || kind.definition === undefined) return undefined;
  // A request leaves out the fields that are undefined.
  const sent: unknown = parseExactJson(JSON.stringify(patch));
  // Patching copies all that it is given.
  const { spec: _spec, ...rest } = object;
  if (type === "merge") return { ...object, ...(mergePatch(rest, sent) as object) };
  const result = type === "strategic" ? strategicMergePatch(rest, sent, kind.definition) : undefined;
  return result?.ok === true ? { ...object, ...result.value } : undefined;
}
