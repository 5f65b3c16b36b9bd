// The paths of `fieldPath` in a validation rule and of selectable fields: `.spec.size` and `.labels['a.b/c']`. Unlike a
// JSON path, one has to lead through the schema.
import { propertyOf, type Schema, valuesOf } from "./schema.ts";

export type FieldPath =
  /** `path` is written as in an error: `spec.labels[a.b/c]`. */
  | { readonly ok: true; readonly path: string; readonly schema: Schema }
  | { readonly ok: false; readonly problem: string };

export function resolveFieldPath(text: string, root: Schema, { allowsBrackets = true } = {}): FieldPath {
  const step = /\.([^.[\]]+)|\['((?:[^'\\]|\\['\\])*)'\]/y;
  let [path, schema] = ["", root];
  while (step.lastIndex < text.length) {
    const rest = text.slice(step.lastIndex);
    if (rest.startsWith("[") && !allowsBrackets) return { ok: false, problem: "array notation is not allowed" };
    const [, plain, quoted] = step.exec(text) ?? [];
    const name = plain ?? quoted?.replaceAll(/\\(.)/g, "$1");
    if (name === undefined)
      return {
        ok: false,
        problem: /^[.[]/.test(rest)
          ? "unexpected end of JSON path"
          : `expected [ or . but got: ${rest.split(/[.[]/, 1)[0]}`,
      };
    const declared = propertyOf(schema, name);
    const next = declared ?? valuesOf(schema);
    if (next === undefined) return { ok: false, problem: "does not refer to a valid field" };
    path += declared === undefined ? `[${name}]` : path === "" ? name : `.${name}`;
    schema = next;
  }
  return { ok: true, path, schema };
}
