// Converts field sets from and to FieldsV1, their format in metadata.managedFields. The pods of a workload have nearly
// identical sets, and a separate copy would take several times the pod's own memory. Equal subtrees are therefore
// interned, both as sets and as JSON, and are never mutated.
import { emptyObject, isJsonObject, type JsonObject } from "../object/json.ts";
import { emptyFieldSet, type FieldSet, ownedLeaf } from "./field-set.ts";

/** Total characters of all signatures; beyond it the intern table is reset. */
const signatureCharactersMax = 256 * 1024;

class SharedSet implements FieldSet {
  static #made = 0;
  readonly id = SharedSet.#made++;
  readonly self: boolean;
  readonly children: ReadonlyMap<string, SharedSet>;
  readonly json: JsonObject;

  /** `children` are in order. */
  constructor(self: boolean, children: readonly (readonly [string, SharedSet])[]) {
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

const leaf = new SharedSet(true, []);
const recent = { bySignature: new Map<string, SharedSet>(), characters: 0 };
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

/** Interns a node, identified by its elements and the ids of its children. */
function shared(set: FieldSet): SharedSet {
  if (set instanceof SharedSet) return set;
  if (set.self && set.children.size === 0) return leaf;
  const children: [string, SharedSet][] = [];
  let signature = set.self ? "." : "";
  for (const [element, below] of set.children) {
    const child = shared(below);
    children.push([element, child]);
    signature += `${child.id} ${element.length} ${element}`;
  }
  const same = recent.bySignature.get(signature);
  if (same !== undefined) return same;
  if (recent.characters > signatureCharactersMax) {
    recent.bySignature.clear();
    recent.characters = 0;
  }
  const made = new SharedSet(
    set.self,
    children.sort(([a], [b]) => (a < b ? -1 : 1)),
  );
  recent.bySignature.set(signature, made);
  recent.characters += signature.length;
  return made;
}
