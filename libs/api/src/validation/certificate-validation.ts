// Validation of CertificateSigningRequests, following upstream. The signer verifies the PKCS#10 request itself.
import { decodeBase64Loose, strictText } from "@keelson/base";
import type { CertificateSigningRequest } from "../gen/certificates-v1.ts";
import { jsonEqual } from "../object/json.ts";
import { dnsLabelProblems } from "./names.ts";
import type { Problems } from "./problems.ts";

const shortestSeconds = 600;

const usages: readonly string[] = [
  "any",
  "cert sign",
  "client auth",
  "code signing",
  "content commitment",
  "crl sign",
  "data encipherment",
  "decipher only",
  "digital signature",
  "email protection",
  "encipher only",
  "ipsec end system",
  "ipsec tunnel",
  "ipsec user",
  "key agreement",
  "key encipherment",
  "microsoft sgc",
  "netscape sgc",
  "ocsp signing",
  "s/mime",
  "server auth",
  "signing",
  "timestamping",
];

export function validateCertificateRequest({ spec }: CertificateSigningRequest, problems: Problems): void {
  const at = problems.at("spec");
  const text = strictText(decodeBase64Loose(spec.request) ?? new Uint8Array(0)) ?? "";
  if (!text.includes("-----BEGIN CERTIFICATE REQUEST-----"))
    at.at("request").invalid(spec.request, "PEM block type must be CERTIFICATE REQUEST");
  const asked = spec.usages ?? [];
  if (asked.length === 0) at.at("usages").required("usages must be provided");
  for (const [i, usage] of asked.entries()) {
    at.at("usages").index(i).oneOf(usage, usages);
    if (asked.indexOf(usage) < i) at.at("usages").index(i).duplicate(usage);
  }
  validateSignerName(spec.signerName, at.at("signerName"));
  const seconds = spec.expirationSeconds;
  if (seconds !== undefined && seconds < shortestSeconds)
    at.at("expirationSeconds").invalid(seconds, "may not specify a duration less than 600 seconds (10 minutes)");
}

function validateSignerName(name: string, problems: Problems): void {
  if (name === "") return problems.required();
  if (name === "kubernetes.io/legacy-unknown")
    return problems.invalid(name, "the legacy signerName is not allowed via this API version");
  const [domain = "", ...rest] = name.split("/");
  if (rest.length !== 1 || rest[0] === "")
    problems.invalid(name, "must be a fully qualified domain and path of the form 'example.com/signer-name'");
  const labels = domain.split(".");
  for (const label of labels)
    for (const problem of dnsLabelProblems(label))
      problems.invalid(domain, `validating label ${JSON.stringify(label)}: ${problem}`);
  if (labels.length < 2) problems.invalid(domain, "should be a domain with at least two segments separated by dots");
}

const finalTypes: readonly string[] = ["Approved", "Denied", "Failed"];

/** The status subresource issues the certificate. It can neither add nor remove an approval. */
export function validateIssuance(
  request: CertificateSigningRequest,
  old: CertificateSigningRequest,
  problems: Problems,
): void {
  const at = problems.at("status").at("conditions");
  for (const type of ["Approved", "Denied"])
    if (countOf(request, type) > countOf(old, type)) at.forbidden(`updates may not add a condition of type "${type}"`);
  validateApproval(request, old, problems);
}

/** Final conditions cannot be removed, no condition may repeat, and Approved and Denied are mutually exclusive. */
export function validateApproval(
  request: CertificateSigningRequest,
  old: CertificateSigningRequest,
  problems: Problems,
): void {
  const at = problems.at("status").at("conditions");
  for (const type of finalTypes)
    if (countOf(request, type) < countOf(old, type))
      at.forbidden(`updates may not remove a condition of type "${type}"`);
  const conditions = request.status?.conditions ?? [];
  // Unchanged conditions that an earlier release accepted remain valid.
  if (jsonEqual(conditions, old.status?.conditions ?? [])) return;
  const types = conditions.map(({ type }) => type);
  for (const [i, { type, status }] of conditions.entries()) {
    const here = at.index(i);
    const before = types.slice(0, i);
    if (type === "") here.at("type").required();
    here.at("status").oneOf(status, finalTypes.includes(type) ? ["True"] : ["True", "False", "Unknown"]);
    if ((type === "Approved" && before.includes("Denied")) || (type === "Denied" && before.includes("Approved")))
      here.at("type").invalid(type, "Approved and Denied conditions are mutually exclusive");
    if (before.includes(type)) here.at("type").duplicate(type);
  }
}

function countOf({ status }: CertificateSigningRequest, type: string): number {
  return (status?.conditions ?? []).filter((condition) => condition.type === type).length;
}
