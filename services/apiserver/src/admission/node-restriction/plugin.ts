// NodeRestriction, with the checks of Kubernetes 1.34: a kubelet changes only its own Node, the pods bound to it and the
// objects named after it. Resources that are not listed here are left to the authorizer.
import { type FailureStatus, forbidden, type KubeObject, nodeNetworkUsers } from "@keelson/api";
import type { UserInfo } from "@keelson/rest";
import type { Authorizer } from "../../auth/authorizer.ts";
import { nodeNameOf } from "../../auth/node-authorizer.ts";
import type { Outcome } from "../../outcome.ts";
import type { Lookup } from "../../storage/lookup.ts";
import { type AdmissionPlugin, type AdmissionRequest, unchanged } from "../admission.ts";
import type { Check } from "./check.ts";
import { checkCertificateRequest, checkPodCertificateRequest, checkTokenRequest } from "./credentials.ts";
import { checkCsiNode, checkLease, checkNode, checkResourceSlice } from "./node-objects.ts";
import { checkPod } from "./pods.ts";
import { checkClaim, checkVolume } from "./storage.ts";

/** By `resource.group`. */
const checks: ReadonlyMap<string, Check> = new Map<string, Check>([
  ["pods.", checkPod],
  ["nodes.", checkNode],
  ["persistentvolumeclaims.", checkClaim],
  ["persistentvolumes.", checkVolume],
  ["serviceaccounts.", checkTokenRequest],
  ["leases.coordination.k8s.io", checkLease],
  ["csinodes.storage.k8s.io", checkCsiNode],
  ["resourceslices.resource.k8s.io", checkResourceSlice],
  ["certificatesigningrequests.certificates.k8s.io", checkCertificateRequest],
  ["podcertificaterequests.certificates.k8s.io", checkPodCertificateRequest],
]);

export function nodeRestriction(lookup: Lookup, authorizer: Authorizer): AdmissionPlugin {
  const refusalOf = (request: AdmissionRequest): Promise<FailureStatus | undefined> | FailureStatus | undefined => {
    const { kind, name, user } = request;
    const node = nodeNameOf(user) ?? podNetworkNodeOf(user);
    // CONNECT requests store nothing and are left to the authorizer.
    if (node === undefined || request.operation === "CONNECT") return undefined;
    if (node === "") return forbidden(kind, name, `could not determine node from user ${JSON.stringify(user.name)}`);
    const check = checks.get(`${kind.resource}.${kind.group}`);
    const found = check?.(request, { node, who: `node ${JSON.stringify(node)}`, lookup, authorizer });
    const toStatus = (verdict: Awaited<typeof found>) =>
      typeof verdict === "string" ? forbidden(kind, name, verdict) : verdict;
    return found instanceof Promise ? found.then(toStatus) : toStatus(found);
  };
  const admitToken = async (request: AdmissionRequest): Promise<Outcome<KubeObject>> => {
    const status = await refusalOf(request);
    return status === undefined ? unchanged(request) : { ok: false, status };
  };
  return {
    name: "NodeRestriction",
    // A TokenRequest is checked as the node sent it. The validating phase sees it with the server's default audiences.
    mutate: (request) => (request.subresource === "token" ? admitToken(request) : unchanged(request)),
    validate: (request) => (request.subresource === "token" ? undefined : refusalOf(request)),
  };
}

/** A worker's pod network reports a condition of its Node, and is held to the same limits as its kubelet. */
function podNetworkNodeOf({ name, groups }: UserInfo): string | undefined {
  const { prefix, group } = nodeNetworkUsers["pod-network"];
  return groups.includes(group) && name.startsWith(prefix) ? name.slice(prefix.length) : undefined;
}
