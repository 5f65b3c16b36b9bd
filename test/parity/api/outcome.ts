// Reduces a response to what is compared, with the values masked that differ between any two servers.
import { definition, isJsonObject, type JsonObject, type JsonValue, type ValueType } from "@keelson/api";
import { hashOf } from "./cases.ts";
import { type Edit, edited, editsBetween, formatEdit, parsePath, shortened, sortedJson, valueAt } from "./edits.ts";
import type { Response } from "./requests.ts";

export type Outcome = {
  readonly code: number;
  /** Of a rejection: `FieldValueInvalid spec.replicas: message`, or `BadRequest: message` without causes. */
  readonly causes: readonly string[];
  readonly warnings: readonly string[];
  /** Of an accepted write: how the returned object differs from the expected one. These are mostly defaults. */
  readonly changes: readonly string[];
  /** A hash of `metadata.managedFields` without its times. */
  readonly managers: string;
};

export type Expectation = {
  readonly type: ValueType;
  /** The object before the edits: the server's own answer for the unchanged base. */
  readonly before: JsonObject;
  readonly edits: readonly Edit[];
  readonly ignore: readonly string[];
  /** The base with the edits. An address or port that it does not contain was allocated by the server. */
  readonly written: JsonObject;
};

const textMax = 700;

/** Keelson warns about fields that it stores without acting on them. Upstream has no such warnings. */
const ownWarning = /no effect in Keelson|is stored and has no effect|: dropped: its feature gate is disabled/;

export function outcomeOf({ code, warnings, body }: Response, expectation: Expectation): Outcome {
  const common = {
    code,
    warnings: warnings
      .filter((text) => !ownWarning.test(text))
      .map(maskedText)
      .sort(),
  };
  if (code >= 300) return { ...common, causes: causesOf(body), changes: [], managers: "" };
  const expected = maskedObject(edited(expectation.before, expectation.edits), expectation);
  const changes = editsBetween(expected, maskedObject(body, expectation)).map(formatEdit);
  return { ...common, causes: [], changes, managers: managersOf(body) };
}

type Cause = { readonly reason?: string; readonly field?: string; readonly message?: string };

function causesOf(status: JsonObject): string[] {
  const listed = (valueAt(status, ["details", "causes"]) ?? []) as readonly Cause[];
  const causes: readonly Cause[] = listed.length > 0 ? listed : [status as Cause];
  const lines = causes.map(({ reason = "", field, message = "" }) => {
    // Upstream prints rejected objects and lists in the form of its internal Go types.
    const text = message.replace(
      /^((?:Invalid|Duplicate|Unsupported) value: )(?:[[{].*[\]}]|null|"null")(?=: |$)/,
      "$1…",
    );
    return maskedText(`${reason}${field === undefined ? "" : ` ${field}`}: ${text}`);
  });
  return [...new Set(lines)].sort();
}

function maskedText(text: string): string {
  return shortened(masked(text.split("\n")[0] ?? ""))
    .replaceAll("\t", " ")
    .slice(0, textMax);
}

/** Fixtures use times in 2020 and uids that start with zeros. Any other time, uid or name suffix is generated. */
function masked(text: string): string {
  return text
    .replaceAll(/\b(?!2020)\d{4}-\d\d-\d\dT[\d:.]+Z/g, "<now>")
    .replaceAll(/\b(?!0{8})[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g, "<uid>")
    .replaceAll(/(prefix-|Upper-|\ba{58})[b-z2-9]{5}\b/g, "$1<suffix>");
}

function maskedObject(object: JsonObject, { type, ignore, written }: Expectation): JsonValue {
  const removed = ["metadata.managedFields", "metadata.resourceVersion", ...ignore];
  const rest = edited(
    object,
    removed.map((path) => ({ path: parsePath(path), value: undefined })),
  );
  const given = JSON.stringify(written);
  const json = JSON.stringify(withoutEmpty(rest, type)).replaceAll(
    /"10\.96\.\d+\.\d+"|(?<=[nN]odePort":)3\d{4}/g,
    (value) => (given.includes(value) ? value : '"<allocated>"'),
  );
  return JSON.parse(masked(json)) as JsonValue;
}

/**
 * Go writes `null` for a time that is not set and `{}` for a struct that is not a pointer. Keelson omits both, and a
 * typed client reads them as the same.
 */
function withoutEmpty(value: JsonValue, type: ValueType): JsonValue {
  if (type.of === "list" && Array.isArray(value)) return value.map((item: JsonValue) => withoutEmpty(item, type.item));
  if (!isJsonObject(value) || type.of === "scalar" || type.of === "list") return value;
  const fields = type.of === "definition" ? definition(type.name).fields : undefined;
  const entries = Object.entries(value).flatMap(([key, item]): [string, JsonValue][] => {
    const field = type.of === "map" ? { type: type.item, byValue: false } : fields?.get(key);
    if (field === undefined || item === undefined) return [[key, item ?? null]];
    const kept = withoutEmpty(item, field.type);
    const isEmpty = typeof kept === "object" && Object.keys(kept ?? {}).length === 0;
    return kept === null || (isEmpty && (field.byValue || field.type.of !== "definition")) ? [] : [[key, kept]];
  });
  return Object.fromEntries(entries);
}

function managersOf(object: JsonObject): string {
  const entries = valueAt(object, ["metadata", "managedFields"]);
  if (!Array.isArray(entries)) return "";
  const own = entries.filter(isJsonObject).filter(({ fieldsV1, manager }) => fieldsV1 !== undefined && manager !== "");
  const texts = own.map(({ manager, operation, subresource, fieldsV1 }) =>
    masked(sortedJson([manager, operation, subresource, fieldsV1])),
  );
  // The controllers inside the API server write when they like.
  const ours = texts.filter((text) => !/^\["[^"]*(apiserver|api-priority)/.test(text));
  return hashOf(ours.sort().join()).toString(36).slice(-4);
}
