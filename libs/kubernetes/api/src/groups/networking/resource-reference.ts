// Validation of a reference to an object of any kind: a backend of an Ingress, or the parameters of its class.
import type { TypedLocalObjectReference } from "../../gen/core-v1.ts";
import { dnsSubdomainProblems, pathSegmentProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";

export function validateResourceReference({ apiGroup, kind, name }: TypedLocalObjectReference, at: Problems): void {
  at.at("apiGroup").optionalText(apiGroup, dnsSubdomainProblems);
  at.at("kind").requiredText(kind, pathSegmentProblems);
  at.at("name").requiredText(name, pathSegmentProblems);
}
