// The strategy of Service.
import type { Service } from "../../../gen/core-v1.ts";
import { type Draft, jsonEqual } from "../../../object/json.ts";
import { defineStrategy } from "../../../strategies/strategy.ts";
import { ageOf, joined, nameOf, none, printer, unknown } from "../../../tables/printer.ts";
import { formatLabels } from "../../../tables/template-cells.ts";
import { dnsLabelProblems } from "../../../validation/names.ts";
import { loadBalancerWarnings } from "../load-balancer-status.ts";
import { hasHealthCheck, isExternallyAccessible } from "./service-types.ts";
import { serviceWarnings, validateService, validateServiceStatus, validateServiceUpdate } from "./validation.ts";

const servicePrinter = printer<Service>(
  ["Name", "Type", "Cluster-IP", "External-IP", "Port(s)", "Age", "Selector+"],
  (service, nowMs) => {
    const { spec } = service;
    return [
      nameOf(service),
      spec?.type ?? "",
      spec?.clusterIPs?.[0] || spec?.clusterIP || none,
      externalAddress(service),
      servicePorts(service),
      ageOf(service, nowMs),
      formatLabels(spec?.selector),
    ];
  },
);

export const serviceStrategy = defineStrategy<Service>({
  allowCreateOnUpdate: true,
  defaults: defaultService,
  initialStatus: () => ({ loadBalancer: {} }),
  onUpdate: dropWithType,
  validate: validateService,
  validateUpdate: validateServiceUpdate,
  validateStatus: validateServiceStatus,
  warnings: serviceWarnings,
  statusWarnings: loadBalancerWarnings,
  nameProblems: dnsLabelProblems,
  printer: servicePrinter,
});

/** Clears fields that only the old Service type needed, unless the update also changed them. */
function dropWithType(service: Draft<Service>, { spec: was }: Service): void {
  const now = service.spec;
  if (now === undefined || was === undefined) return;
  const drop = (...fields: readonly (keyof typeof now)[]): void => {
    for (const field of fields) if (jsonEqual(now[field], was[field])) delete now[field];
  };
  if (!hasHealthCheck(now)) drop("healthCheckNodePort");
  if (!isExternallyAccessible(now)) drop("externalTrafficPolicy");
  if (now.type === was.type) return;
  if (was.type === "LoadBalancer") service.status = { ...service.status, loadBalancer: {} };
  if (now.type !== "LoadBalancer") drop("allocateLoadBalancerNodePorts", "loadBalancerClass");
  if (now.type === "NodePort" || now.type === "LoadBalancer") return;
  const held = new Set((was.ports ?? []).map(({ nodePort }) => nodePort));
  for (const port of now.ports ?? []) if (held.has(port.nodePort)) delete port.nodePort;
  if (now.type === "ExternalName") drop("clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy");
}

function defaultService(service: Draft<Service>): void {
  const spec = (service.spec ??= {});
  spec.sessionAffinity ||= "None";
  if (spec.sessionAffinity === "None") delete spec.sessionAffinityConfig;
  else if (spec.sessionAffinity === "ClientIP") {
    const config = (spec.sessionAffinityConfig ??= {});
    config.clientIP ??= {};
    config.clientIP.timeoutSeconds ??= 10_800;
  }
  spec.type ||= "ClusterIP";
  for (const port of spec.ports ?? []) {
    port.protocol ||= "TCP";
    if (port.targetPort === undefined || port.targetPort === 0 || port.targetPort === "") port.targetPort = port.port;
  }
  if (isExternallyAccessible(spec)) spec.externalTrafficPolicy ||= "Cluster";
  spec.internalTrafficPolicy ??= "Cluster";
  // An ExternalName Service has no traffic. An unknown policy stays, so that validation rejects it.
  if (spec.type === "ExternalName" && /^(Cluster|Local)$/.test(spec.internalTrafficPolicy))
    delete spec.internalTrafficPolicy;
  if (spec.type !== "LoadBalancer") return;
  spec.allocateLoadBalancerNodePorts ??= true;
  for (const entry of service.status?.loadBalancer?.ingress ?? []) if (entry.ip !== undefined) entry.ipMode ??= "VIP";
}

function externalAddress({ spec, status }: Service): string {
  const external = spec?.externalIPs ?? [];
  switch (spec?.type) {
    case "ClusterIP":
    case "NodePort":
      return joined(external);
    case "LoadBalancer": {
      const assigned = (status?.loadBalancer?.ingress ?? [])
        .map((entry) => entry.ip || entry.hostname || "")
        .filter((text) => text !== "");
      const all = [...new Set([...assigned, ...external])];
      return all.length === 0 ? "<pending>" : all.join(",");
    }
    case "ExternalName":
      return spec.externalName ?? "";
    default:
      return unknown;
  }
}

function servicePorts({ spec }: Service): string {
  const ports = (spec?.ports ?? []).map(({ port, nodePort = 0, protocol = "TCP" }) =>
    nodePort > 0 ? `${port}:${nodePort}/${protocol}` : `${port}/${protocol}`,
  );
  return joined(ports);
}
