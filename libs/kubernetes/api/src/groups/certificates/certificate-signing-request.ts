// The strategy of CertificateSigningRequest.
import { decodeBase64Loose, emptyBytes, pemBlocks, text } from "@keelson/base";
import type { CertificateSigningRequest } from "../../gen/certificates-v1.ts";
import { draftOf, jsonEqual } from "../../object/json.ts";
import { withStatusOf } from "../../strategies/status-update.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, none, printer } from "../../tables/printer.ts";
import { pathSegmentProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateSignerName } from "../../validation/signers.ts";
import { humanAge } from "../../values/duration.ts";
import { type CertificateRequest, parseCertificate, parseCertificateRequest } from "../../x509/x509.ts";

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
  const request = requestIn(spec.request);
  if (typeof request === "string") at.at("request").invalid(spec.request, request);
  const asked = spec.usages ?? [];
  if (asked.length === 0) at.at("usages").required("usages must be provided");
  for (const [i, usage] of asked.entries()) {
    at.at("usages").index(i).optionalOneOf(usage, usages);
    if (asked.indexOf(usage) < i) at.at("usages").index(i).duplicate(usage);
  }
  if (spec.signerName === "kubernetes.io/legacy-unknown")
    at.at("signerName").invalid(spec.signerName, "the legacy signerName is not allowed via this API version");
  else validateSignerName(spec.signerName, at.at("signerName"));
  const seconds = spec.expirationSeconds;
  if (seconds !== undefined && seconds < shortestSeconds)
    at.at("expirationSeconds").invalid(seconds, "may not specify a duration less than 600 seconds (10 minutes)");
}

/** The request in a CSR's `spec.request`, or what is wrong with it. */
export function requestIn(base64: string): CertificateRequest | string {
  const [block] = pemBlocks(text(decodeBase64Loose(base64) ?? emptyBytes));
  if (block?.type !== "CERTIFICATE REQUEST") return "PEM block type must be CERTIFICATE REQUEST";
  return parseCertificateRequest(block.bytes) ?? "asn1: structure error: not a PKCS #10 certificate request";
}

function certificateProblem(base64: string): string | undefined {
  const blocks = pemBlocks(text(decodeBase64Loose(base64) ?? emptyBytes));
  for (const { type, hasHeaders, bytes } of blocks) {
    if (type !== "CERTIFICATE") return `only CERTIFICATE PEM blocks are allowed, found ${JSON.stringify(type)}`;
    if (hasHeaders) return "no PEM block headers are permitted";
    if (parseCertificate(bytes) === undefined) return "x509: malformed certificate";
  }
  return blocks.length === 0 ? "must contain at least one CERTIFICATE PEM block" : undefined;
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
  const [certificate = "", issued = ""] = [request.status?.certificate, old.status?.certificate];
  if (certificate === issued) return;
  const certificateAt = problems.at("status").at("certificate");
  if (issued !== "") certificateAt.forbidden("updates may not modify existing certificate content");
  const problem = certificate === "" ? undefined : certificateProblem(certificate);
  if (problem !== undefined) certificateAt.invalid("<certificate data>", problem);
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
      at.invalid(type, "Approved and Denied conditions are mutually exclusive");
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
