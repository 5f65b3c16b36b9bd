// The strategy of PodCertificateRequest. The request's signature and the certificate's start time are checked in the API
// server's admission, which has cryptography and a clock.
import { decodeBase64Loose, emptyBytes, equalBytes, pemBlocks } from "@keelson/base";
import type { PodCertificateRequest, PodCertificateRequestSpec } from "../../gen/certificates-v1.ts";
import { jsonEqual } from "../../object/json.ts";
import { clientMetadata } from "../../strategies/status-update.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer } from "../../tables/printer.ts";
import { validateStatusConditions } from "../../validation/conditions.ts";
import { dnsSubdomainProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateSignerName, validateUserAnnotations } from "../../validation/signers.ts";
import { parseTime } from "../../values/time.ts";
import { type Certificate, keyTypeOf, parseCertificate, parseCertificateRequest } from "../../x509/x509.ts";

const [hourSeconds, daySeconds] = [3600, 86_400];
const lifetimeSecondsMax = 91 * daySeconds;
/** Refreshing begins at least this long after the start of a certificate's validity, and before its end. */
const refreshMarginMs = 600_000;
/** The signers that the Kubernetes project reserves. */
const kubernetesSigner = /^([^/]*\.)?kubernetes\.io\//;
const uidLengthMax = 128;
const requestBytesMax = 10 * 1024;
const chainBytesMax = 100 * 1024;
const keyTypes: readonly string[] = ["RSA3072", "RSA4096", "ECDSAP256", "ECDSAP384", "ECDSAP521", "ED25519"];
const decisions: readonly string[] = ["Issued", "Denied", "Failed"];

const podCertificateRequestPrinter = printer<PodCertificateRequest>(
  ["Name", "PodName", "ServiceAccountName", "NodeName", "SignerName", "State"],
  (request) => {
    const { podName, serviceAccountName, nodeName, signerName } = request.spec;
    return [nameOf(request), podName, serviceAccountName, nodeName, signerName, decisionOf(request) ?? "Pending"];
  },
);

export const podCertificateRequestStrategy = defineStrategy<PodCertificateRequest>({
  defaults({ spec }) {
    spec.maxExpirationSeconds ??= daySeconds;
  },
  validateCreate: ({ spec }, problems) => validateSpec(spec, problems.at("spec")),
  validateUpdate: ({ spec }, old, problems) =>
    problems.at("spec").immutable(spec, { maxExpirationSeconds: daySeconds, ...old.spec }),
  validateStatus: (request, old, problems) => validateStatus(request, old, problems.at("status")),
  allowUnconditionalUpdate: false,
  statusKeeps: clientMetadata,
  printer: podCertificateRequestPrinter,
});

function decisionOf({ status }: PodCertificateRequest): string | undefined {
  return status?.conditions?.findLast(({ type }) => decisions.includes(type))?.type;
}

function validateSpec(spec: PodCertificateRequestSpec, problems: Problems): void {
  validateSignerName(spec.signerName, problems.at("signerName"));
  validateUserAnnotations(spec.unverifiedUserAnnotations, problems.at("unverifiedUserAnnotations"));
  for (const subject of ["pod", "serviceAccount", "node"] as const) {
    const [name, uid] = [spec[`${subject}Name`], spec[`${subject}UID`]];
    problems.at(`${subject}Name`).invalidAll(name, dnsSubdomainProblems(name));
    if (uid === "") problems.at(`${subject}UID`).invalid(uid, "must not be empty");
    if (uid.length > uidLengthMax) problems.at(`${subject}UID`).tooLong(uidLengthMax);
  }
  const { maxExpirationSeconds: seconds = daySeconds } = spec;
  const secondsMax = kubernetesSigner.test(spec.signerName) ? daySeconds : lifetimeSecondsMax;
  if (seconds < hourSeconds || seconds > secondsMax)
    problems.at("maxExpirationSeconds").invalid(seconds, `must be in the range [${hourSeconds}, ${secondsMax}]`);
  const requestAt = problems.at("stubPKCS10Request");
  const der = decodeBase64Loose(spec.stubPKCS10Request) ?? emptyBytes;
  if (der.length > requestBytesMax) return requestAt.tooLong(requestBytesMax);
  const request = parseCertificateRequest(der);
  if (request === undefined) requestAt.invalidUnquoted("must be a DER-encoded PKCS#10 certificate request");
  else if (!keyTypes.includes(keyTypeOf(request.publicKey) ?? ""))
    requestAt.invalidUnquoted(`the public key must be one of ${keyTypes.join(", ")}`);
}

/** A signer sets the status once, to one of the three decisions. */
function validateStatus(request: PodCertificateRequest, old: PodCertificateRequest, problems: Problems): void {
  const { conditions = [], ...issued } = request.status ?? {};
  if (jsonEqual(request.status ?? {}, old.status ?? {})) return;
  const before = problems.found.length;
  for (const [i, { type, status }] of conditions.entries()) {
    const at = problems.at("conditions").at(`[${i}]`);
    at.at("type").optionalOneOf(type, decisions);
    if (!decisions.includes(type)) continue;
    if (conditions.slice(0, i).some((earlier) => decisions.includes(earlier.type)))
      at.at("type").invalid(type, 'There may be at most one condition with type "Issued", "Denied", or "Failed"');
    at.at("status").optionalOneOf(status, ["True"]);
  }
  validateStatusConditions(conditions, problems.at("conditions"));
  if (problems.found.length > before) return;
  const decision = decisionOf(request);
  if (decisionOf(old) !== undefined)
    problems.invalidUnquoted("immutable after PodCertificateRequest is issued, denied, or failed");
  else if (decision === undefined)
    problems.invalidUnquoted('status is immutable unless transitioning to "Issued", "Denied", or "Failed"');
  else if (decision === "Issued") validateIssued(request, problems);
  else if (Object.values(issued).some((value) => (value ?? "") !== ""))
    problems.invalidUnquoted(
      "non-condition status fields must be empty when denying or failing the PodCertificateRequest",
    );
}

function validateIssued({ spec, status = {} }: PodCertificateRequest, problems: Problems): void {
  const { certificateChain: chain = "" } = status;
  const chainAt = problems.at("certificateChain");
  if (chain.length > chainBytesMax) return chainAt.tooLong(chainBytesMax);
  const leaf = leafOf(chain, spec);
  if (typeof leaf === "string") return chainAt.invalid(chain, leaf);
  const [notBefore, notAfter, refreshMs] = [status.notBefore, status.notAfter, status.beginRefreshAt].map(parseTime);
  const consistent = "must be present and consistent with the issued certificate";
  if (notBefore === undefined) problems.at("notBefore").required(consistent);
  if (notAfter === undefined) problems.at("notAfter").required(consistent);
  if (refreshMs === undefined)
    problems.at("beginRefreshAt").required("must be present and in the range [notbefore+10min, notafter-10min]");
  if (notBefore === undefined || notAfter === undefined || refreshMs === undefined) return;
  const { maxExpirationSeconds: secondsMax = daySeconds } = spec;
  const seconds = (leaf.notAfterMs - leaf.notBeforeMs) / 1000;
  const invalid = (field: "notBefore" | "notAfter" | "beginRefreshAt", detail: string): void =>
    problems.at(field).invalid(status[field], detail);
  if (notBefore !== leaf.notBeforeMs)
    invalid("notBefore", "must be set to the NotBefore time encoded in the leaf certificate");
  else if (notAfter !== leaf.notAfterMs)
    invalid("notAfter", "must be set to the NotAfter time encoded in the leaf certificate");
  else if (seconds < hourSeconds) chainAt.invalid(seconds * 1e9, "leaf certificate lifetime must be >= 1 hour");
  else if (seconds > secondsMax)
    chainAt.invalid(seconds * 1e9, `leaf certificate lifetime must be <= spec.maxExpirationSeconds (${secondsMax})`);
  else if (refreshMs < notBefore + refreshMarginMs)
    invalid("beginRefreshAt", "must be at least 10 minutes after status.notBefore");
  else if (refreshMs > notAfter - refreshMarginMs)
    invalid("beginRefreshAt", "must be at least 10 minutes before status.notAfter");
}

/** The first certificate of a valid chain for the requested key, or what is wrong with the chain. */
function leafOf(chain: string, spec: PodCertificateRequestSpec): Certificate | string {
  const blocks = pemBlocks(chain);
  if (blocks.length === 0) return "issued certificate chain must contain at least one certificate";
  if (blocks.some(({ type }) => type !== "CERTIFICATE"))
    return "issued certificate chain must consist entirely of CERTIFICATE PEM blocks";
  const [leaf, ...intermediates] = blocks.map(({ bytes }) => parseCertificate(bytes));
  if (leaf === undefined) return "leaf certificate does not parse as valid X.509";
  if (intermediates.includes(undefined)) return "intermediate certificate does not parse as valid X.509";
  if (leaf.dnsNames.some((name) => name.split(".").includes("")))
    return "leaf certificate's DNSName should not have an empty label";
  const requested = parseCertificateRequest(decodeBase64Loose(spec.stubPKCS10Request) ?? emptyBytes)?.publicKey;
  return equalBytes(leaf.publicKey, requested ?? emptyBytes)
    ? leaf
    : "leaf certificate was not issued to the requested public key";
}
