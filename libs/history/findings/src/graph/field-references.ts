// The references that are recognized by their shape, in an object of any kind. They follow the API conventions of
// Kubernetes: `fooRef`, `fooRefs` and `fooName` name a Foo, unless a `kind` says otherwise. In a custom object, so
// does `spec.foo`, if its own API group has a kind whose name ends in Foo.
import { isJsonObject, isList, type JsonValue, objectsAt, parseApiVersion, stringAt } from "@keelson/api";
import type { Cluster } from "../cluster/cluster.ts";
import { type Found, isCustom, type ObjectRef, refKey } from "../cluster/object-ref.ts";
import type { ServedKind } from "../input.ts";
import { referenceDepthMax } from "../limits.ts";

/** An object that a field may refer to. `path` has no list indexes, as in `spec.dependsOn`. */
export type FieldReference = { readonly ref: ObjectRef; readonly path: string };

/** A value within an object. The items of a list have the list's `key` and `path`. */
export type Member = { readonly key: string; readonly path: string; readonly value: JsonValue };

/** The values within an object, level by level, without the fields that `isSkipped` and what they contain. */
export function membersOf(object: JsonValue, isSkipped: (key: string, path: string) => boolean): readonly Member[] {
  const members: Member[] = [{ key: "", path: "", value: object }];
  // The loop also visits what it adds, so no nesting is too deep for it.
  for (const { key, path, value } of members) {
    if (isList(value)) for (const item of value) members.push({ key, path, value: item });
    else if (isJsonObject(value))
      for (const [name, inner = null] of Object.entries(value)) {
        const innerPath = path === "" ? name : `${path}.${name}`;
        if (!isSkipped(name, innerPath)) members.push({ key: name, path: innerPath, value: inner });
      }
  }
  return members;
}

const referenceSuffix = /(?:Key)?(?:Ref|Reference|Name)s?$/;

/** The objects that an object's fields refer to. They need not exist. Its metadata and status are left out. */
export function fieldReferencesOf(cluster: Cluster, found: Found): readonly FieldReference[] {
  return cluster.once(found, "field references", () =>
    membersOf(found.object, (key) => key === "metadata" || key === "status" || key === "openAPIV3Schema")
      .flatMap((member) => targetsOf(cluster, found, member).map((ref) => ({ ref, path: member.path })))
      .filter(({ ref }) => refKey(ref) !== refKey(found.ref)),
  );
}

function targetsOf(cluster: Cluster, { ref }: Found, member: Member): readonly ObjectRef[] {
  const { key, path, value } = member;
  const isBareName = typeof value === "string" && (key === "dependsOn" || referenceSuffix.test(key));
  const isPlain = !isBareName && isCustom(ref) && path === `spec.${key}` && mayBeName(key, value);
  const given = isBareName || isPlain ? stringAt(value) : stringAt(value, "name");
  if (given === "") return [];
  const [, prefix, name] = /^(?:([a-z0-9-]{1,63})\/)?(\w[\w.:-]{0,252})$/.exec(given) ?? [];
  if (name === undefined) return [];
  const namespace = prefix ?? (stringAt(value, "namespace") || ref.namespace);
  return (isPlain ? kindsEndingIn(cluster, ref.group, key) : kindsMeantBy(cluster, ref, member))
    .filter(({ namespaced }) => !namespaced || namespace !== "")
    .map(({ group, resource, namespaced }) => ({ group, resource, namespace: namespaced ? namespace : "", name }));
}

function kindsMeantBy(cluster: Cluster, from: ObjectRef, { key, value }: Member): readonly ServedKind[] {
  const byName = cluster.once(kindsMeantBy, "", () => Map.groupBy(cluster.kinds, ({ kind }) => kind.toLowerCase()));
  const stated = stringAt(value, "kind");
  if (stated === "" && key === "dependsOn")
    return cluster.kinds.filter(({ group, resource }) => group === from.group && resource === from.resource);
  // `tlsSecretRef` names a TlsSecret if there is such a kind, and otherwise a Secret.
  const words = key.replace(referenceSuffix, "").split(/(?=[A-Z])/);
  const names = stated === "" ? words.map((_, index) => words.slice(index).join("")) : [stated];
  const kinds = names.map((name) => byName.get(name.toLowerCase())).find((some) => some !== undefined) ?? [];
  const group = stringAt(value, "apiGroup") || stringAt(value, "group") || groupOf(value);
  if (group !== "") return kinds.filter((kind) => kind.group === group);
  const near = kinds.filter((kind) => kind.group === from.group || !isCustom(kind));
  return near.length > 0 ? near : kinds;
}

/** Whether a field of a spec may hold an object's name, although its key does not say so. */
function mayBeName(key: string, value: JsonValue): boolean {
  const isCredential = /pass|pwd|secret|token|key|credential|auth/i.test(key);
  return typeof value === "string" && /^[a-z\d][a-z\d.-]{0,252}$/.test(value) && !isCredential;
}

/** `storageLocation` names a StorageLocation of the same API group, or else a BackupStorageLocation. */
function kindsEndingIn(cluster: Cluster, group: string, key: string): readonly ServedKind[] {
  return cluster.once(kindsEndingIn, `${group} ${key}`, () => {
    const ending = key.charAt(0).toUpperCase() + key.slice(1);
    const kinds = cluster.kinds.filter((one) => one.group === group && one.kind.endsWith(ending));
    const exact = kinds.filter(({ kind }) => kind === ending);
    return exact.length > 0 ? exact : kinds;
  });
}

function groupOf(reference: JsonValue): string {
  return parseApiVersion(stringAt(reference, "apiVersion"))?.group ?? "";
}

/** The owners of an object, as far as their kinds are served. */
export function ownersOf(cluster: Cluster, { ref: { namespace }, object }: Found): readonly ObjectRef[] {
  return objectsAt(object, "metadata", "ownerReferences").flatMap(
    (owner) =>
      cluster.refOfKind({
        group: groupOf(owner),
        kind: stringAt(owner, "kind"),
        namespace,
        name: stringAt(owner, "name"),
      }) ?? [],
  );
}

/** A value without what cannot be part of a reference, or undefined if nothing is left. `key` is its field's name. */
export function onlyReferences(value: JsonValue, key = "", depth = 0): JsonValue | undefined {
  if (depth === 1 && mayBeName(key, value)) return value;
  if (typeof value === "string")
    return referenceSuffix.test(key) || /^(?:name|namespace|kind|group|apiGroup|apiVersion|dependsOn)$/.test(key)
      ? value
      : undefined;
  if (depth === referenceDepthMax) return undefined;
  if (isList(value)) {
    const items = value.map((item) => onlyReferences(item, key, depth + 1)).filter((item) => item !== undefined);
    return items.length === 0 ? undefined : items;
  }
  const entries = Object.entries(isJsonObject(value) ? value : {})
    .map(([name, inner = null]) => [name, onlyReferences(inner, name, depth + 1)] as const)
    .filter(([, inner]) => inner !== undefined);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}
