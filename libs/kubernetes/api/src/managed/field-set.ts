// Sets of field paths as a tree, in the notation of FieldsV1: `f:name` a field or map key, `k:{…}` an item of a keyed
// list, `v:…` an item of a set, `.` the path itself. Trees are never changed; operations build new ones.
import { parseExactJson } from "../object/int64.ts";

export type FieldSet = {
  /** The path that leads here is in the set. */
  readonly self: boolean;
  readonly children: ReadonlyMap<string, FieldSet>;
};

export const emptyFieldSet: FieldSet = { self: false, children: new Map() };
export const ownedLeaf: FieldSet = { self: true, children: new Map() };

export function isEmptyFieldSet(set: FieldSet): boolean {
  return !set.self && set.children.size === 0;
}

/** Builds a node, leaving out empty children. */
export function fieldSet(self: boolean, children: Iterable<readonly [string, FieldSet]>): FieldSet {
  const kept = new Map<string, FieldSet>();
  for (const [element, child] of children) if (!isEmptyFieldSet(child)) kept.set(element, child);
  return { self, children: kept };
}

export function unionFields(a: FieldSet, b: FieldSet): FieldSet {
  if (isEmptyFieldSet(a)) return b;
  if (isEmptyFieldSet(b)) return a;
  const children = new Map(a.children);
  for (const [element, child] of b.children)
    children.set(element, unionFields(children.get(element) ?? emptyFieldSet, child));
  return { self: a.self || b.self, children };
}

/** The paths of `a` that are not in `b`; `a` itself when they share none. */
export function differenceFields(a: FieldSet, b: FieldSet): FieldSet {
  if (isEmptyFieldSet(b)) return a;
  let changed = a.self && b.self;
  const children: [string, FieldSet][] = [];
  for (const [element, child] of a.children) {
    const other = b.children.get(element);
    const left = other === undefined ? child : differenceFields(child, other);
    changed ||= left !== child;
    children.push([element, left]);
  }
  return changed ? fieldSet(a.self && !b.self, children) : a;
}

export function intersectFields(a: FieldSet, b: FieldSet): FieldSet {
  return fieldSet(
    a.self && b.self,
    [...a.children].map(
      ([element, child]) => [element, intersectFields(child, b.children.get(element) ?? emptyFieldSet)] as const,
    ),
  );
}

/** `a` without the given elements at its top. */
export function withoutElements(a: FieldSet, elements: readonly string[]): FieldSet {
  if (!elements.some((element) => a.children.has(element))) return a;
  const children = new Map(a.children);
  for (const element of elements) children.delete(element);
  return { self: a.self, children };
}

/** Every path of the set in readable form: `.spec.template.spec.containers[name="c"].image`. */
export function pathsOfFields(set: FieldSet, prefix = ""): string[] {
  const own = set.self && prefix !== "" ? [prefix] : [];
  return [
    ...own,
    ...[...set.children.keys()]
      .sort()
      .flatMap((element) => pathsOfFields(set.children.get(element) as FieldSet, prefix + elementText(element))),
  ];
}

function elementText(element: string): string {
  const rest = element.slice(2);
  if (element.startsWith("f:")) return `.${rest}`;
  if (element.startsWith("v:")) return `[=${rest}]`;
  if (!element.startsWith("k:")) return `[${rest}]`;
  const keys = parseExactJson(rest) as Record<string, unknown>;
  return `[${Object.entries(keys)
    .map(([key, value]) => `${key}=${JSON.stringify(value)}`)
    .join(",")}]`;
}
