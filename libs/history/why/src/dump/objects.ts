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
import { type Read, type SharedValues, strip, templatePathOf } from "@keelson/findings";
import type { Dump } from "../examine/dump.ts";
import { DumpClock } from "./clock.ts";
import type { Document } from "./documents.ts";
import { fromInternalType } from "./internal-types.ts";
import { dumpObjectsMax, objectDepthMax } from "./limits.ts";

type Kind = Dump["kinds"][number];

/** The objects of one kind, and the namespaces for which they are all there. */
type Collection = { kind: Kind; readonly entries: Entry[]; readonly listedIn: Set<string> };
type Entry = { readonly object: JsonObject; readonly doubtfulPath: string | undefined };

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
  /** The files with objects that come from a cluster, and the file of each object that is only a manifest. */
  readonly #storedPaths = new Set<string>();
  readonly #manifests: string[] = [];
  readonly #secrets = new Map<string, JsonObject>();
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

  /**
   * Adds the object or the list that a document is, and ignores any other document. Returns whether all of it could be
   * parsed. Throws AppError `cli.dump`.
   */
  add({ value: document, items: listed }: Document, path: string): boolean {
    if (document === undefined) return false;
    // Of kubectl's internal types, only the list's link tells the kind.
    const link = fieldAt(document, "Items") === undefined ? "" : stringAt(document, "selfLink");
    const hasItems = fieldAt(document, "items") !== undefined && stringAt(document, "metadata", "name") === "";
    const isAList = isList(document) || hasItems || link !== "";
    const items = isAList
      ? (listed ?? listAt(isList(document) ? document : fieldAt(document, "items")))
      : [withName(document, this.#count + 1)];
    const stated = isAList ? this.#statedBy(document, stringAt(document, "kind").replace(/List$/, "")) : undefined;
    const ofList = stated ?? (isAList ? this.#namedBy(link.split("/").at(-1) || path) : undefined);
    // Rancher's support bundles have the text "null" for every empty value.
    const hasNullTexts = /(?:^|\/)yamls\/(?:cluster|namespaced)\//.test(path);
    const covered: (readonly [Collection, namespace: string])[] = [];
    const partial = new Set<Collection>();
    const seen = { isAny: false, isDamaged: false, isStored: false };
    for (const item of items) {
      seen.isAny = true;
      seen.isDamaged ||= item === undefined;
      if (!isJsonObject(item) || stringAt(link === "" ? item["metadata"] : item, "name") === "") continue;
      const own = objectAt(withoutNulls(item, hasNullTexts));
      const object = link === "" ? own : fromInternalType(own);
      const collection = this.#statedBy(object, stringAt(object, "kind")) ?? ofList;
      if (collection === undefined) continue;
      const origin = originOf(collection.kind, object);
      seen.isStored ||= origin === "stored";
      if (origin === "manifest") partial.add(collection);
      if (origin === "stored") this.#storedPaths.add(path);
      if (origin === "manifest") this.#manifests.push(path);
      else this.#keep(collection, object, origin === "stored" ? undefined : path);
      covered.push([collection, stringAt(object, "metadata", "namespace")]);
    }
    // kubectl prints a list's kind after its items, so a file that was cut short has only the apiVersion.
    const isCut = stringAt(document, "apiVersion") !== "" && stringAt(document, "kind") === "";
    const hasMore = !["", "null"].includes(stringAt(document, "metadata", "continue"));
    if (!isAList || isCut || hasMore || seen.isDamaged) return !seen.isDamaged;
    if (!seen.isAny && ofList !== undefined) this.#emptyLists.push({ collection: ofList, path: link || path });
    for (const [collection, namespace] of covered)
      if (seen.isStored && !partial.has(collection)) collection.listedIn.add(namespace);
    return true;
  }

  /** With a `doubtfulPath`, the object counts only if that file turns out to have others that are stored. */
  #keep(collection: Collection, object: JsonObject, doubtfulPath: string | undefined): void {
    const { kind } = collection;
    this.#count++;
    this.clock.see(kind.kind, object);
    // No pod uses a release of Helm, and those are most of the bytes.
    if (kind.kind === "Secret" && kind.group === "" && stringAt(object, "type") !== "helm.sh/release.v1") {
      const name = `${stringAt(object, "metadata", "namespace")}/${stringAt(object, "metadata", "name")}`;
      this.#secrets.set(name, { data: object["data"], stringData: object["stringData"] });
    }
    collection.entries.push({ object: strip(kind, { ...object, kind: kind.kind }, this.#shared), doubtfulPath });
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
    const collection = this.#collections.get(key) ?? { kind, entries: [], listedIn: new Set() };
    if (!ignored.test(key)) this.#collections.set(key, collection);
    return collection;
  }

  #statedBy(document: JsonValue, kind: string): Collection | undefined {
    const stated = parseApiVersion(stringAt(document, "apiVersion"))?.group;
    // Until Kubernetes 1.15, kubectl read these workloads from the group `extensions`.
    const group = stated === "extensions" && /^(?:Deployment|DaemonSet|ReplicaSet)$/.test(kind) ? "apps" : stated;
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

  /** The objects and kinds, the lists that the dump answers, and for each manifest that is left out its file. */
  contents(): Pick<Dump, "objects" | "secrets" | "kinds" | "reads"> & { readonly manifests: readonly string[] } {
    const collections = [...this.#collections.values()];
    const isKept = ({ doubtfulPath }: Entry): boolean =>
      doubtfulPath === undefined || this.#storedPaths.has(doubtfulPath);
    const leftOut = collections.flatMap(({ entries }) => entries.filter((one) => !isKept(one)));
    const manifests = [...this.#manifests, ...leftOut.map(({ doubtfulPath = "" }) => doubtfulPath)];
    const objects = collections.flatMap(({ kind: { group, resource }, entries }) =>
      entries.filter(isKept).map(({ object }) => ({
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
    return { objects, secrets: this.#secrets, reads, kinds: collections.map(({ kind }) => kind), manifests };
  }
}

/**
 * Whether an object comes from a cluster. A manifest says nothing about one: it may never have been applied. An object of a
 * kind that needs no status may be either, if its UID has been removed.
 */
function originOf(kind: Kind, object: JsonObject): "stored" | "manifest" | "either" {
  if (hasValue(object["status"]) || kind.kind === "Event") return "stored";
  const isStamped = ["uid", "creationTimestamp"].some((field) => stringAt(object, "metadata", field) !== "");
  const needsStatus = templatePathOf(kind) !== undefined || /^(?:nodes|persistentvolumeclaims)$/.test(kind.resource);
  // The rules themselves say that a pod has no status.
  if (!needsStatus || (isStamped && kind.kind === "Pod")) return isStamped ? "stored" : "either";
  return isStamped && object["status"] !== undefined ? "stored" : "manifest";
}

/** Generators of manifests write a status of zeros and empty values. */
function hasValue(value: JsonValue | undefined): boolean {
  return typeof value === "object" && value !== null ? Object.values(value).some(hasValue) : value === false || !!value;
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
