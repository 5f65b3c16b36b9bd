// Admission plugins for CSRs. CertificateApproval and CertificateSigning require the `approve` or `sign` verb on the
// signer, in addition to access to the subresource. CertificateSubjectRestriction rejects requests for system:masters.
import { decodeBase64, text } from "@keelson/base";
import { childAt, type FailureStatus, forbidden, jsonEqual, stringAt } from "@keelson/api";
import { resourceAttributes, type UserInfo } from "@keelson/rest";
import type { Authorizer } from "../auth/authorizer.ts";
import type { AdmissionPlugin, AdmissionRequest } from "./admission.ts";

export function certificateApproval(authorizer: Authorizer): AdmissionPlugin {
  return {
    name: "CertificateApproval",
    validate: (request) =>
      isRequest(request) && request.subresource === "approval" ? mayFor(authorizer, request, "approve") : undefined,
  };
}

export function certificateSigning(authorizer: Authorizer): AdmissionPlugin {
  return {
    name: "CertificateSigning",
    validate: (request) => {
      if (!isRequest(request) || request.subresource !== "status") return undefined;
      const said = (of: AdmissionRequest["old"]): unknown => {
        const status = childAt(of, "status");
        return [status?.["certificate"], status?.["conditions"]];
      };
      return jsonEqual(said(request.object), said(request.old)) ? undefined : mayFor(authorizer, request, "sign");
    },
  };
}

export const certificateSubjectRestriction: AdmissionPlugin = {
  name: "CertificateSubjectRestriction",
  validate: (request) => {
    const { kind, object, name, operation, subresource } = request;
    if (kind.resource !== "certificatesigningrequests" || operation !== "CREATE" || subresource !== "")
      return undefined;
    const spec = childAt(object, "spec");
    if (stringAt(spec, "signerName") !== "kubernetes.io/kube-apiserver-client") return undefined;
    if (!subjectValues(stringAt(spec, "request"), "organization").includes("system:masters")) return undefined;
    const why = "use of kubernetes.io/kube-apiserver-client signer with system:masters group is not allowed";
    return forbidden(kind, name, why);
  },
};

function isRequest({ kind, operation }: AdmissionRequest): boolean {
  return kind.resource === "certificatesigningrequests" && operation === "UPDATE";
}

function mayFor(
  authorizer: Authorizer,
  request: AdmissionRequest,
  verb: "approve" | "sign",
): FailureStatus | undefined {
  const { kind, user, old } = request;
  const signer = stringAt(old, "spec", "signerName");
  if (mayActForSigner(authorizer, { user, verb, signer })) return undefined;
  return forbidden(
    kind,
    request.name,
    `user not permitted to ${verb} requests with signerName ${JSON.stringify(signer)}`,
  );
}

/** Whether the user has the verb on the signer, or on all signers of its domain. */
export function mayActForSigner(
  authorizer: Authorizer,
  { user, verb, signer }: { readonly user: UserInfo; readonly verb: string; readonly signer: string },
): boolean {
  const asked = { user, verb, group: "certificates.k8s.io", version: "v1", resource: "signers" };
  const names = [signer, `${signer.split("/")[0] ?? ""}/*`];
  return names.some((name) => authorizer.decide(resourceAttributes({ ...asked, name })).allowed);
}

/** The last number of an attribute's object identifier, 2.5.4.x. */
const attributeIds = { commonName: 3, organization: 10 } as const;

/** All values of the attribute in the request (base64-encoded PEM). */
export function subjectValues(request: string, attribute: keyof typeof attributeIds): readonly string[] {
  const pem = decodeBase64(request);
  const [, body = ""] = /-----BEGIN [^-]+-----([^-]*)-----END/.exec(pem.ok ? text(pem.bytes) : "") ?? [];
  const der = decodeBase64(body.replaceAll(/\s/g, ""));
  if (!der.ok) return [];
  const { bytes } = der;
  const identifier = [0x06, 0x03, 0x55, 0x04, attributeIds[attribute]];
  const found: string[] = [];
  for (let at = 0; at + 7 < bytes.length; at++) {
    if (identifier.every((byte, index) => bytes[at + index] === byte)) found.push(textOf(bytes, at + 6));
  }
  return found;
}

/**
 * Decodes the DER string whose length (short or long form) starts at `at`. Some string types use two or four bytes per
 * character, so zero bytes are dropped.
 */
function textOf(bytes: Uint8Array, at: number): string {
  const first = bytes[at] ?? 0;
  const start = at + 1 + (first < 0x80 ? 0 : first & 0x7f);
  const length = first < 0x80 ? first : bytes.subarray(at + 1, start).reduce((sum, byte) => sum * 256 + byte, 0);
  return text(bytes.subarray(start, start + length).filter((byte) => byte !== 0));
}
