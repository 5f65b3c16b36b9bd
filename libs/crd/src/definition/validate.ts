// Validates a CustomResourceDefinition: names, versions, subresources, columns and conversion. Messages are upstream's.
import {
  type CustomResourceDefinition,
  dns1035LabelProblems,
  dnsSubdomainProblems,
  jsonEqual,
  Problems,
} from "@keelson/api";
import { parseJsonPath } from "../schema/json-path.ts";
import { approvalAnnotation, isProtectedGroup } from "./approval.ts";
import { isTrue } from "./conditions.ts";
import { validateStructural } from "./structural.ts";

type Spec = CustomResourceDefinition["spec"];
type Version = Spec["versions"][number];

const selectableFieldsMax = 8;

/** Adds to `problems` what is wrong with a new definition, or with one whose spec changed. */
export function validateDefinition({ metadata, spec }: CustomResourceDefinition, problems: Problems): void {
  const at = problems.at("spec");
  if (metadata.name !== `${spec.names.plural}.${spec.group}`)
    problems.at("metadata").at("name").invalid(metadata.name, 'must be spec.names.plural+"."+spec.group');
  if (isProtectedGroup(spec.group) && (metadata.annotations?.[approvalAnnotation] ?? "") === "")
    problems
      .at("metadata")
      .at("annotations")
      .key(approvalAnnotation)
      .required(
        'protected groups must have approval annotation "api-approved.kubernetes.io", see https://github.com/kubernetes/enhancements/pull/1111',
      );
  if (spec.group === "") at.at("group").required();
  else if (dnsSubdomainProblems(spec.group).length > 0)
    at.at("group").invalidAll(spec.group, dnsSubdomainProblems(spec.group));
  else if (!spec.group.includes(".")) at.at("group").invalid(spec.group, "should be a domain with at least one dot");
  at.at("scope").oneOf(spec.scope, ["Cluster", "Namespaced"]);
  if (spec.preserveUnknownFields === true) at.at("preserveUnknownFields").invalid(true, "must be false");
  validateNames(spec.names, at.at("names"));
  validateVersions(spec.versions, at.at("versions"));
  validateConversion(spec.conversion, at.at("conversion"));
}

/** Validates an update: a served CRD cannot become a different resource. */
export function validateDefinitionUpdate(
  definition: CustomResourceDefinition,
  old: CustomResourceDefinition,
  problems: Problems,
): void {
  const { spec } = definition;
  if (!jsonEqual(spec, old.spec)) validateDefinition(definition, problems);
  const at = problems.at("spec");
  at.at("group").immutable(spec.group, old.spec.group);
  at.at("names").at("plural").immutable(spec.names.plural, old.spec.names.plural);
  if (isTrue(old, "Established")) {
    at.at("scope").immutable(spec.scope, old.spec.scope);
    at.at("names").at("kind").immutable(spec.names.kind, old.spec.names.kind);
  }
  validateStoredVersions(definition, problems);
}

/** A version may be removed from storedVersions after a migration, but the storage version must stay. */
export function validateStoredVersions({ spec, status }: CustomResourceDefinition, problems: Problems): void {
  const at = problems.at("status").at("storedVersions");
  const stored = status?.storedVersions ?? [];
  const versions = new Set(spec.versions.map(({ name }) => name));
  for (const [index, name] of stored.entries())
    if (!versions.has(name)) at.index(index).invalid(name, "must appear in spec.versions");
  const storage = spec.versions.find((version) => version.storage)?.name;
  if (storage !== undefined && !stored.includes(storage))
    at.invalid(stored, `must have the storage version ${storage}`);
}

function validateNames(names: Spec["names"], problems: Problems): void {
  const { plural, singular = "", shortNames = [], kind, listKind = "", categories = [] } = names;
  const label = (at: Problems, value: string, isMixed = false): void => {
    const found = dns1035LabelProblems(isMixed ? value.toLowerCase() : value).join(",");
    if (found !== "") at.invalid(value, isMixed ? `may have mixed case, but should otherwise match: ${found}` : found);
  };
  if (plural === "") problems.at("plural").required();
  else label(problems.at("plural"), plural);
  if (singular !== "") label(problems.at("singular"), singular);
  for (const [index, name] of shortNames.entries()) label(problems.at("shortNames").index(index), name);
  for (const [index, name] of categories.entries()) label(problems.at("categories").index(index), name);
  if (kind === "") problems.at("kind").required();
  else label(problems.at("kind"), kind, true);
  if (listKind !== "") label(problems.at("listKind"), listKind, true);
  if (kind !== "" && kind === listKind)
    problems.at("listKind").invalid(listKind, "kind and listKind may not be the same");
}

function validateVersions(versions: Spec["versions"], problems: Problems): void {
  const names = versions.map(({ name }) => name);
  if (new Set(names).size < names.length) problems.invalid(names, "must contain unique version names");
  if (versions.filter(({ storage }) => storage).length !== 1)
    problems.invalid(names, "must have exactly one version marked as storage version");
  for (const [index, version] of versions.entries()) validateVersion(version, problems.index(index));
}

function validateVersion(version: Version, problems: Problems): void {
  const { name, schema, deprecated, deprecationWarning, subresources, additionalPrinterColumns = [] } = version;
  problems.at("name").invalidAll(name, dns1035LabelProblems(name));
  if (deprecationWarning !== undefined && deprecated !== true)
    problems.at("deprecationWarning").invalid(deprecationWarning, "can only be set for deprecated versions");
  if (schema?.openAPIV3Schema === undefined)
    problems.at("schema").at("openAPIV3Schema").required("schemas are required");
  else validateStructural(schema.openAPIV3Schema, problems.at("schema").at("openAPIV3Schema"));
  validateScale(subresources?.scale, problems.at("subresources").at("scale"));
  for (const [index, column] of additionalPrinterColumns.entries()) {
    const at = problems.at("additionalPrinterColumns").index(index);
    if (column.name === "") at.at("name").required();
    at.at("type").oneOf(column.type, ["boolean", "date", "integer", "number", "string"]);
    validatePath(column.jsonPath, at.at("jsonPath"));
  }
  const { selectableFields = [] } = version;
  if (selectableFields.length > selectableFieldsMax)
    problems.at("selectableFields").tooMany(selectableFields.length, selectableFieldsMax);
  for (const [index, { jsonPath }] of selectableFields.entries())
    validatePath(jsonPath, problems.at("selectableFields").index(index).at("jsonPath"));
}

function validatePath(path: string, problems: Problems): void {
  if (path === "") problems.required();
  else if (!path.startsWith(".") || parseJsonPath(path) === undefined)
    problems.invalid(path, "must be a simple json path starting with .");
}

type Scale = NonNullable<NonNullable<Version["subresources"]>["scale"]>;

function validateScale(scale: Scale | undefined, problems: Problems): void {
  if (scale === undefined) return;
  const check = (field: keyof Scale, prefixes: readonly string[], text: string): void => {
    const path = scale[field] ?? "";
    const isSimple = /^(\.[^.[\]]+)+$/.test(path) && prefixes.some((prefix) => path.startsWith(prefix));
    if (path === "" && field !== "labelSelectorPath") problems.at(field).required();
    else if (path !== "" && !isSimple) problems.at(field).invalid(path, text);
  };
  check("specReplicasPath", [".spec."], "should be a json path under .spec");
  check("statusReplicasPath", [".status."], "should be a json path under .status");
  check("labelSelectorPath", [".spec.", ".status."], "should be a json path under either .status or .spec");
}

function validateConversion(conversion: Spec["conversion"], problems: Problems): void {
  if (conversion === undefined) return;
  problems.at("strategy").oneOf(conversion.strategy, ["None", "Webhook"]);
  const { webhook } = conversion;
  if (conversion.strategy !== "Webhook") {
    if (webhook !== undefined)
      problems.at("webhook").forbidden("should not be set when strategy is not set to Webhook");
    return;
  }
  const config = webhook?.clientConfig;
  if (config === undefined) problems.at("webhookClientConfig").required("required when strategy is set to Webhook");
  else if ((config.url === undefined) === (config.service === undefined))
    problems.at("webhookClientConfig").required("exactly one of url or service is required");
  const versions = webhook?.conversionReviewVersions ?? [];
  if (versions.length === 0) problems.at("conversionReviewVersions").required();
  else if (!versions.some((version) => version === "v1" || version === "v1beta1"))
    problems.at("conversionReviewVersions").invalid(versions, "must include at least one of v1, v1beta1");
}
