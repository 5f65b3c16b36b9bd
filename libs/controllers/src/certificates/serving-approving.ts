// Approves the certificates that kubelets serve their own API with. A node writes its addresses itself, so what its Node says is
// not enough: a name that is not its own, or an address that another node or a Service has, is left to people.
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

/** `authority` reads requests; undefined: nothing is approved. */
export function servingApprover(authority: Pick<CertificateAuthority, "read"> | undefined): ControllerSpec {
  return {
    name: "kubelet-serving-certificate-approving",
    component: "certificate-controller",
    triggers: [
      trigger(type, (change) => (change.kind === "deleted" ? [] : [change.key])),
      // Any node: an address is free again when the node that had it moves or is deleted.
      trigger(resources.nodes, ({ object, previous }, view) =>
        jsonEqual(object?.status?.addresses, previous?.status?.addresses) ? [] : pending(view),
      ),
      trigger(resources.endpoints, ({ key }, view) => (key === apiEndpointsKey ? pending(view) : [])),
      trigger(resources.configmaps, ({ key }, view) => (key === clusterConfigKey ? pending(view) : [])),
    ],
    reads: [resources.services],
    plan: (view, key, context) => (authority === undefined ? idlePlan() : plan(view, key, { authority, context })),
  };
}

type World = { readonly authority: Pick<CertificateAuthority, "read">; readonly context: PlanContext };

function plan(view: ObjectView, key: string, { authority, context }: World): Plan {
  const request = view.get(type, key);
  if (request?.spec.signerName !== signerName || isDecided(request)) return idlePlan();
  const asked = readRequest(authority, textOf(request));
  if (typeof asked === "string" || signerRules[signerName]?.(asked, request.spec.usages ?? []) !== undefined)
    return idlePlan();
  const node = nodeBehind(request, asked, view);
  if (node === undefined) return idlePlan("left to people: it does not come from a node that is known");
  const foreign = foreignHost(asked, node, view);
  if (foreign !== undefined) return idlePlan(`left to people: ${JSON.stringify(foreign)} is not the node's alone`);
  const message = "Auto approving kubelet serving certificate: its names and addresses are the node's own.";
  return { steps: [[approve(request, message, context.nowMs)]], why: "names and addresses are the node's own" };
}

/** The node that asks for itself. */
function nodeBehind(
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
