// Rules that ResourceClaims and their templates share.
import type {
  DeviceClaim,
  DeviceConstraint,
  DeviceRequest,
  DeviceToleration,
  ExactDeviceRequest,
} from "../../gen/resource-v1.ts";
import type { Draft } from "../../object/json.ts";
import {
  dnsLabelProblems,
  dnsSubdomainProblems,
  labelKeyProblems,
  labelValueProblems,
} from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import {
  byName,
  byValue,
  listItemsMax,
  taintEffects,
  validateConfiguration,
  validateList,
  validateQualifiedName,
  validateSelectors,
} from "./device-rules.ts";

const alternativesMax = 8;

/** A request defaults to one device. */
export function defaultRequests(devices: Draft<DeviceClaim> | undefined): void {
  for (const { exactly, firstAvailable } of devices?.requests ?? [])
    for (const request of [...(exactly === undefined ? [] : [exactly]), ...(firstAvailable ?? [])]) {
      request.allocationMode ||= "ExactCount";
      if (request.allocationMode === "ExactCount") request.count ||= 1;
      for (const toleration of request.tolerations ?? []) toleration.operator ||= "Equal";
    }
}

export function validateDeviceClaim(claim: DeviceClaim, problems: Problems): void {
  const max = listItemsMax;
  validateList(claim.requests, { max, unique: byName, each: validateRequest }, problems.at("requests"));
  validateList(
    claim.constraints,
    { max, each: (constraint, at) => validateConstraint(constraint, claim, at) },
    problems.at("constraints"),
  );
  validateList(
    claim.config,
    {
      max,
      each: (config, at) => {
        validateRequestReferences(config.requests, claim, at.at("requests"));
        validateConfiguration(config, at);
      },
    },
    problems.at("config"),
  );
}

function validateRequest({ name, exactly, firstAvailable = [] }: DeviceRequest, problems: Problems): void {
  problems.at("name").invalidAll(name, dnsLabelProblems(name));
  const rule = "exactly one of `exactly` or `firstAvailable` is required";
  if (exactly === undefined && firstAvailable.length === 0) return problems.required(rule);
  if (exactly !== undefined && firstAvailable.length > 0)
    problems.invalid(null, `${rule}, but multiple fields are set`);
  if (exactly !== undefined) validateDevices(exactly, problems.at("exactly"));
  validateList(
    firstAvailable,
    {
      max: alternativesMax,
      unique: byName,
      each: (alternative, at) => {
        at.at("name").invalidAll(alternative.name, dnsLabelProblems(alternative.name));
        validateDevices(alternative, at);
      },
    },
    problems.at("firstAvailable"),
  );
}

function validateDevices(request: ExactDeviceRequest, problems: Problems): void {
  const { allocationMode = "", count = 0 } = request;
  problems.at("deviceClassName").requiredText(request.deviceClassName, dnsSubdomainProblems);
  validateSelectors(request.selectors, problems.at("selectors"));
  problems.at("allocationMode").optionalOneOf(allocationMode, ["All", "ExactCount"]);
  if (allocationMode === "All" && count !== 0)
    problems.at("count").invalid(count, "must not be specified when allocationMode is 'All'");
  if (allocationMode === "ExactCount" && count <= 0) problems.at("count").invalid(count, "must be greater than zero");
  problems.at("tolerations").each(request.tolerations, validateToleration);
}

function validateToleration(
  { key = "", operator, value = "", effect = "" }: DeviceToleration,
  problems: Problems,
): void {
  if (key !== "") problems.at("key").invalidAll(key, labelKeyProblems(key));
  problems.at("operator").oneOf(operator, ["Equal", "Exists"]);
  if (operator === "Exists" && value !== "") problems.at("value").invalid(value, "must be empty for operator `Exists`");
  if (operator === "Equal") problems.at("value").invalidAll(value, labelValueProblems(value));
  if (effect !== "") problems.at("effect").oneOf(effect, taintEffects);
}

function validateConstraint(constraint: DeviceConstraint, claim: DeviceClaim, problems: Problems): void {
  validateRequestReferences(constraint.requests, claim, problems.at("requests"));
  const field = constraint.matchAttribute === undefined ? "distinctAttribute" : "matchAttribute";
  const name = constraint[field];
  if (name === undefined)
    return problems.required('exactly one of "matchAttribute" or "distinctAttribute" is required');
  validateQualifiedName(name, problems.at(field));
  if (name !== "" && !name.includes("/")) problems.at(field).invalid(name, "must include a domain");
}

export function validateRequestReferences(
  names: readonly string[] | undefined,
  claim: DeviceClaim,
  problems: Problems,
): void {
  validateList(
    names,
    { max: listItemsMax, unique: byValue, each: (name, at) => validateRequestReference(name, claim, at) },
    problems,
  );
}

/** `REQUEST` or `REQUEST/ALTERNATIVE`. */
export function validateRequestReference(reference: string, claim: DeviceClaim, problems: Problems): void {
  const parts = reference.split("/");
  if (parts.length <= 2) for (const part of parts) problems.invalidAll(part, dnsLabelProblems(part));
  const request = claim.requests?.find(({ name }) => name === parts[0]);
  const exists =
    parts.length === 1
      ? request !== undefined
      : parts.length === 2 && request?.firstAvailable?.some(({ name }) => name === parts[1]);
  if (exists !== true)
    problems.invalid(
      reference,
      "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'",
    );
}
