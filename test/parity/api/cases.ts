// Generates the cases of a kind by walking its base objects along the schema. A field that a base sets is removed and
// given other values; a field that it lacks is added. Each case is a list of edits of one base.
import { createHash } from "node:crypto";
import { definition, isJsonObject, isStored, type JsonObject, type JsonValue, type ValueType } from "@keelson/api";
import { type Edit, formatEdit, formatPath, parsePath, type Path } from "./edits.ts";
import type { Base, Fixture } from "./fixtures.ts";
import { hasFields, isTextOnly, keysToTry, valuesToTry, wrongType } from "./values.ts";

export type Case = {
  /** Unique within its base. */
  readonly name: string;
  /** `create`, `update`, or the name of a subresource. */
  readonly operation: string;
  readonly edits: readonly Edit[];
  /** Set if a value has the wrong type or syntax, which protobuf cannot express. */
  readonly isMistyped?: boolean;
};

/** What the generator knows beyond the schema. Fields are named `core.v1.PodSpec.dnsPolicy`. */
export type FieldFacts = {
  readonly enums: Readonly<Record<string, readonly string[]>>;
  /** Fields that the upstream release does not have yet. */
  readonly newer: ReadonlySet<string>;
};

type Position = {
  readonly path: Path;
  readonly type: ValueType;
  /** The field that holds the value, or its list or map. */
  readonly field: string;
  /** The path without list indexes, and with the `type` or `operator` of each parent: a context is varied once. */
  readonly context: string;
};

type Variation = { readonly edit: Edit; readonly isChange: boolean; readonly isMistyped?: boolean };

const discriminators = ["type", "operator", "pathType", "patchType", "scopeName"];
const objectNames = ["Upper", "a.b", "a_b", "a:b", "1a", "a-", "a%b", "..", "", "a".repeat(53), "a".repeat(64)];

/** The cases of each base, by its name. */
export function casesOf(fixture: Fixture, facts: FieldFacts): Map<string, Case[]> {
  const { served } = fixture;
  const root: Position = {
    path: [],
    type: rootTypeOf(served),
    field: "",
    context: "",
  };
  const hasStatus =
    served.subresources.some(({ name }) => name === "status") && !facts.newer.has(`${served.definition}.status`);
  const samples = new Map<string, JsonValue>();
  for (const { object } of Object.values(fixture.bases))
    for (const [{ field, path }, value] of positions(root, object))
      if (value !== undefined && field.endsWith(`.${path.at(-1)}`) && !samples.has(field)) samples.set(field, value);

  const seen = new Set<string>();
  const generate = (base: Base): Case[] =>
    [...positions(root, base.object)].flatMap(([position, value]) => {
      const key = `${position.context} ${value === undefined}`;
      if (!isVaried(position.path, base) || facts.newer.has(position.field)) return [];
      if (base.vary === undefined && seen.has(key)) return [];
      seen.add(key);
      const variations = variationsOf(position, value, { facts, sample: samples.get(position.field) });
      if (position.path[0] === "status") return hasStatus ? variations.map((each) => caseOf("status", each)) : [];
      const updates = isStored(served) ? variations.filter(({ isChange }) => isChange) : [];
      return [...variations.map((each) => caseOf("create", each)), ...updates.map((each) => caseOf("update", each))];
    });

  return new Map(
    Object.entries(fixture.bases).map(([name, base], index) => {
      const common = index === 0 && isStored(served) ? commonCases(base.object, hasStatus) : [];
      const all = [...common, ...generate(base), ...writtenCases(base), ...triedCases(base)];
      return [name, [...new Map(all.map((each) => [each.name, each])).values()]];
    }),
  );
}

/** A custom resource is opaque to the generator, and is compared as it is. */
export function rootTypeOf({ definition: name }: Fixture["served"]): ValueType {
  return name === undefined ? { of: "scalar", scalar: "object" } : { of: "definition", name };
}

/** Every value of an object and every absent field, with undefined as its value. */
export function* positions(at: Position, value: JsonValue | undefined): Generator<[Position, JsonValue | undefined]> {
  if (at.path.length > 0) yield [at, value];
  const { type, path, context } = at;
  if (type.of === "list" && Array.isArray(value)) {
    for (const [index, item] of (value as readonly JsonValue[]).entries())
      yield* positions({ ...at, type: type.item, path: [...path, index], context: `${context}[]` }, item);
  } else if (type.of === "map" && isJsonObject(value)) {
    for (const [key, item] of Object.entries(value))
      yield* positions({ ...at, type: type.item, path: [...path, key], context: `${context}[${key}]` }, item);
  } else if (type.of === "definition" && isJsonObject(value)) {
    const variant = discriminators.map((name) => JSON.stringify(value[name] ?? "")).join("");
    for (const [name, field] of definition(type.name).fields ?? []) {
      if (field.gated) continue;
      const inner = { type: field.type, field: `${type.name}.${name}`, context: `${context}${variant}.${name}` };
      yield* positions({ ...inner, path: [...path, name] }, value[name]);
    }
  }
}

/** The metadata of the object itself has the same rules in every kind, so only a base that asks for it varies it. */
function isVaried(path: Path, { vary }: Base): boolean {
  const text = `${formatPath(path)}.`;
  if (text.includes("metadata.managedFields.")) return false;
  if (vary !== undefined) return vary.some((prefix) => text.startsWith(`${prefix}.`));
  return !/^(metadata|apiVersion|kind)\./.test(text);
}

function variationsOf(
  { path, type, field }: Position,
  current: JsonValue | undefined,
  { facts, sample }: { readonly facts: FieldFacts; readonly sample: JsonValue | undefined },
): Variation[] {
  const name = field.split(".").at(-1) ?? "";
  const tried = (of: ValueType, value: JsonValue | undefined): readonly JsonValue[] =>
    hasFields(of) ? [{}] : valuesToTry(of, { name, current: value, enum: facts.enums[field] ?? [] });
  const set = (value: JsonValue | undefined, isChange: boolean): Variation => ({ edit: { path, value }, isChange });
  const values: JsonValue[] = current === undefined && sample !== undefined ? [sample] : [];
  if (type.of === "list") {
    const items: readonly JsonValue[] = Array.isArray(current) ? current : [];
    if (items.length > 0) values.push([...items, items[0] as JsonValue], []);
    else values.push(...tried(type.item, undefined).map((item) => [item]));
  } else if (type.of === "map") {
    const entries = isJsonObject(current) ? current : {};
    const item = Object.values(entries)[0] ?? tried(type.item, undefined)[0] ?? {};
    values.push(...keysToTry.map((key) => ({ ...entries, [key]: item })));
  } else values.push(...tried(type, current));
  const others = values.filter((value) => JSON.stringify(value) !== JSON.stringify(current));
  // An update needs fewer values than a create: one that is probably valid, and the removal.
  const variations = others.map<Variation>((value, index) => ({
    ...set(value, index === 0),
    isMistyped: isTextOnly(value),
  }));
  if (current === undefined) return variations;
  variations.push(set(undefined, true));
  if (hashOf(formatPath(path)) % 8 === 0) variations.push({ ...set(wrongType(type), false), isMistyped: true });
  return variations;
}

/** What differs between kinds although it is in every object: names, finalizers, generation, spec against status. */
function commonCases(object: JsonObject, hasStatus: boolean): Case[] {
  const set = (operation: string, path: string, value: JsonValue | undefined): Case =>
    named(operation, [{ path: parsePath(path), value }]);
  const metadata = (operation: string): Case[] => [
    set(operation, "metadata.labels.other", "value"),
    set(operation, "metadata.labels.other", "Not Valid!"),
    set(operation, "metadata.annotations.other", "value"),
    set(operation, "metadata.finalizers", ["example.com/other"]),
    set(operation, "metadata.finalizers", ["other"]),
    set(operation, "metadata.generation", 7),
    set(operation, "unknownField", 1),
  ];
  return [
    ...[...objectNames, "a".repeat(254)].map((name) => set("create", "metadata.name", name)),
    ...["prefix-", "Upper-", "a".repeat(70)].map((prefix) =>
      named("create", [
        { path: ["metadata", "name"], value: undefined },
        { path: ["metadata", "generateName"], value: prefix },
      ]),
    ),
    ...metadata("create"),
    ...metadata("update"),
    set("update", "metadata.resourceVersion", undefined),
    named("update", [
      { path: ["metadata", "name"], value: "missing" },
      { path: ["metadata", "resourceVersion"], value: undefined },
      { path: ["metadata", "uid"], value: undefined },
    ]),
    ...(hasStatus ? [...metadata("status"), set("status", "spec", undefined), set("update", "status", {})] : []),
    ...(object["status"] === undefined ? [] : [set("create", "status", object["status"])]),
  ];
}

function triedCases({ tries = {} }: Base): Case[] {
  return Object.entries(tries).flatMap(([operation, byPath]) =>
    Object.entries(byPath).flatMap(([path, values]) =>
      values.map((value) => named(operation, [{ path: parsePath(path), value }])),
    ),
  );
}

function writtenCases({ cases = {} }: Base): Case[] {
  return Object.entries(cases).flatMap(([operation, list]) =>
    list.map((written) =>
      named(
        operation,
        Object.entries(written).map(([path, value]) => ({ path: parsePath(path), value: value ?? undefined })),
      ),
    ),
  );
}

function caseOf(operation: string, { edit, isMistyped = false }: Variation): Case {
  return { ...named(operation, [edit]), isMistyped };
}

const editTextMax = 150;

function named(operation: string, edits: readonly Edit[]): Case {
  const texts = edits.map((edit) => {
    const text = formatEdit(edit);
    const kept = Math.max(editTextMax, formatPath(edit.path).length + 40);
    return text.length <= kept ? text : `${text.slice(0, kept - 30)}…${hashOf(text).toString(36)}`;
  });
  return { name: [operation, ...texts].join(" "), operation, edits };
}

export function hashOf(text: string): number {
  return createHash("sha256").update(text).digest().readUInt32BE(0);
}
