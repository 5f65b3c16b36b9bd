// A change as a list of edited fields, each of which can be taken back alone.
import { fieldAt, isJsonObject, isList, jsonEqual, type JsonObject, type JsonValue, textAt } from "@keelson/api";
import { pairsOf, type Path, valueAt, withField } from "@keelson/history";

type Value = JsonValue | undefined;

/** An empty path stands for the creation or deletion of the whole object. */
export type Edit = {
  readonly path: Path;
  readonly before: Value;
  readonly after: Value;
  /** How many of the maps and lists around the field were added with it. */
  readonly addedParents: number;
};

export function editsOf(before: JsonObject | undefined, after: JsonObject | undefined): readonly Edit[] {
  const whole = { path: [], before, after, addedParents: 0 };
  return before === undefined || after === undefined ? [whole] : split(whole);
}

function split(edit: Edit): Edit[] {
  const { path, before, after, addedParents } = edit;
  if (jsonEqual(before, after)) return [];
  const isWholeItem = typeof path.at(-1) === "object" && (before === undefined || after === undefined);
  const pairs = isWholeItem ? undefined : pairsOf(before ?? emptyLike(after), after ?? emptyLike(before));
  if (pairs === undefined || pairs.length === 0) return [edit];
  const added = before === undefined ? addedParents + 1 : 0;
  return pairs.flatMap(({ step, ...values }) => split({ path: [...path, step], ...values, addedParents: added }));
}

function emptyLike(value: Value): Value {
  return isList(value) ? [] : isJsonObject(value) ? {} : undefined;
}

export function isCreation({ path, before }: Edit): boolean {
  return path.length === 0 && before === undefined;
}

export function isDeletion({ path, after }: Edit): boolean {
  return path.length === 0 && after === undefined;
}

/** Whether the edit is of the whole object, or at or below one of these dotted paths. */
export function touches({ path }: Edit, ...fields: readonly string[]): boolean {
  return path.length === 0 || fields.some((field) => field.split(".").every((name, index) => path[index] === name));
}

/** A field that has been overwritten since keeps its later value. */
export function takeBack(object: JsonObject | undefined, edit: Edit): JsonObject | undefined {
  if (edit.path.length === 0) return edit.before as JsonObject | undefined;
  if (object === undefined) return undefined;
  if (edit.before !== undefined && !jsonEqual(valueAt(object, edit.path), edit.after)) return object;
  let result = withValue(object, edit.path, edit.before);
  for (let up = 1; up <= edit.addedParents; up++) {
    const parent = edit.path.slice(0, -up);
    if (Object.keys(valueAt(result, parent) ?? {}).length === 0) result = withValue(result, parent, undefined);
  }
  return result as JsonObject;
}

/**
 * Removes the field if `value` is undefined. A list item that is gone is not brought back to hold one of its fields.
 */
function withValue(root: Value, [step, ...rest]: Path, value: Value): Value {
  if (step === undefined) return value;
  if (root === undefined && value === undefined) return undefined;
  if (typeof step === "string")
    return withField(isJsonObject(root) ? root : {}, [step], withValue(fieldAt(root, step), rest, value));
  const list = isList(root) ? root : [];
  const index = typeof step === "number" ? step : list.findIndex((item) => textAt(item, step.key) === step.value);
  if (list[index] === undefined) return rest.length === 0 && value !== undefined ? [...list, value] : root;
  const item = withValue(list[index], rest, value);
  return item === undefined ? list.toSpliced(index, 1) : list.with(index, item);
}
