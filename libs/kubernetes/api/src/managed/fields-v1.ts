// Converts field sets from and to FieldsV1, their format in metadata.managedFields. The pods of a workload have nearly
// identical sets, and a separate copy would take several times the pod's own memory. Equal subtrees are therefore
// interned, both as sets and as JSON, and are never mutated.
import { fnv32Text } from "@keelson/base";
import { emptyObject, isJsonObject, type JsonObject } from "../object/json.ts";
import { emptyFieldSet, type FieldSet, ownedLeaf } from "./field-set.ts";

/** Total characters of the elements of all interned nodes; beyond it the intern table is reset. */
const internedCharactersMax = 128 * 1024;

class SharedSet implements FieldSet {
  readonly hash: number;
  readonly self: boolean;
  readonly children: ReadonlyMap<string, SharedSet>;
  readonly json: JsonObject;

  /** `children` are in order. */
  constructor(self: boolean, children: readonly (readonly [string, SharedSet])[], hash: number) {
    this.hash = hash;
    this.self = self;
    this.children = new Map(children);
    // List item keys are mostly unique, so avoid making V8 create a hidden class for each.
    const hasFields = children.every(([element]) => element.startsWith("f:"));
    const json = hasFields ? emptyObject() : (Object.create(null) as Record<string, unknown>);
    if (self && children.length > 0) json["."] = emptyObject();
    for (const [element, child] of children) json[element] = child.json;
    this.json = json as JsonObject;
  }
}

const leaf = new SharedSet(true, [], 1);
const recent = { byHash: new Map<number, SharedSet>(), characters: 0 };
/** Caches sets by their JSON object, since entries pass unchanged from one version of an object to the next. */
const known = new WeakMap<object, FieldSet>();

/** Reads FieldsV1. Invalid input yields an empty set. */
export function readFieldsV1(json: unknown): FieldSet {
  if (!isJsonObject(json)) return emptyFieldSet;
  let set = known.get(json);
  if (set === undefined) known.set(json, (set = shared(parse(json))));
  return set;
}

/** FieldsV1 with elements in order. */
export function writeFieldsV1(set: FieldSet): JsonObject {
  const one = shared(set);
  known.set(one.json, one);
  return one.json;
}

function parse(json: JsonObject): FieldSet {
  const children = new Map<string, FieldSet>();
  for (const element in json) {
    if (element === ".") continue;
    const child = json[element];
    children.set(element, isJsonObject(child) && hasElements(child) ? parse(child) : ownedLeaf);
  }
  return { self: Object.hasOwn(json, "."), children };
}

function hasElements(json: JsonObject): boolean {
  for (const element in json) if (element !== ".") return true;
  return false;
}

/** Interns a node. Of two nodes with the same hash, the table keeps the later one. */
function shared(set: FieldSet): SharedSet {
  if (set instanceof SharedSet) return set;
  if (set.self && set.children.size === 0) return leaf;
  const children: [string, SharedSet][] = [];
  let hash = set.self ? 1 : 0;
  for (const [element, below] of set.children) {
    const child = shared(below);
    children.push([element, child]);
    // A sum does not depend on the order of the elements. The mask keeps it a small integer.
    hash = (hash + hashOf(element, child.hash)) & 0x3fffffff;
  }
  const same = recent.byHash.get(hash);
  const isSame =
    same?.self === set.self &&
    same.children.size === children.length &&
    children.every(([element, child]) => same.children.get(element) === child);
  if (isSame) return same;
  if (recent.characters > internedCharactersMax) {
    recent.byHash.clear();
    recent.characters = 0;
  }
  children.sort(([a], [b]) => (a < b ? -1 : 1));
  const made = new SharedSet(set.self, children, hash);
  recent.byHash.set(hash, made);
  for (const [element] of children) recent.characters += element.length;
  return made;
}

/** FNV-1a, with the high bits folded into the low ones. */
function hashOf(text: string, seed: number): number {
  const hash = fnv32Text(text, Math.imul(seed, 0x9e3779b1));
  return hash ^ (hash >>> 15);
}
