// Rules that several kinds of dynamic resource allocation share: names, selectors, configuration, taints and bounded lists.
import type { DeviceSelector, DeviceTaint, OpaqueDeviceConfiguration } from "../../gen/resource-v1.ts";
import { isJsonObject } from "../../object/json.ts";
import { dnsSubdomainProblems, labelKeyProblems, labelValueProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";

/** Requests, constraints, selectors, configurations and allocation results. */
export const listItemsMax = 32;
const textBytesMax = 10 * 1024;
const driverLengthMax = 63;
const poolLengthMax = 253;
const identifierLengthMax = 32;
const bindingConditionsMax = 4;
const identifierRule =
  "a valid C identifier must start with alphabetic character or '_', followed by a string of alphanumeric characters or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName', regex used for validation is '[A-Za-z_][A-Za-z0-9_]*')";

export const taintEffects: readonly string[] = ["NoExecute", "NoSchedule", "None"];

type ListRules<T> = {
  readonly max?: number;
  /** The value that must be unique, and the item's field that a duplicate is reported at. */
  readonly unique?: { readonly key: (item: T) => unknown; readonly field?: string };
  readonly each: (item: T, problems: Problems) => void;
};

export function validateList<T>(
  items: readonly T[] | null | undefined,
  { max = Infinity, unique, each }: ListRules<T>,
  problems: Problems,
): void {
  const count = items?.length ?? 0;
  if (count > max) return problems.tooMany(count, max);
  const seen = new Set<string>();
  problems.each(items, (item, at) => {
    each(item, at);
    if (unique === undefined) return;
    const key = unique.key(item);
    if (seen.has(JSON.stringify(key))) (unique.field === undefined ? at : at.at(unique.field)).duplicate(key);
    seen.add(JSON.stringify(key));
  });
}

export const byName = { key: ({ name }: { readonly name: string }) => name, field: "name" };
export const byValue = { key: (value: string) => value };

export function validateDriverName(name: string, problems: Problems): void {
  if (name === "") problems.required();
  if (name.length > driverLengthMax) problems.tooLong(driverLengthMax);
  problems.invalidAll(name, dnsSubdomainProblems(name.toLowerCase()));
}

export function validatePoolName(name: string, problems: Problems): void {
  if (name === "") return problems.required();
  if (name.length > poolLengthMax) problems.tooLong(poolLengthMax);
  for (const part of name.split("/")) problems.invalidAll(part, dnsSubdomainProblems(part));
}

/** The name of an attribute or capacity: an identifier with an optional domain. Like upstream, it accepts more slashes. */
export function validateQualifiedName(name: string, problems: Problems): void {
  const parts = name.split("/");
  const [domain, identifier = ""] = parts.length === 1 ? [undefined, name] : parts;
  if (parts.length > 2) return;
  if (name === "") return problems.required("name required");
  if (domain === "") problems.required("the domain must not be empty");
  else if (domain !== undefined) validateDriverName(domain, problems);
  if (identifier === "") return problems.required("the name must not be empty");
  if (identifier.length > identifierLengthMax) problems.tooLong(identifierLengthMax);
  if (!/^[A-Za-z_]\w*$/.test(identifier)) problems.invalid(identifier, identifierRule);
}

/** The API server's admission compiles the expressions. */
export function validateSelectors(selectors: readonly DeviceSelector[] | undefined, problems: Problems): void {
  const each = ({ cel }: DeviceSelector, at: Problems): void => {
    if (cel === undefined) at.at("cel").required();
    else if (cel.expression.length > textBytesMax) at.at("cel").at("expression").tooLong(textBytesMax);
  };
  validateList(selectors, { max: listItemsMax, each }, problems);
}

export function validateConfiguration(
  { opaque }: { readonly opaque?: OpaqueDeviceConfiguration | undefined },
  problems: Problems,
): void {
  const at = problems.at("opaque");
  if (opaque === undefined) return at.required();
  validateDriverName(opaque.driver, at.at("driver"));
  validateEmbeddedObject(opaque.parameters, at.at("parameters"));
}

export function validateEmbeddedObject(value: unknown, problems: Problems): void {
  if (value === undefined || value === null) problems.required();
  else if (JSON.stringify(value).length > textBytesMax) problems.tooLong(textBytesMax);
  else if (!isJsonObject(value)) problems.invalid("<value omitted>", "must be a valid JSON object");
}

export function validateTaint({ key, value, effect }: DeviceTaint, problems: Problems): void {
  problems.at("key").invalidAll(key, labelKeyProblems(key));
  problems.at("value").optionalText(value, labelValueProblems);
  problems.at("effect").oneOf(effect, taintEffects);
}

type Conditions = readonly string[] | undefined;

/** The two lists are given together, and share no condition. */
export function validateBindingConditions(
  {
    bindingConditions: ready = [],
    bindingFailureConditions: failed = [],
  }: { readonly bindingConditions?: Conditions; readonly bindingFailureConditions?: Conditions },
  problems: Problems,
): void {
  const [readyAt, failedAt] = [problems.at("bindingConditions"), problems.at("bindingFailureConditions")];
  const rules = {
    max: bindingConditionsMax,
    unique: byValue,
    each: (type: string, at: Problems) => at.invalidAll(type, labelKeyProblems(type)),
  };
  validateList(ready, rules, readyAt);
  validateList(failed, rules, failedAt);
  failedAt.each(failed, (type, at) => {
    if (ready.includes(type)) at.invalid(type, "bindingFailureConditions must not overlap with bindingConditions");
  });
  if (ready.length === 0 && failed.length > 0)
    readyAt.invalid(null, "bindingConditions are required to use bindingFailureConditions");
  if (failed.length === 0 && ready.length > 0)
    failedAt.invalid(null, "bindingFailureConditions are required to use bindingConditions");
}
