// Field sets from and to FieldsV1, their form in metadata.managedFields. The pods of a workload are owned in the same way but for an
// address, and a set of its own for each would take several times the memory of the pod. So equal subtrees are one object, as a set
// and as JSON; neither is ever changed.
import { emptyObject, isJsonObject, type JsonObject } from "../object/json.ts";
import { emptyFieldSet, type FieldSet, ownedLeaf } from "./field-set.ts";

/** Characters of all signatures together; then sharing begins anew. */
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
    // Items of lists have names that come once, for which the engine need not make a class of objects.
    const hasFields = children.every(([element]) => element.startsWith("f:"));
    const json = hasFields ? emptyObject() : (Object.create(null) as Record<string, unknown>);
    if (self && children.length > 0) json["."] = emptyObject();
    for (const [element, child] of children) json[element] = child.json;
    this.json = json as JsonObject;
  }
}

const leaf = new SharedSet(true, []);
const recent = { bySignature: new Map<string, SharedSet>(), characters: 0 };
/** What was read or written: entries go from one version of an object to the next as they are. */
const known = new WeakMap<object, FieldSet>();

/** Reads FieldsV1; anything that is not one reads as empty. */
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

/** A node is told by its elements and the ids of what stands below them. */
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
