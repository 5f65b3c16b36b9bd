// Approves the client certificates that a node requests for its own pod network and proxy. The approval takes effect only in
// clusters that let the controller manager approve for this signer, as `keelson init` does.
import {
  type CertificateSigningRequest,
  idlePlan,
  nodeNetworkSigner,
  nodeNetworkUsers,
  type Plan,
  type PlanContext,
} from "@keelson/api";
import type { CertificateAuthority } from "@keelson/ports";
import { approve } from "./decisions.ts";
import { readRequest, textOf } from "./request-text.ts";
import { signerRules } from "./signers.ts";

const nodePrefix = "system:node:";

export function planNetworkApproval(
  request: CertificateSigningRequest,
  ca: Pick<CertificateAuthority, "read">,
  { nowMs }: PlanContext,
): Plan {
  const { username = "", groups = [], usages = [] } = request.spec;
  if (!username.startsWith(nodePrefix) || !groups.includes("system:nodes")) return idlePlan();
  const asked = readRequest(ca, textOf(request));
  if (typeof asked === "string" || signerRules[nodeNetworkSigner]?.(asked, usages) !== undefined) return idlePlan();
  const { commonName, organizations, dnsNames, addresses, emails, uris } = asked;
  const node = username.slice(nodePrefix.length);
  const isOwn = Object.values(nodeNetworkUsers).some(
    ({ prefix, group }) =>
      commonName === `${prefix}${node}` && organizations.length === 1 && organizations[0] === group,
  );
  if (!isOwn || asked.hasOtherNames || [...dnsNames, ...addresses, ...emails, ...uris].length > 0) return idlePlan();
  const message = "Auto approving the client certificate of a node's pod network or proxy.";
  return { steps: [[approve(request, message, nowMs)]], why: "requested by a node for its own pod network or proxy" };
}
