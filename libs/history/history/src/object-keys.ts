// Finds the object that a store key or a user's KIND/NAME refers to, and the key of an object. Keys need no table of
// served kinds, so they also work for custom resources whose definition has been deleted.
import { builtinKinds, isStored, type Kind, type KindTable } from "@keelson/api";
import { AppError } from "@keelson/base";
import { builtinKindOf, type ObjectRef } from "@keelson/findings/object-ref";

// Of kinds that share their storage, such as the two of Events, the core group's comes first.
const builtins = builtinKinds.all.filter(isStored).toSorted((a, b) => a.group.length - b.group.length);
const builtinByPrefix = new Map(builtins.toReversed().map((kind) => [kind.keyPrefix, kind]));

/** Undefined for a key that holds no API object. */
export function refOfKey(key: string): ObjectRef | undefined {
  const [root, registry, first = "", ...rest] = key.split("/");
  if (root !== "" || registry !== "registry") return undefined;
  const short = builtinByPrefix.get(`/registry/${first}`);
  const [second = "", ...afterSecond] = rest;
  const kind = short ?? builtinByPrefix.get(`/registry/${first}/${second}`);
  const names = short === undefined ? afterSecond : rest;
  const isCustomKey = first.includes(".") && /^[a-z][a-z0-9-]*$/.test(second);
  if ((kind === undefined && !isCustomKey) || names.length < 1 || names.length > 2 || names.includes(""))
    return undefined;
  return {
    group: kind?.group ?? first,
    resource: kind?.resource ?? second,
    namespace: names.length === 2 ? (names[0] ?? "") : "",
    name: names.at(-1) ?? "",
  };
}

/** With an empty name, the prefix of the resource's objects in the namespace, or in all namespaces. */
export function keyOfRef(ref: ObjectRef): string {
  const prefix = builtinKindOf(ref)?.keyPrefix ?? `/registry/${ref.group}/${ref.resource}`;
  return ref.namespace === "" ? `${prefix}/${ref.name}` : `${prefix}/${ref.namespace}/${ref.name}`;
}

/** The reference for an object of a served kind. */
export function refOfKind(kind: Kind, namespace: string, name: string): ObjectRef {
  const { group, resource } = builtinByPrefix.get(kind.keyPrefix) ?? kind;
  return { group, resource, namespace: kind.namespaced ? namespace : "", name };
}

/**
 * Parses `KIND` or `KIND/NAME`, with any name of the kind that kubectl accepts. A kind that is no longer served must be
 * spelled `PLURAL.GROUP`. Throws AppError `history.bad-request`.
 */
export function parseObject(kinds: KindTable, text: string, namespace: string): ObjectRef {
  const [word = "", name = "", ...more] = text.split("/");
  if (more.length > 0 || namespace.includes("/") || (name === "" && text.includes("/")))
    throw new AppError("history.bad-request", `${JSON.stringify(text)} is not KIND/NAME`);
  const [resource = "", ...rest] = word.toLowerCase().split(".");
  const group = rest.join(".");
  const kind = kinds.all.find(
    (one) =>
      isStored(one) &&
      [one.resource, one.singular, one.kind.toLowerCase(), ...one.shortNames].includes(resource) &&
      (one.group.startsWith(group) || `${one.version}.${one.group}` === group),
  );
  if (kind?.namespaced === true && name !== "" && namespace === "")
    throw new AppError("history.bad-request", `${text} needs a namespace`);
  if (kind !== undefined) return refOfKind(kind, namespace, name);
  if (group.includes(".")) return { group, resource, namespace, name };
  const hint = "if its definition was deleted, spell it PLURAL.GROUP";
  throw new AppError(
    "history.bad-request",
    `the server does not have a resource type ${JSON.stringify(word)}; ${hint}`,
  );
}
