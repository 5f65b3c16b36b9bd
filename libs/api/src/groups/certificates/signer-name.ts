// The format of a signer's name, such as example.com/web.
import { dnsLabelProblems, dnsSubdomainProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";

const domainLengthMax = 253;
/** A domain, a slash, and a namespace and an object name joined by a dot. */
const nameLengthMax = 571;

export function validateSignerName(name: string, problems: Problems): void {
  if (name === "") return problems.required();
  const [domain = "", path, ...rest] = name.split("/");
  if (path === undefined || rest.length > 0)
    return problems.invalid(name, "must be a fully qualified domain and path of the form 'example.com/signer-name'");
  if (domain.length > domainLengthMax) problems.tooLong(domainLengthMax);
  const reportFirstInvalid = (text: string, rule: (label: string) => readonly string[]): void => {
    const label = text.split(".").find((one) => rule(one).length > 0);
    if (label !== undefined)
      problems.invalidAll(
        text,
        rule(label).map((problem) => `validating label ${JSON.stringify(label)}: ${problem}`),
      );
  };
  reportFirstInvalid(domain, dnsLabelProblems);
  if (!domain.includes("."))
    problems.invalid(domain, "should be a domain with at least two segments separated by dots");
  reportFirstInvalid(path, dnsSubdomainProblems);
  if (name.length > nameLengthMax) problems.tooLong(nameLengthMax);
}

/** True for the signers that the Kubernetes project reserves. */
export function isKubernetesSigner(name: string): boolean {
  return /^([^/]*\.)?kubernetes\.io(\/|$)/.test(name);
}
