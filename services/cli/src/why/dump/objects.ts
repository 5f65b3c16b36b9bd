// Collects the objects of a dump, and works out what the dump is complete for. A list is taken to be complete for each
// kind and namespace that occurs in it, and a single object for nothing. Pure.
import {
  builtinKinds,
  fieldAt,
  isJsonObject,
  isList,
  isStored,
  type JsonObject,
  type JsonValue,
  listAt,
  objectAt,
  parseApiVersion,
  stringAt,
  stringsAt,
} from "@keelson/api";
import { AppError } from "@keelson/base";
import { type Read, type SharedValues, strip } from "@keelson/findings";
import type { Dump } from "@keelson/history/internal";
import { DumpClock } from "./clock.ts";
import { dumpObjectsMax, objectDepthMax } from "./limits.ts";

type Kind = Dump["kinds"][number];

/** The objects of one kind, and the namespaces for which they are all there. */
type Collection = { kind: Kind; readonly objects: JsonObject[]; readonly listedIn: Set<string> };

/** These repeat other objects, or are computed on request. */
const ignored = /^(?:(?:events|metrics)\.k8s\.io|extensions)\/|^\/ComponentStatus$/;

/** Troubleshoot's support bundles have lists without a kind, under these names or under the resource's own. */
const fileNames: ReadonlyMap<string, string> = new Map([
  ["pvs", "persistentvolumes"],
  ["pvcs", "persistentvolumeclaims"],
]);

/** The objects of a dump so far. They are stripped as they arrive, so no Secret's value is kept. */
export class DumpObjects {
  readonly clock = new DumpClock();
  readonly #collections = new Map<string, Collection>();
  readonly #emptyLists: { readonly collection: Collection; readonly path: string }[] = [];
  readonly #shared: SharedValues = new Map();
  #count = 0;

  constructor() {
    for (const { group, version, resource, kind, namespaced, singular, shortNames } of builtinKinds.all.filter(
      isStored,
    ))
      this.#collectionOf({ group, version, resource, kind, namespaced, singular, shortNames, subresources: [] });
  }

  /** Whether the dump has more objects than it may. */
  get isFull(): boolean {
    return this.#count > dumpObjectsMax;
  }

  /** Adds the object or the list that a document is, and ignores any other document. Throws AppError `cli.dump`. */
  add(document: JsonValue, path: string): void {
    const isAList =
      isList(document) || (fieldAt(document, "items") !== undefined && stringAt(document, "metadata", "name") === "");
    const items = isList(document)
      ? document
      : isAList
        ? listAt(document, "items")
        : [withName(document, this.#count + 1)];
    const ofList = isAList
      ? (this.#statedBy(document, stringAt(document, "kind").replace(/List$/, "")) ?? this.#namedBy(path))
      : undefined;
    // kubectl prints a list's kind after its items, so a file that was cut short has only the apiVersion.
    const isCut = stringAt(document, "apiVersion") !== "" && stringAt(document, "kind") === "";
    const isComplete = isAList && !isCut && ["", "null"].includes(stringAt(document, "metadata", "continue"));
    if (isComplete && items.length === 0 && ofList !== undefined) this.#emptyLists.push({ collection: ofList, path });
    // Rancher's support bundles have the text "null" for every empty value.
    const hasNullTexts = /(?:^|\/)yamls\/(?:cluster|namespaced)\//.test(path);
    const objects = items
      .filter((item) => stringAt(item, "metadata", "name") !== "")
      .map((item) => withoutNulls(item, hasNullTexts));
    for (const object of objects.filter(isJsonObject)) {
      const collection = this.#statedBy(object, stringAt(object, "kind")) ?? ofList;
      if (collection === undefined) continue;
      this.#keep(collection, object);
      if (isComplete) collection.listedIn.add(stringAt(object, "metadata", "namespace"));
    }
  }

  #keep(collection: Collection, object: JsonObject): void {
    const { kind } = collection;
    this.#count++;
    this.clock.see(kind.kind, object);
    collection.objects.push(strip(kind, { ...object, kind: kind.kind }, this.#shared));
    if (kind.version === "" && stringAt(object, "metadata", "namespace") !== "")
      collection.kind = { ...kind, namespaced: true };
    if (kind.kind !== "CustomResourceDefinition") return;
    const names = fieldAt(object, "spec", "names");
    const defined: Kind = {
      ...guessedKind(stringAt(object, "spec", "group"), stringAt(names, "kind")),
      resource: stringAt(names, "plural"),
      namespaced: stringAt(object, "spec", "scope") === "Namespaced",
      shortNames: stringsAt(names, "shortNames"),
    };
    this.#collectionOf(defined).kind = defined;
  }

  #collectionOf(kind: Kind): Collection {
    const key = `${kind.group}/${kind.kind}`;
    const collection = this.#collections.get(key) ?? { kind, objects: [], listedIn: new Set() };
    if (!ignored.test(key)) this.#collections.set(key, collection);
    return collection;
  }

  #statedBy(document: JsonValue, kind: string): Collection | undefined {
    const group = parseApiVersion(stringAt(document, "apiVersion"))?.group;
    return kind === "" || group === undefined ? undefined : this.#collectionOf(guessedKind(group, kind));
  }

  /** The built-in kind after which a file or its folder is named, unless the path names another API group. */
  #namedBy(path: string): Collection | undefined {
    const words = wordsOfPath(path);
    const group = words.slice(-3).find((word) => /^[a-z][a-z0-9.-]*\.[a-z]+$/.test(word));
    const names = words.slice(-2).map((word) => fileNames.get(word) ?? word.replaceAll("-", ""));
    const candidates = [...this.#collections.values()].filter(({ kind }) =>
      group === undefined ? kind.version !== "" : kind.group === group,
    );
    return names.flatMap((name) =>
      candidates.filter(({ kind }) => kind.resource === name || kind.singular === name),
    )[0];
  }

  /** The objects and kinds, and the lists that the dump answers. */
  contents(): Pick<Dump, "objects" | "kinds" | "reads"> {
    const collections = [...this.#collections.values()];
    const objects = collections.flatMap(({ kind: { group, resource }, objects: own }) =>
      own.map((object) => ({
        ref: {
          group,
          resource,
          namespace: stringAt(object, "metadata", "namespace"),
          name: stringAt(object, "metadata", "name"),
        },
        object,
      })),
    );
    const namespaces = new Set(objects.map(({ ref }) => (ref.resource === "namespaces" ? ref.name : ref.namespace)));
    namespaces.delete("");
    for (const { collection, path } of this.#emptyLists) {
      const namespace = collection.kind.namespaced ? namespaceOfPath(path) : "";
      if (!collection.kind.namespaced || namespaces.has(namespace)) collection.listedIn.add(namespace);
    }
    const knowsNamespaces = this.#collections.get("/Namespace")?.listedIn.has("") === true;
    const reads = collections.flatMap(({ kind: { group, resource }, listedIn }): readonly Read[] => {
      const isEverywhere =
        knowsNamespaces && listedIn.size > 0 && namespaces.values().every((name) => listedIn.has(name));
      return (isEverywhere ? [""] : [...listedIn]).map((namespace) => ({ group, resource, namespace, name: "" }));
    });
    return { objects, reads, kinds: collections.map(({ kind }) => kind) };
  }
}

/** An excerpt that someone has shortened may lack its name. If it has a status to judge, it gets a number. */
function withName(document: JsonValue, number: number): JsonValue {
  if (!isJsonObject(document) || !isJsonObject(document["status"]) || stringAt(document, "metadata", "name") !== "")
    return document;
  return { ...document, metadata: { ...objectAt(document, "metadata"), name: `unnamed-${number}` } };
}

/** A custom kind, as far as its name tells. Its version is empty. */
function guessedKind(group: string, kind: string): Kind {
  const singular = kind.toLowerCase();
  const resource = `${singular.replace(/(?<![aeiou])y$/, "ie").replace(/(?:s|x|ch|sh)$/, "$&e")}s`;
  return { group, version: "", resource, kind, namespaced: false, singular, shortNames: [], subresources: [] };
}

function wordsOfPath(path: string): readonly string[] {
  return path.replace(/\.\w+$/, "").split("/");
}

/** The namespace of a list's file in a must-gather or a Rancher bundle, a Troubleshoot bundle, or kubectl's dump. */
function namespaceOfPath(path: string): string {
  const words = wordsOfPath(path);
  const parent = words.findLastIndex((word) => word === "namespaces" || word === "namespaced");
  return words.at(parent >= 0 ? parent + 1 : words.includes("cluster-resources") ? -1 : -2) ?? "";
}

/** An API server leaves out the fields that collectors write as null. */
function withoutNulls(value: JsonValue, hasNullTexts: boolean, depth = 0): JsonValue {
  if (depth > objectDepthMax)
    throw new AppError("cli.dump", `an object is nested deeper than ${objectDepthMax} levels`);
  if (isList(value)) return value.map((item) => withoutNulls(item, hasNullTexts, depth + 1));
  if (!isJsonObject(value)) return hasNullTexts && value === "null" ? "" : value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, inner = null]) =>
      inner === null ? [] : [[name, withoutNulls(inner, hasNullTexts, depth + 1)]],
    ),
  );
}
