// The strategy of NetworkPolicy.
import type { IPBlock, NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort } from "../../gen/networking-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { formatLabelSelector } from "../../tables/template-cells.ts";
import { cidrProblems, withoutLeadingZeros } from "../../validation/addresses.ts";
import { portProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateLabelSelector } from "../../validation/selector-validation.ts";
import { isCidr } from "../../values/ip-address.ts";
import { isStrictlyWithin } from "../../values/ip-numbers.ts";

const directions = ["Ingress", "Egress"];

type Rule = {
  readonly peers: readonly NetworkPolicyPeer[] | undefined;
  readonly ports: readonly NetworkPolicyPort[] | undefined;
};

const networkPolicyPrinter = printer<NetworkPolicy>(["Name", "Pod-Selector", "Age"], (policy, nowMs) => [
  nameOf(policy),
  formatLabelSelector(policy.spec?.podSelector),
  ageOf(policy, nowMs),
]);

export const networkPolicyStrategy = defineStrategy<NetworkPolicy>({
  hasGeneration: true,
  defaults(policy) {
    const spec = (policy.spec ??= { podSelector: {} });
    spec.policyTypes ??= (spec.egress ?? []).length > 0 ? ["Ingress", "Egress"] : ["Ingress"];
    for (const rule of [...(spec.ingress ?? []), ...(spec.egress ?? [])])
      for (const port of rule.ports ?? []) port.protocol ??= "TCP";
  },
  validate: validateNetworkPolicy,
  printer: networkPolicyPrinter,
});

export function validateNetworkPolicy({ spec }: NetworkPolicy, problems: Problems): void {
  const at = problems.at("spec");
  validateLabelSelector(spec?.podSelector, at.at("podSelector"));
  for (const [index, { from, ports }] of (spec?.ingress ?? []).entries())
    validateRule({ peers: from, ports }, at.at("ingress").index(index), "from");
  for (const [index, { to, ports }] of (spec?.egress ?? []).entries())
    validateRule({ peers: to, ports }, at.at("egress").index(index), "to");
  const types = spec?.policyTypes ?? [];
  if (types.length > directions.length)
    at.at("policyTypes").invalid(types, "may not specify more than two policyTypes");
  else at.at("policyTypes").each(types, (type, typeAt) => typeAt.optionalOneOf(type, directions));
}

function validateRule({ peers, ports }: Rule, at: Problems, peersField: "from" | "to"): void {
  for (const [index, port] of (ports ?? []).entries()) validatePolicyPort(port, at.at("ports").index(index));
  for (const [index, peer] of (peers ?? []).entries()) validatePeer(peer, at.at(peersField).index(index));
}

function validatePolicyPort({ protocol, port, endPort }: NetworkPolicyPort, at: Problems): void {
  at.at("protocol").optionalOneOf(protocol, ["TCP", "UDP", "SCTP"]);
  if (port !== undefined) at.at("port").invalidAll(port, portProblems(port));
  if (endPort === undefined) return;
  const end = at.at("endPort");
  if (port === undefined) end.invalid(endPort, "may not be specified when `port` is not specified");
  else if (typeof port === "string") end.invalid(endPort, "may not be specified when `port` is non-numeric");
  else {
    if (endPort < port) end.invalid(port, "must be greater than or equal to `port`");
    end.invalidAll(endPort, portProblems(endPort));
  }
}

function validatePeer({ ipBlock, podSelector, namespaceSelector }: NetworkPolicyPeer, at: Problems): void {
  validateLabelSelector(podSelector, at.at("podSelector"));
  validateLabelSelector(namespaceSelector, at.at("namespaceSelector"));
  if (ipBlock !== undefined) validateBlock(ipBlock, at.at("ipBlock"));
  const hasSelector = podSelector !== undefined || namespaceSelector !== undefined;
  if (ipBlock === undefined && !hasSelector) at.required("must specify a peer");
  if (ipBlock !== undefined && hasSelector) at.forbidden("may not specify both ipBlock and another peer");
}

function validateBlock({ cidr, except }: IPBlock, at: Problems): void {
  at.at("cidr").requiredText(cidr, cidrProblems);
  const block = withoutLeadingZeros(cidr);
  if (!isCidr(block)) return;
  at.at("except").each(except, (text, holeAt) => {
    holeAt.optionalText(text, cidrProblems);
    const hole = withoutLeadingZeros(text);
    if (isCidr(hole) && !isStrictlyWithin(hole, block)) holeAt.invalid(text, "must be a strict subset of `cidr`");
  });
}
