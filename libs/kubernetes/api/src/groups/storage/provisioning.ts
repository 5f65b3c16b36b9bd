// Rules that StorageClasses and VolumeAttributesClasses share.
import { jsonEqual } from "../../object/json.ts";
import { labelKeyProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { mapBytes } from "../../values/byte-length.ts";

const parametersMax = 512;
const parameterBytesMax = 256 * 1024;

export function validateProvisioner(name: string, at: Problems): void {
  at.requiredText(name.toLowerCase(), labelKeyProblems);
}

export function validateParameters(parameters: Readonly<Record<string, string>> = {}, at: Problems): void {
  if (Object.keys(parameters).length > parametersMax) return at.tooLong(parametersMax);
  if (Object.hasOwn(parameters, "")) at.invalid("", "field can not be empty.");
  if (mapBytes(parameters) > parameterBytesMax) at.tooLong(parameterBytesMax);
}

export function forbidUpdates<T>(entry: T, old: T, fields: readonly (keyof T & string)[], problems: Problems): void {
  for (const field of fields)
    if (!jsonEqual(entry[field], old[field])) problems.at(field).forbidden(`updates to ${field} are forbidden.`);
}
