// Two thirds of a simulation's writes are status updates of pods and workloads. They are handed to the copy's API server as
// objects, which costs a fraction of a request.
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
} from "@keelson/api";
import type { ApiClient, ApiOutcome } from "@keelson/control";
import type { InMemoryServer } from "@keelson/service-apiserver";
import type { ObjectLog } from "./object-log.ts";

/** No admission plugin looks at their status. */
const frequent: ReadonlySet<ResourceType> = new Set<ResourceType>([
  resources.pods,
  resources.deployments,
  resources.replicasets,
  resources.statefulsets,
  resources.daemonsets,
  resources.poddisruptionbudgets,
]);

const policyTypes = ["ValidatingAdmissionPolicy", "MutatingAdmissionPolicy"].map((kind) => ({
  group: "admissionregistration.k8s.io",
  kind,
}));

/** Every other write, and every one that would fail, is a request of `client`. */
export function withDirectStatusWrites(client: ApiClient, server: InMemoryServer, log: ObjectLog): ApiClient {
  const direct = async <T extends ObjectLike>(
    type: ResourceType<T>,
    subresource: string | undefined,
    make: (kind: Kind) => unknown,
  ): Promise<ApiOutcome<T> | undefined> => {
    if (subresource !== "status" || !frequent.has(type)) return undefined;
    if (policyTypes.some((policies) => log.current(policies).values().some(mayMatchStatus))) return undefined;
    const kind = server.kinds().preferred(type.group, type.resource);
    const wanted = kind && (make(kind) as KubeObject | undefined);
    const object = kind && wanted && (await server.updateStatus(kind, wanted));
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

function mayMatchStatus(policy: KubeObject): boolean {
  return objectsAt(policy, "spec", "matchConstraints", "resourceRules").some((rule) =>
    stringsAt(rule, "resources").some((resource) => /\/(status|\*)$/.test(resource)),
  );
}

type Patch = { readonly kind: Kind; readonly patch: unknown; readonly type: PatchType };

function patched(object: KubeObject | undefined, { kind, patch, type }: Patch): unknown {
  if (object === undefined || kind.definition === undefined) return undefined;
  const { spec: _unchanged, ...rest } = object;
  // A request leaves out the fields that are undefined.
  const sent: unknown = JSON.parse(JSON.stringify(patch));
  if (type === "merge") return mergePatch(rest, sent);
  const result = type === "strategic" ? strategicMergePatch(rest, sent, kind.definition) : undefined;
  return result?.ok === true ? result.value : undefined;
}
