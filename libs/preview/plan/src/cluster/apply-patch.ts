// The patches of a client-side `kubectl apply`: what differs from the live object is set, and what the previous apply
// had and this one lacks is deleted. Built-in kinds get a strategic merge patch, all others a JSON merge patch.
import {
  type FieldSchema,
  findDefinition,
  isJsonObject,
  isList,
  jsonEqual,
  type JsonObject,
  type JsonValue,
  type ValueType,
} from "@keelson/api";

export type Versions<Value> = { readonly previous: Value; readonly live: Value; readonly wanted: Value };

/** `definition` is the kind's name in the schema tables. */
export function threeWayPatch(versions: Versions<JsonObject>, definition: string | undefined): JsonObject {
  return objectPatch(versions, definition === undefined ? undefined : { of: "definition", name: definition });
}

/** The JSON merge patch that turns one into the other. */
export function mergePatchBetween(before: JsonObject, after: JsonObject): JsonObject {
  return threeWayPatch({ previous: before, live: before, wanted: after }, undefined);
}

type Entry = readonly [string, JsonValue];

function objectPatch({ previous, live, wanted }: Versions<JsonObject>, type: ValueType | undefined): JsonObject {
  const fields = type?.of === "definition" ? findDefinition(type.name)?.fields : undefined;
  const deletions = Object.keys(previous).flatMap((name): Entry[] =>
    own(wanted, name) === undefined ? [[name, null]] : [],
  );
  const changes = Object.keys(wanted).flatMap((name) =>
    fieldPatch(
      name,
      { previous: own(previous, name), live: own(live, name), wanted: own(wanted, name) },
      fields?.get(name),
    ),
  );
  return Object.fromEntries([...deletions, ...changes]);
}

function own(object: JsonObject, name: string): JsonValue | undefined {
  return Object.hasOwn(object, name) ? object[name] : undefined;
}

function fieldPatch(name: string, versions: Versions<JsonValue | undefined>, schema: FieldSchema | undefined): Entry[] {
  const { previous, live, wanted } = versions;
  const strategy = schema?.patchStrategy ?? [];
  if (isJsonObject(live) && isJsonObject(wanted) && !strategy.includes("replace")) {
    const patch = nestedPatch({ previous: isJsonObject(previous) ? previous : {}, live, wanted }, schema);
    return Object.keys(patch).length === 0 ? [] : [[name, patch]];
  }
  if (isList(live) && isList(wanted) && schema !== undefined && strategy.includes("merge"))
    return listPatch(name, { previous: isList(previous) ? previous : [], live, wanted }, schema);
  return wanted === undefined || jsonEqual(live ?? null, wanted) ? [] : [[name, wanted]];
}

/** Of a field's object, or of an item of its list. A union, such as a volume's source, keeps only the wanted fields. */
function nestedPatch(versions: Versions<JsonObject>, schema: FieldSchema | undefined): JsonObject {
  const patch = objectPatch(versions, schema?.type.of === "list" ? schema.type.item : schema?.type);
  if (schema?.patchStrategy.includes("retainKeys") !== true) return patch;
  const kept = Object.keys(versions.wanted).filter((name) => versions.wanted[name] !== null);
  const isChanged = Object.keys(patch).length > 0 || Object.keys(versions.live).some((name) => !kept.includes(name));
  return isChanged && kept.length > 0 ? { ...patch, $retainKeys: kept } : patch;
}

function listPatch(name: string, versions: Versions<readonly JsonValue[]>, schema: FieldSchema): Entry[] {
  const { patchMergeKey: key } = schema;
  const identity = (item: JsonValue): JsonValue =>
    key !== undefined && isJsonObject(item) ? { [key]: item[key] ?? null } : item;
  const [previous, live, wanted] = [versions.previous, versions.live, versions.wanted].map((items) =>
    byIdentity(items, identity),
  ) as [Items, Items, Items];
  const removed = [...previous].filter(([id]) => !wanted.has(id)).map(([, item]) => identity(item));
  const changed = [...wanted].flatMap(([id, item]): JsonValue[] => {
    const [before, present] = [previous.get(id), live.get(id)];
    if (present === undefined) return [item];
    if (!isJsonObject(item) || !isJsonObject(present)) return [];
    const patch = nestedPatch({ previous: isJsonObject(before) ? before : {}, live: present, wanted: item }, schema);
    return Object.keys(patch).length === 0 ? [] : [{ ...patch, ...(identity(item) as JsonObject) }];
  });
  if (removed.length + changed.length === 0 && jsonEqual(versions.live.map(identity), versions.wanted.map(identity)))
    return [];
  const deletions = key === undefined ? [] : removed.map((item) => ({ ...(item as JsonObject), $patch: "delete" }));
  const entries: [string, readonly JsonValue[]][] = [
    [`$setElementOrder/${name}`, versions.wanted.map(identity)],
    [name, [...changed, ...deletions]],
    [`$deleteFromPrimitiveList/${name}`, key === undefined ? removed : []],
  ];
  return entries.filter(([, items]) => items.length > 0);
}

type Items = ReadonlyMap<string, JsonValue>;

/**
 * A merge key can repeat, as a port does for TCP and UDP. kubectl sorts both lists by key before it pairs their items, and its sort
 * reverses equal ones, at least in a list of up to twelve. So they are paired from the last. The server then merges every item of
 * the patch into the first one with its key, which is how adding 53/TCP before 53/UDP replaces that.
 */
function byIdentity(items: readonly JsonValue[], identity: (item: JsonValue) => JsonValue): Items {
  const groups = Map.groupBy(items, (item) => JSON.stringify(identity(item)));
  return new Map(
    [...groups].flatMap(([id, same]) => same.toReversed().map((item, at) => [`${id}#${at}`, item] as const)),
  );
}
