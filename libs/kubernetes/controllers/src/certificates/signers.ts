// The built-in Kubernetes signers and the requests that each accepts. Rules and messages are upstream's.
import type { CertificateRequest } from "@keelson/ports";

/** Returns undefined if the signer accepts the request. */
type Rule = (request: CertificateRequest, usages: readonly string[]) => string | undefined;

/** By name, as in `spec.signerName`. */
export const signerRules: Readonly<Record<string, Rule>> = {
  "kubernetes.io/kube-apiserver-client": (_request, usages) => {
    const other = usages.find((usage) => !clientUsages.includes(usage));
    if (other !== undefined) return `invalid usage for client certificate: ${other}`;
    return usages.includes("client auth") ? undefined : "missing required usage for client certificate: client auth";
  },
  "kubernetes.io/kube-apiserver-client-kubelet": (request, usages) => {
    if (!isForNodes(request)) return notForNodes;
    if (request.dnsNames.length > 0) return "DNS subjectAltNames are not allowed";
    if (request.emails.length > 0) return "Email subjectAltNames are not allowed";
    if (request.addresses.length > 0) return "IP subjectAltNames are not allowed";
    if (request.uris.length > 0) return "URI subjectAltNames are not allowed";
    return namesNode(request) ?? usagesProblem(usages, "client auth");
  },
  "kubernetes.io/kubelet-serving": (request, usages) => {
    if (!isForNodes(request)) return notForNodes;
    if (request.dnsNames.length + request.addresses.length === 0) return "DNS or IP subjectAltName is required";
    if (request.emails.length > 0) return "Email subjectAltNames are not allowed";
    if (request.uris.length > 0) return "URI subjectAltNames are not allowed";
    return usagesProblem(usages, "server auth") ?? namesNode(request);
  },
  "kubernetes.io/legacy-unknown": () => undefined,
};

const clientUsages = ["digital signature", "key encipherment", "client auth"];
const notForNodes = "subject organization is not system:nodes";

function isForNodes({ organizations }: CertificateRequest): boolean {
  return organizations.length === 1 && organizations[0] === "system:nodes";
}

function namesNode({ commonName }: CertificateRequest): string | undefined {
  return commonName.startsWith("system:node:") ? undefined : "subject common name does not begin with system:node:";
}

/** Requires exactly these usages, except that `key encipherment` is optional. */
function usagesProblem(usages: readonly string[], purpose: string): string | undefined {
  const wanted = ["digital signature", "key encipherment", purpose].sort();
  const given = new Set([...usages, "key encipherment"]);
  const fits = given.size === wanted.length && wanted.every((usage) => given.has(usage));
  return fits ? undefined : `usages did not match [${wanted.join(" ")}]`;
}
