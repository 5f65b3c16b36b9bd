// Admission for ClusterTrustBundles and PodCertificateRequests, and the checks of certificate requests that need
// cryptography or a clock.
import { decodeBase64Loose, emptyBytes } from "@keelson/base";
import {
  type FailureStatus,
  forbidden,
  invalid,
  jsonEqual,
  type KubeObject,
  objectAt,
  parseCertificateRequest,
  parseTime,
  requestIn,
  stringAt,
} from "@keelson/api";
import type { Authorizer } from "../auth/authorizer.ts";
import type { ApiserverWorld } from "../world.ts";
import type { AdmissionPlugin, AdmissionRequest } from "./admission.ts";
import { mayActForSigner } from "./certificate-approval.ts";

const group = "certificates.k8s.io";
/** How far a pod certificate's start may be from the time at which it is issued. */
const clockSkewMsMax = 5 * 60_000;

/** Writing a signer's bundle requires the `attest` verb on that signer. */
export function clusterTrustBundleAttest(authorizer: Authorizer): AdmissionPlugin {
  return {
    name: "ClusterTrustBundleAttest",
    validate: ({ kind, operation, object, old, name, user }) => {
      if (kind.resource !== "clustertrustbundles" || kind.group !== group || operation === "DELETE") return undefined;
      const signer = stringAt(object, "spec", "signerName");
      // The garbage collector and the storage version migrator change nothing that pods select or trust.
      if (signer === "" || (old !== undefined && jsonEqual(attested(object), attested(old)))) return undefined;
      if (mayActForSigner(authorizer, { user, verb: "attest", signer })) return undefined;
      return forbidden(kind, name, `user not permitted to attest for signerName ${JSON.stringify(signer)}`);
    },
  };
}

function attested({ metadata, spec }: KubeObject): unknown {
  return [metadata.labels ?? {}, metadata.annotations ?? {}, spec];
}

/** A request must be signed with its own key, and only its signer may decide a PodCertificateRequest. */
export function certificateRequestChecks(
  authorizer: Authorizer,
  world: Pick<ApiserverWorld, "clock" | "verifySignature">,
): AdmissionPlugin {
  return {
    name: "CertificateRequestChecks",
    validate: (request) => {
      const { kind, operation, subresource } = request;
      if (kind.group !== group || !kind.resource.endsWith("requests")) return undefined;
      if (operation === "CREATE") return checkSignature(request, world.verifySignature);
      const isDecision = kind.resource === "podcertificaterequests" && subresource === "status";
      return isDecision ? checkDecision(request, authorizer, world.clock.wallMs()) : undefined;
    },
  };
}

function checkSignature(
  admitted: AdmissionRequest,
  verify: ApiserverWorld["verifySignature"],
): FailureStatus | undefined {
  const field = admitted.kind.resource === "podcertificaterequests" ? "stubPKCS10Request" : "request";
  const value = stringAt(admitted.object, "spec", field);
  const request =
    field === "request" ? requestIn(value) : parseCertificateRequest(decodeBase64Loose(value) ?? emptyBytes);
  // Validation has already rejected a request that cannot be parsed.
  if (verify === undefined || typeof request !== "object" || verify(request)) return undefined;
  return invalidField(admitted, `spec.${field}`, "the request's signature is not valid for its public key");
}

function checkDecision(request: AdmissionRequest, authorizer: Authorizer, nowMs: number): FailureStatus | undefined {
  const { kind, name, object, old, user } = request;
  const status = objectAt(object, "status");
  if (jsonEqual(status, objectAt(old, "status"))) return undefined;
  const notBeforeMs = parseTime(stringAt(status, "notBefore")) ?? nowMs;
  if (Math.abs(notBeforeMs - nowMs) >= clockSkewMsMax)
    return invalidField(
      request,
      "status.notBefore",
      "must be set to within 5 minutes of kube-apiserver's current time",
    );
  const signer = stringAt(old, "spec", "signerName");
  if (mayActForSigner(authorizer, { user, verb: "sign", signer })) return undefined;
  return forbidden(
    kind,
    name,
    `User ${JSON.stringify(user.name)} is not permitted to "sign" for signer ${JSON.stringify(signer)}`,
  );
}

function invalidField({ kind, name }: AdmissionRequest, field: string, detail: string): FailureStatus {
  return invalid(kind, name, [{ type: "FieldValueInvalid", field, message: `Invalid value: ${detail}` }]);
}
