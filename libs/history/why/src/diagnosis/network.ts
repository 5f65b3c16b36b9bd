// Asks the model's rules for NetworkPolicies about a state of the cluster, and collects the changes of the policies.
import { type JsonObject, labelsMatch, type NetworkPolicy, textAt } from "@keelson/api";
import { type Connection, denyingPolicies, labelsOf } from "@keelson/findings";
import { builtinRef } from "@keelson/history";
import { labelsOfNamespace } from "./admission.ts";
import { touches } from "./edits.ts";
import type { Dependency } from "./steps.ts";
import type { WhatIf } from "./what-if.ts";

const networkPolicies = "networkpolicies.networking.k8s.io";

/** Whether the policies at both ends allow the connection. */
export async function mayConnect(state: WhatIf, connection: Connection): Promise<boolean> {
  const { from, to } = connection;
  for (const [direction, own, other] of [
    ["Egress", from, to],
    ["Ingress", to, from],
  ] as const) {
    const policies = (await state.list(networkPolicies, namespaceOf(own))).map(({ object }) => object);
    if (policies.length === 0) continue;
    const labels = await labelsOfNamespace(state, namespaceOf(other));
    if (denyingPolicies(connection, { direction, policies, otherNamespaceLabels: () => labels }).length > 0)
      return false;
  }
  return true;
}

/** The policies of a namespace that select one of these pods, or did. Without pods, all of its policies. */
export function networkPoliciesOf(namespace: string, pods?: readonly JsonObject[]): Dependency {
  const own = pods?.filter((pod) => namespaceOf(pod) === namespace);
  const selectsOne = (policy: JsonObject | undefined): boolean =>
    policy !== undefined &&
    own?.some((pod) => labelsMatch((policy as NetworkPolicy).spec?.podSelector ?? {}, labelsOf(pod))) !== false;
  const lead = { weight: 3, reason: "network", text: "the policy applies to the pod or to one that it calls" } as const;
  return {
    ref: builtinRef(networkPolicies, namespace, ""),
    weigh: (edit, { before, after }) =>
      touches(edit, "spec") && (selectsOne(before) || selectsOne(after)) ? lead : undefined,
  };
}

export function namespaceOf(pod: JsonObject): string {
  return textAt(pod, "metadata", "namespace");
}
