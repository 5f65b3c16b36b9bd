// Reads a CSR's approval state, and builds the action that approves it.
import { formatTime, resources, type Action, type CertificateSigningRequest } from "@keelson/api";

export function isDecided({ status }: CertificateSigningRequest): boolean {
  const { certificate, conditions = [] } = status ?? {};
  return certificate !== undefined || conditions.some(({ type }) => type === "Approved" || type === "Denied");
}

export function approve(request: CertificateSigningRequest, message: string, nowMs: number): Action {
  const now = formatTime(nowMs);
  const approved = {
    type: "Approved",
    status: "True",
    reason: "AutoApproved",
    message,
    lastUpdateTime: now,
    lastTransitionTime: now,
  };
  const conditions = [...(request.status?.conditions ?? []), approved];
  const object = { ...request, status: { ...request.status, conditions } };
  return { verb: "update", type: resources.certificatesigningrequests, object, subresource: "approval" };
}
