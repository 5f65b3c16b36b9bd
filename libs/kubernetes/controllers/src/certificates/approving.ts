// Auto-approves kubelet client CSRs if a SubjectAccessReview shows that the requester is authorized, so revoking the
// permission stops approvals. Other CSRs need manual approval.
import {
  type CertificateSigningRequest,
  type ControllerSpec,
  dnsSubdomainProblems,
  idlePlan,
  nodeNetworkSigner,
  type ObjectView,
  type Plan,
  type PlanContext,
  resources,
  trigger,
} from "@keelson/api";
import type { CertificateAuthority } from "@keelson/ports";
import { approve, isDecided } from "./decisions.ts";
import { planNetworkApproval } from "./network-approving.ts";
import { readRequest, textOf } from "./request-text.ts";
import { signerRules } from "./signers.ts";

/** `selfnodeclient` covers the requesting node's own certificate, and `nodeclient` that of any node. */
export type NodeSubresource = "selfnodeclient" | "nodeclient";

export type ApprovingOptions = {
  /** The CA that parses requests. Without it nothing is approved. */
  readonly authority: Pick<CertificateAuthority, "read"> | undefined;
  /** Whether the requester may create `certificatesigningrequests/<right>`. Undefined while the review is pending. */
  readonly mayAsk: (request: CertificateSigningRequest, right: NodeSubresource) => boolean | undefined;
};

const type = resources.certificatesigningrequests;
const signerName = "kubernetes.io/kube-apiserver-client-kubelet";
const userPrefix = "system:node:";
const reviewRetryMs = 1_000;

export function certificateApprover(options: ApprovingOptions): ControllerSpec {
  return {
    name: "certificatesigningrequest-approving",
    component: "certificate-controller",
    triggers: [trigger(type, (change) => (change.kind === "deleted" ? [] : [change.key]))],
    plan: (view, key, context) => planApproval(view, key, { context, options }),
  };
}

type World = { readonly context: PlanContext; readonly options: ApprovingOptions };

function planApproval(view: ObjectView, key: string, { context, options }: World): Plan {
  const request = view.get(type, key);
  const { authority: ca, mayAsk } = options;
  if (request === undefined || ca === undefined || isDecided(request)) return idlePlan();
  if (request.spec.signerName === nodeNetworkSigner) return planNetworkApproval(request, ca, context);
  if (request.spec.signerName !== signerName) return idlePlan();
  const asked = readRequest(ca, textOf(request));
  if (typeof asked === "string" || signerRules[signerName]?.(asked, request.spec.usages ?? []) !== undefined)
    return idlePlan();
  if (asked.hasOtherNames || dnsSubdomainProblems(asked.commonName.slice(userPrefix.length)).length > 0)
    return idlePlan("needs manual approval: the subject is not exactly that of a node");
  const rights: readonly NodeSubresource[] =
    request.spec.username === asked.commonName ? ["selfnodeclient", "nodeclient"] : ["nodeclient"];
  const answers = rights.map((right) => mayAsk(request, right));
  const right = rights[answers.indexOf(true)];
  if (right === undefined)
    return answers.includes(undefined) ? { steps: [], wakeAtMs: context.nowMs + reviewRetryMs, why: "" } : idlePlan();
  const whose = right === "selfnodeclient" ? "self kubelet" : "kubelet";
  const message = `Auto approving ${whose} client certificate after SubjectAccessReview.`;
  return { steps: [[approve(request, message, context.nowMs)]], why: `the requester is authorized for ${right}` };
}
