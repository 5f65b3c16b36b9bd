// Admission plugins for CSRs. CertificateApproval and CertificateSigning require the `approve` or `sign` verb on the
// signer, in addition to access to the subresource. CertificateSubjectRestriction rejects requests for system:masters.
import { childAt, type FailureStatus, forbidden, jsonEqual, requestIn, stringAt } from "@keelson/api";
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
    const asked = requestIn(stringAt(spec, "request"));
    if (typeof asked === "string") return forbidden(kind, name, `failed to parse CSR: ${asked}`);
    if (!asked.subject.organizations.includes("system:masters")) return undefined;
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
