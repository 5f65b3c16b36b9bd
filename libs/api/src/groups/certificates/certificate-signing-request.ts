// The strategy of CertificateSigningRequest.
import { decodeBase64Loose, strictText } from "@keelson/base";
import type { CertificateSigningRequest } from "../../gen/certificates-v1.ts";
import { draftOf, jsonEqual } from "../../object/json.ts";
import { withStatusOf } from "../../strategies/status-update.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, none, printer } from "../../tables/printer.ts";
import { dnsLabelProblems, pathSegmentProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { humanAge } from "../../values/duration.ts";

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

const finalTypes: readonly string[] = ["Approved", "Denied", "Failed"];

const certificateSigningRequestPrinter = printer<CertificateSigningRequest>(
  ["Name", "Age", "SignerName", "Requestor", "RequestedDuration", "Condition"],
  (request, nowMs) => {
    const { spec } = request;
    const wanted = spec.expirationSeconds === undefined ? none : humanAge(spec.expirationSeconds * 1000);
    return [
      nameOf(request),
      ageOf(request, nowMs),
      spec.signerName || none,
      spec.username ?? "",
      wanted,
      requestCondition(request),
    ];
  },
);

export const certificateSigningRequestStrategy = defineStrategy<CertificateSigningRequest>({
  onUpdate(request, old) {
    // The request itself never changes; only its status and approval do.
    request.spec = draftOf(old.spec);
  },
  nameProblems: pathSegmentProblems,
  validateCreate: validateCertificateRequest,
  validateStatus: validateIssuance,
  subresources: { approval: { prepare: withConditionsOf, validate: validateApproval } },
  printer: certificateSigningRequestPrinter,
});

/** The approval subresource changes only conditions, so an approver cannot issue the certificate. */
function withConditionsOf(
  request: CertificateSigningRequest,
  old: CertificateSigningRequest,
): CertificateSigningRequest {
  return withStatusOf({ ...request, status: { ...old.status, conditions: request.status?.conditions } }, old);
}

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

function requestCondition({ status }: CertificateSigningRequest): string {
  const types = (status?.conditions ?? []).map((condition) => condition.type);
  const words: string[] = [types.includes("Denied") ? "Denied" : types.includes("Approved") ? "Approved" : "Pending"];
  if (types.includes("Failed")) words.push("Failed");
  if ((status?.certificate ?? "") !== "") words.push("Issued");
  return words.join(",");
}
