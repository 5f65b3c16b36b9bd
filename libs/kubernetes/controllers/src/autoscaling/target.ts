// An autoscaler's scale target: any built-in or custom object with a scale subresource.
import { objectKey, parseApiVersion, resources, resourceType, type ObjectLike, type ResourceType } from "@keelson/api";
import { fieldsOf, listOf, pathOf, problem, textOf, type LiveReads, type Reading } from "./live-reads.ts";

export type ObjectReference = {
  readonly apiVersion?: string | undefined;
  readonly kind: string;
  readonly name: string;
};

export type Scale = ObjectLike & {
  readonly spec: { readonly replicas: number };
  readonly status: { readonly replicas: number; readonly selector: string };
};

export type Target = { readonly type: ResourceType; readonly scale: Scale };

/** The scale of the object that `reference` names. */
export function readTarget(reads: LiveReads, namespace: string, reference: ObjectReference): Reading<Target> {
  const type = resourceOfKind(reads, reference);
  if (!type.ok) return type;
  const path = pathOf("namespaces", namespace, type.value.resource, reference.name, "scale");
  const answer = reads.read(`${groupPath(type.value)}/${path}`);
  if (!answer.ok) return answer;
  const { metadata, spec, status } = answer.value;
  const scale: Scale = {
    apiVersion: textOf(answer.value["apiVersion"]),
    kind: textOf(answer.value["kind"]),
    metadata: { ...fieldsOf(metadata), name: reference.name, namespace },
    spec: { replicas: countOf(fieldsOf(spec)["replicas"]) },
    status: {
      replicas: countOf(fieldsOf(status)["replicas"]),
      selector: textOf(fieldsOf(status)["selector"]),
    },
  };
  return { ok: true, value: { type: type.value, scale } };
}

/** Maps a kind to its resource, using discovery for custom kinds. */
export function resourceOfKind(
  reads: LiveReads,
  { apiVersion = "v1", kind }: Pick<ObjectReference, "apiVersion" | "kind">,
): Reading<ResourceType> {
  const version = parseApiVersion(apiVersion);
  if (version === undefined) return problem(`unexpected GroupVersion string: ${apiVersion}`);
  const builtIn = Object.values(resources).find((type) => type.kind === kind && type.group === version.group);
  if (builtIn !== undefined) return { ok: true, value: builtIn };
  const unknown = `no matches for kind "${kind}" in group "${version.group}"`;
  if (version.group === "") return problem(unknown);
  const found = reads.read(`/apis/${pathOf(version.group, version.version)}`);
  if (!found.ok) return found.code === 404 ? problem(unknown) : found;
  const served = listOf(found.value["resources"]).find(
    (resource) => resource["kind"] === kind && !textOf(resource["name"]).includes("/"),
  );
  if (served === undefined) return problem(unknown);
  const { group, version: name } = version;
  const namespaced = served["namespaced"] === true;
  return { ok: true, value: resourceType(group, name, textOf(served["name"]), kind, namespaced) };
}

/** Whether two references of one namespace name the same object; versions of one kind are the same. */
export function sameTarget(a: ObjectReference, b: ObjectReference): boolean {
  const key = ({ apiVersion = "", kind, name }: ObjectReference): string =>
    objectKey(`${parseApiVersion(apiVersion)?.group ?? ""}/${kind}`, name);
  return key(a) === key(b);
}

function groupPath({ group, version }: ResourceType): string {
  return group === "" ? `/api/${version}` : `/apis/${group}/${version}`;
}

function countOf(value: unknown): number {
  return typeof value === "number" && Number.isSafeInteger(value) ? value : 0;
}
