// Validates the versions of a definition. Upstream validates a setting that all versions share once, and reports it at
// its place in v1beta1, such as `spec.validation`.
import {
  type CustomResourceDefinitionVersion as Version,
  dns1035LabelProblems,
  jsonEqual,
  Problems,
} from "@keelson/api";
import { deprecationWarningLengthMax, selectableFieldsMax } from "../limits.ts";
import { resolveFieldPath } from "../schema/field-path.ts";
import { validateRootWithStatus, validateSchema } from "./schema.ts";

const sharedNames = {
  schema: "validation",
  subresources: "subresources",
  additionalPrinterColumns: "additionalPrinterColumns",
  selectableFields: "selectableFields",
} as const;

/** `problems` is at the spec. `old` are the stored versions. */
export function validateVersions(versions: readonly Version[], old: readonly Version[], problems: Problems): void {
  const at = problems.at("versions");
  const names = versions.map(({ name }) => name);
  if (new Set(names).size < names.length) at.invalid(names, "must contain unique version names");
  if (versions.filter(({ storage }) => storage).length !== 1)
    at.invalid(names, "must have exactly one version marked as storage version");
  at.each(versions, validateVersion);
  const [first] = versions;
  if (first === undefined) return;
  if (first.name !== "") validateLabel(first.name, problems.at("version"));
  const each = (field: keyof typeof sharedNames, validate: (version: Version, at: Problems) => void): void => {
    if (versions.every((version) => jsonEqual(version[field], first[field])))
      validate(first, problems.at(sharedNames[field]));
    else at.each(versions, (version, own) => validate(version, own.at(field)));
  };
  each("schema", (version, own) => {
    const schema = version.schema?.openAPIV3Schema;
    if (schema === undefined) return;
    if (versions.some((one) => one.subresources?.status !== undefined && jsonEqual(one.schema, version.schema)))
      validateRootWithStatus(schema, own.at("openAPIV3Schema"));
    validateChangedSchema(version, old, own.at("openAPIV3Schema"));
  });
  each("subresources", validateScale);
  each("additionalPrinterColumns", (version, own) => own.each(version.additionalPrinterColumns, validateColumn));
  each("selectableFields", validateSelectableFields);
}

export function validateLabel(name: string, problems: Problems): void {
  const found = dns1035LabelProblems(name);
  if (found.length > 0) problems.invalid(name, found.join(","));
}

function validateVersion({ name, schema, deprecated, deprecationWarning: warning }: Version, problems: Problems): void {
  validateLabel(name, problems.at("name"));
  if (schema?.openAPIV3Schema === undefined) problems.at("schema.openAPIV3Schema").required();
  if (warning === undefined) return;
  const at = problems.at("deprecationWarning");
  if (deprecated !== true) return at.invalid(warning, "can only be set for deprecated versions");
  if (warning.length > deprecationWarningLengthMax)
    at.invalid(warning, `must be <= ${deprecationWarningLengthMax} characters long`);
  if (warning === "") at.invalid(warning, "must not be an empty string");
  const index = warning.search(/(?! )[\p{C}\p{Z}]/u);
  if (index >= 0)
    at.invalid(
      warning,
      `must only contain printable UTF-8 characters; non-printable character found at index ${index}`,
    );
}

/** A stored schema may predate a rule: it is not validated again, and a change to it may keep the problems that it has. */
function validateChangedSchema(
  { name, schema: validation }: Version,
  old: readonly Version[],
  problems: Problems,
): void {
  const schema = validation?.openAPIV3Schema;
  if (schema === undefined || old.some((version) => jsonEqual(version.schema, validation))) return;
  let own = new Problems(problems.path);
  validateSchema(schema, own);
  const stored = old.find((version) => version.name === name)?.schema?.openAPIV3Schema;
  if (own.found.length > 0 && stored !== undefined) {
    own = Problems.tolerating((known) => validateSchema(stored, known.elsewhere(problems.path))).elsewhere(
      problems.path,
    );
    validateSchema(schema, own);
  }
  problems.add(own.found);
}

function validateScale({ subresources }: Version, problems: Problems): void {
  const scale = subresources?.scale;
  if (scale === undefined) return;
  const check = (field: keyof typeof scale, roots: readonly string[]): void => {
    const [path = "", at] = [scale[field], problems.at("scale").at(field)];
    if (path === "" && field === "labelSelectorPath") return;
    if (validateJsonPath(path, at) && !roots.some((root) => path.startsWith(`${root}.`)))
      at.invalid(path, `should be a json path under ${roots.length > 1 ? "either " : ""}${roots.join(" or ")}`);
  };
  check("specReplicasPath", [".spec"]);
  check("statusReplicasPath", [".status"]);
  check("labelSelectorPath", [".spec", ".status"]);
}

function validateJsonPath(path: string, problems: Problems): boolean {
  if (path === "") problems.required();
  else if (!path.startsWith(".")) problems.invalid(path, "must be a simple json path starting with .");
  return path.startsWith(".");
}

const columnTypes = ["boolean", "date", "integer", "number", "string"];
const columnFormats = ["byte", "date", "date-time", "double", "float", "int32", "int64", "password"];

function validateColumn(column: NonNullable<Version["additionalPrinterColumns"]>[number], problems: Problems): void {
  const { name, type, format = "", jsonPath } = column;
  problems.at("name").requiredText(name);
  if (type === "") problems.at("type").required(`must be one of ${columnTypes.join()}`);
  else if (!columnTypes.includes(type)) problems.at("type").invalid(type, `must be one of ${columnTypes.join()}`);
  if (format !== "" && !columnFormats.includes(format))
    problems.at("format").invalid(format, `must be one of ${columnFormats.join()}`);
  validateJsonPath(jsonPath, problems.at("JSONPath"));
}

function validateSelectableFields({ selectableFields = [], schema }: Version, problems: Problems): void {
  const root = schema?.openAPIV3Schema;
  if (selectableFields.length === 0) return;
  if (root === undefined) return problems.invalid("", "may only be set when validations.schema is included");
  const seen = new Set<string>();
  problems.each(selectableFields, ({ jsonPath }, own) => {
    const at = own.at("jsonPath");
    if (jsonPath === "") return at.required();
    const field = resolveFieldPath(jsonPath, root, { allowsBrackets: false });
    if (!field.ok) return at.invalid(jsonPath, `is an invalid path: ${field.problem}`);
    if (/^metadata(?:$|[.[])/.test(field.path)) at.invalid(jsonPath, "must not point to fields in metadata");
    if (!["string", "boolean", "integer"].includes(field.schema.type ?? ""))
      at.invalid(
        jsonPath,
        "must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed.",
      );
    if (seen.has(field.path)) at.duplicate(jsonPath);
    seen.add(field.path);
  });
  if (seen.size > selectableFieldsMax) problems.tooMany(seen.size, selectableFieldsMax);
}
