// How the report names objects.
import { type KubeObject, resourceId, type ResourceType } from "@keelson/api";
import type { ObjectRef } from "./report.ts";

export function refOf(type: ResourceType, { metadata }: Pick<KubeObject, "metadata">): ObjectRef {
  return {
    resource: resourceId(type),
    kind: type.kind,
    namespace: metadata.namespace ?? "",
    name: metadata.name ?? "",
  };
}

/** Equal for references to the same object. */
export function idOf({ resource, kind, namespace, name }: ObjectRef): string {
  return `${namespace}/${kind}/${name}/${resource}`;
}
