// Rules for the names of certificate signers, and for what pods and certificate objects say about them.
import { dnsLabelProblems, dnsSubdomainProblems, labelKeyProblems } from "./names.ts";
import { annotationsFit } from "./object-meta-validation.ts";
import type { Problems, TextRule } from "./problems.ts";

const domainLengthMax = 253;
/** A domain, a slash, and a path that can hold a namespace and a name. */
const signerNameLengthMax = 571;
const annotationBytesMax = 256 * 1024;

export function validateSignerName(name: string, problems: Problems): void {
  if (name === "") return problems.required();
  const [domain = "", path, ...more] = name.split("/");
  if (path === undefined || more.length > 0)
    return problems.invalid(name, "must be a fully qualified domain and path of the form 'example.com/signer-name'");
  if (domain.length > domainLengthMax) problems.tooLong(domainLengthMax);
  problems.invalidAll(domain, firstLabelProblems(domain, dnsLabelProblems));
  if (!domain.includes("."))
    problems.invalid(domain, "should be a domain with at least two segments separated by dots");
  problems.invalidAll(path, firstLabelProblems(path, dnsSubdomainProblems));
  if (name.length > signerNameLengthMax) problems.tooLong(signerNameLengthMax);
}

function firstLabelProblems(text: string, rule: TextRule): string[] {
  const label = text.split(".").find((each) => rule(each).length > 0);
  return label === undefined ? [] : rule(label).map((detail) => `validating label ${JSON.stringify(label)}: ${detail}`);
}

/** The name of a ClusterTrustBundle starts with that of its signer, if it has one. */
export function trustBundleNameProblems(name: string, signerName: string): string[] {
  if (signerName === "")
    return name.includes(":")
      ? ['ClusterTrustBundle without signer name must not have ":" in its name']
      : dnsSubdomainProblems(name);
  const prefix = `${signerName.replaceAll("/", ":")}:`;
  if (name.startsWith(prefix)) return dnsSubdomainProblems(name.slice(prefix.length));
  return [`ClusterTrustBundle for signerName ${signerName} must be named with prefix ${prefix}`];
}

/** The annotations that a pod passes to the signer of its certificate. */
export function validateUserAnnotations(
  annotations: Readonly<Record<string, string>> | undefined,
  problems: Problems,
): void {
  for (const key of Object.keys(annotations ?? {})) {
    const details = labelKeyProblems(key.toLowerCase());
    if (details.length === 0 && !key.includes("/"))
      details.push('must be a domain-prefixed key (such as "acme.io/foo")');
    problems.invalidAll(key, details);
  }
  if (!annotationsFit(annotations)) problems.tooLong(annotationBytesMax);
}
