// Approves what kubelets ask for on their own behalf: a certificate to be a node with. Whoever asks needs the right to, and
// keeps it only as long as nobody takes it away. Everything else is approved by people.
import {
  idlePlan,
  nodeNetworkSigner,
  resources,
  trigger,
  type CertificateSigningRequest,
  type ControllerSpec,
  type ObjectView,
  type Plan,
  type PlanContext,
} from "@keelson/api";
import type { CertificateAuthority } from "@keelson/ports";
import { approve, isDecided } from "./decisions.ts";
import { planNetworkApproval } from "./network-approving.ts";
import { readRequest, textOf } from "./request-text.ts";
import { signerRules } from "./signers.ts";

/** `selfnodeclient`: for the node that asks; `nodeclient`: for any. */
export type NodeRight = "selfnodeclient" | "nodeclient";

export type ApprovingOptions = {
  /** Reads requests; undefined: nothing is approved. */
  readonly authority: Pick<CertificateAuthority, "read"> | undefined;
  /** Whether who made the request may create `certificatesigningrequests/<right>`. Undefined: it is being asked. */
  readonly mayAsk: (request: CertificateSigningRequest, right: NodeRight) => boolean | undefined;
};

const type = resources.certificatesigningrequests;
const signerName = "kubernetes.io/kube-apiserver-client-kubelet";
const askAgainMs = 1_000;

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
  const { authority, mayAsk } = options;
  if (request === undefined || authority === undefined || isDecided(request)) return idlePlan();
  if (request.spec.signerName === nodeNetworkSigner) return planNetworkApproval(request, authority, context);
  if (request.spec.signerName !== signerName) return idlePlan();
  const asked = readRequest(authority, textOf(request));
  if (typeof asked === "string" || signerRules[signerName]?.(asked, request.spec.usages ?? []) !== undefined)
    return idlePlan();
  const rights: readonly NodeRight[] =
    request.spec.username === asked.commonName ? ["selfnodeclient", "nodeclient"] : ["nodeclient"];
  const answers = rights.map((right) => mayAsk(request, right));
  const right = rights[answers.indexOf(true)];
  if (right === undefined)
    return answers.includes(undefined) ? { steps: [], wakeAtMs: context.nowMs + askAgainMs, why: "" } : idlePlan();
  const whose = right === "selfnodeclient" ? "self kubelet" : "kubelet";
  const message = `Auto approving ${whose} client certificate after SubjectAccessReview.`;
  return { steps: [[approve(request, message, context.nowMs)]], why: `may ask as ${right}` };
}
