// The strategy of PodCertificateRequest.
import type { PodCertificateRequest } from "../../gen/certificates-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer } from "../../tables/printer.ts";

const podCertificateRequestPrinter = printer<PodCertificateRequest>(
  ["Name", "PodName", "ServiceAccountName", "NodeName", "SignerName", "State"],
  (request) => {
    const { podName, serviceAccountName, nodeName, signerName } = request.spec;
    const decisions = (request.status?.conditions ?? []).map(({ type }) => type);
    const state = decisions.findLast((type) => ["Issued", "Denied", "Failed"].includes(type)) ?? "Pending";
    return [nameOf(request), podName, serviceAccountName, nodeName, signerName, state];
  },
);

export const podCertificateRequestStrategy = defineStrategy<PodCertificateRequest>({
  printer: podCertificateRequestPrinter,
});
