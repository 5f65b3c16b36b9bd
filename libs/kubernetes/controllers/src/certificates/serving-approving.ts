// Auto-approves kubelet serving CSRs. A node reports its own addresses, so its Node object is not proof enough: a name
// that is not its own, or an address of another node or a Service, needs manual approval.
import {
  idlePlan,
  jsonEqual,
  keyOf,
  resources,
  trigger,
  type CertificateSigningRequest,
  type ControllerSpec,
  type Node,
  type ObjectView,
  type Plan,
  type PlanContext,
} from "@keelson/api";
import type { CertificateAuthority, CertificateRequest } from "@keelson/ports";
import { approve, isDecided } from "./decisions.ts";
import { readRequest, textOf } from "./request-text.ts";
import { apiEndpointsKey, clusterConfigKey, foreignHost } from "./serving-names.ts";
import { signerRules } from "./signers.ts";

const type = resources.certificatesigningrequests;
const signerName = "kubernetes.io/kubelet-serving";
const userPrefix = "system:node:";

/** `ca` parses the requests. Without it nothing is approved. */
export function servingApprover(ca: Pick<CertificateAuthority, "read"> | undefined): ControllerSpec {
  return {
    name: "kubelet-serving-certificate-approving",
    component: "certificate-controller",
    triggers: [
      trigger(type, (change) => (change.kind === "deleted" ? [] : [change.key])),
      // Any node matters, because an address becomes free when its node changes address or is deleted.
      trigger(resources.nodes, ({ object, previous }, view) =>
        jsonEqual(object?.status?.addresses, previous?.status?.addresses) ? [] : pending(view),
      ),
      trigger(resources.endpoints, ({ key }, view) => (key === apiEndpointsKey ? pending(view) : [])),
      trigger(resources.configmaps, ({ key }, view) => (key === clusterConfigKey ? pending(view) : [])),
    ],
    reads: [resources.services],
    plan: (view, key, context) => (ca === undefined ? idlePlan() : plan(view, key, { ca, context })),
  };
}

type World = { readonly ca: Pick<CertificateAuthority, "read">; readonly context: PlanContext };

function plan(view: ObjectView, key: string, { ca, context }: World): Plan {
  const request = view.get(type, key);
  if (request?.spec.signerName !== signerName || isDecided(request)) return idlePlan();
  const asked = readRequest(ca, textOf(request));
  if (typeof asked === "string" || signerRules[signerName]?.(asked, request.spec.usages ?? []) !== undefined)
    return idlePlan();
  if (asked.hasOtherNames) return idlePlan("needs manual approval: the subject is not exactly that of a node");
  const node = requestingNode(request, asked, view);
  if (node === undefined) return idlePlan("needs manual approval: the requester is not a known node");
  const foreign = foreignHost(asked, node, view);
  if (foreign !== undefined)
    return idlePlan(`needs manual approval: ${JSON.stringify(foreign)} does not belong exclusively to the node`);
  const message = "Auto approving kubelet serving certificate: its names and addresses are the node's own.";
  return { steps: [[approve(request, message, context.nowMs)]], why: "the names and addresses belong to the node" };
}

/** The node that made the request for itself. */
function requestingNode(
  { spec: { username = "", groups = [] } }: CertificateSigningRequest,
  { commonName }: CertificateRequest,
  view: ObjectView,
): Node | undefined {
  const isNode = username.startsWith(userPrefix) && groups.includes("system:nodes") && username === commonName;
  return isNode ? view.get(resources.nodes, username.slice(userPrefix.length)) : undefined;
}

function pending(view: ObjectView): readonly string[] {
  return view
    .list(type)
    .filter((request) => request.spec.signerName === signerName && !isDecided(request))
    .map(keyOf);
}
