// Validation and warnings of Services. `cluster-ips.ts` checks the cluster IPs and families, before they are allocated.
import type { Service, ServiceSpec } from "../../../gen/core-v1.ts";
import { cidrProblems, cidrWarnings, ipProblems, ipWarnings } from "../../../validation/addresses.ts";
import {
  dnsLabelProblems,
  dnsSubdomainProblems,
  labelKeyProblems,
  portNumberProblems,
  portProblems,
} from "../../../validation/names.ts";
import { validateLabels } from "../../../validation/object-meta-validation.ts";
import type { Problems } from "../../../validation/problems.ts";
import { specialAddressProblems } from "../../../validation/special-address-validation.ts";
import { validateLoadBalancerStatus } from "../load-balancer-status.ts";
import { sourceRangesAnnotation } from "./load-balancer.ts";
import { hasHealthCheck, isExternallyAccessible, isHeadless } from "./service-types.ts";

const topologyHints = "service.kubernetes.io/topology-aware-hints";
const topologyMode = "service.kubernetes.io/topology-mode";
const affinitySecondsMax = 86_400;
const onlyLoadBalancer = "may only be used when `type` is 'LoadBalancer'";

export function validateService(service: Service, problems: Problems): void {
  const { metadata, spec = {} } = service;
  const at = problems.at("spec");
  validateType(spec, at);
  validatePorts(spec, at.at("ports"));
  validateLabels(spec.selector, at.at("selector"));
  at.at("sessionAffinity").oneOf(spec.sessionAffinity, ["ClientIP", "None"]);
  const timeout = spec.sessionAffinityConfig?.clientIP?.timeoutSeconds;
  if (timeout !== undefined && (timeout < 1 || timeout > affinitySecondsMax))
    at.at("sessionAffinityConfig.clientIP.timeoutSeconds").invalid(
      timeout,
      `must be greater than 0 and less than ${affinitySecondsMax}`,
    );
  at.at("internalTrafficPolicy").optionalOneOf(spec.internalTrafficPolicy, ["Cluster", "Local"]);
  at.at("trafficDistribution").optionalOneOf(spec.trafficDistribution, [
    "PreferClose",
    "PreferSameZone",
    "PreferSameNode",
  ]);
  validateExternalAccess(spec, at);
  validateLoadBalancer(service, problems);
  const { [topologyHints]: hints, [topologyMode]: mode } = metadata.annotations ?? {};
  if (hints !== undefined && mode !== undefined && hints !== mode)
    problems
      .at("metadata.annotations")
      .key(topologyMode)
      .invalid(mode, `must match annotations[${topologyHints}] when both are specified`);
}

function validateType(spec: ServiceSpec, problems: Problems): void {
  problems.at("type").oneOf(spec.type, ["ClusterIP", "ExternalName", "LoadBalancer", "NodePort"]);
  if (spec.type === "ExternalName") {
    problems.at("externalName").requiredText(spec.externalName?.replace(/\.$/, ""), dnsSubdomainProblems);
    for (const field of ["clusterIPs", "ipFamilies", "ipFamilyPolicy"] as const)
      if (spec[field] !== undefined) problems.at(field).forbidden("may not be set for ExternalName services");
  } else if (!isHeadless(spec)) {
    if ((spec.ports ?? []).length === 0) problems.at("ports").required();
  } else if (spec.type === "NodePort" || spec.type === "LoadBalancer")
    problems.at("clusterIPs").index(0).invalid("None", `may not be set to 'None' for ${spec.type} services`);
}

function validatePorts({ ports = [], type }: ServiceSpec, problems: Problems): void {
  const [names, numbers, nodePorts] = [new Set<string>(), new Set<string>(), new Set<string>()];
  problems.each(ports, ({ name, port, protocol, targetPort = 0, nodePort, appProtocol }, at) => {
    if (name !== undefined || ports.length > 1) at.at("name").requiredText(name, dnsLabelProblems);
    if (name !== undefined) at.at("name").unique(name, names);
    at.at("port").invalidAll(port, portNumberProblems(port));
    at.at("protocol").oneOf(protocol, ["SCTP", "TCP", "UDP"]);
    at.at("targetPort").invalidAll(targetPort, portProblems(targetPort));
    at.at("appProtocol").optionalText(appProtocol, labelKeyProblems);
    if (numbers.has(`${protocol} ${port}`)) at.duplicate({ protocol, port });
    numbers.add(`${protocol} ${port}`);
    if (nodePort === undefined) return;
    if (type === "ClusterIP") at.at("nodePort").forbidden("may not be used when `type` is 'ClusterIP'");
    if (nodePorts.has(`${protocol} ${nodePort}`)) at.at("nodePort").duplicate(nodePort);
    nodePorts.add(`${protocol} ${nodePort}`);
  });
}

function validateExternalAccess(spec: ServiceSpec, problems: Problems): void {
  const { externalTrafficPolicy: policy, healthCheckNodePort: port } = spec;
  problems.at("externalIPs").each(spec.externalIPs, (address, at) => {
    const malformed = ipProblems(address);
    at.invalidAll(address, malformed.length > 0 ? malformed : specialAddressProblems(address));
  });
  if (isExternallyAccessible(spec)) problems.at("externalTrafficPolicy").oneOf(policy, ["Cluster", "Local"]);
  else if (policy !== undefined)
    problems.at("externalTrafficPolicy").invalid(policy, "may only be set for externally-accessible services");
  if (port === undefined) return;
  const unneeded = "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'";
  problems.at("healthCheckNodePort").invalidAll(port, hasHealthCheck(spec) ? portNumberProblems(port) : [unneeded]);
}

function validateLoadBalancer({ metadata, spec = {} }: Service, problems: Problems): void {
  const isLoadBalancer = spec.type === "LoadBalancer";
  if (isLoadBalancer) problems.at("spec.loadBalancerClass").optionalText(spec.loadBalancerClass, labelKeyProblems);
  else
    for (const field of ["allocateLoadBalancerNodePorts", "loadBalancerClass"] as const)
      if (spec[field] !== undefined) problems.at("spec").at(field).forbidden(onlyLoadBalancer);

  const annotated = metadata.annotations?.[sourceRangesAnnotation]?.trim();
  if (spec.loadBalancerSourceRanges !== undefined) {
    // Upstream's errors spell the field with a capital.
    const at = problems.at("spec.LoadBalancerSourceRanges");
    if (!isLoadBalancer) at.forbidden(onlyLoadBalancer);
    at.each(spec.loadBalancerSourceRanges, (range, rangeAt) => rangeAt.optionalText(range.trim(), cidrProblems));
  } else if (annotated !== undefined) {
    const at = problems.at("metadata.annotations").key(sourceRangesAnnotation);
    if (!isLoadBalancer) at.forbidden(onlyLoadBalancer);
    for (const range of annotated === "" ? [] : annotated.split(",")) at.optionalText(range.trim(), cidrProblems);
  }
}

export function validateServiceUpdate(
  { spec: now = {} }: Service,
  { spec: was = {} }: Service,
  problems: Problems,
): void {
  if (now.type === "LoadBalancer" && was.type === "LoadBalancer" && now.loadBalancerClass !== was.loadBalancerClass)
    problems.at("spec.loadBalancerClass").invalid(now.loadBalancerClass ?? null, "may not change once set");
  const hasPort = hasHealthCheck(was) && was.healthCheckNodePort !== undefined;
  if (hasPort && hasHealthCheck(now) && now.healthCheckNodePort !== was.healthCheckNodePort)
    problems.at("spec.healthCheckNodePort").forbidden("field is immutable");
}

export function validateServiceStatus({ spec, status }: Service, _old: Service, problems: Problems): void {
  const entries = status?.loadBalancer?.ingress;
  const at = problems.at("status.loadBalancer.ingress");
  if (entries !== undefined && spec?.type !== "LoadBalancer")
    return at.forbidden("may only be used when `spec.type` is 'LoadBalancer'");
  validateLoadBalancerStatus(status, problems);
  at.each(entries, ({ ip, ipMode }, entryAt) => {
    if (ip !== undefined) entryAt.at("ipMode").optionalOneOf(ipMode, ["Proxy", "VIP"]);
    else if (ipMode !== undefined) entryAt.at("ipMode").forbidden("may not be specified when `ip` is not set");
  });
}

export function serviceWarnings({ metadata, spec = {} }: Service): string[] {
  const warnings: string[] = [];
  if (metadata.annotations?.[topologyHints] !== undefined)
    warnings.push(`annotation ${topologyHints} is deprecated, please use ${topologyMode} instead`);
  if (spec.externalIPs !== undefined && !isHeadless(spec) && spec.type !== "ExternalName")
    warnings.push("spec.externalIPs is deprecated and may no longer be implemented in some clusters");
  if (spec.trafficDistribution === "PreferClose")
    warnings.push('spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"');
  if (isHeadless(spec)) {
    for (const field of ["loadBalancerIP", "externalIPs"] as const)
      if (spec[field] !== undefined) warnings.push(`spec.${field} is ignored for headless services`);
    if (spec.sessionAffinity === "ClientIP") warnings.push("spec.SessionAffinity is ignored for headless services");
  }
  if (spec.type === "ExternalName" && spec.externalIPs !== undefined)
    warnings.push('spec.externalIPs is ignored when spec.type is "ExternalName"');
  if (spec.type !== "ExternalName" && spec.externalName !== undefined)
    warnings.push('spec.externalName is ignored when spec.type is not "ExternalName"');
  return [
    ...warnings,
    ...(spec.externalIPs ?? []).flatMap((address, index) => ipWarnings(address, `spec.externalIPs[${index}]`)),
    ...ipWarnings(spec.loadBalancerIP, "spec.loadBalancerIP"),
    ...(spec.loadBalancerSourceRanges ?? []).flatMap((range, index) =>
      cidrWarnings(range, `spec.loadBalancerSourceRanges[${index}]`),
    ),
  ];
}
