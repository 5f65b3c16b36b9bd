// The strategy of Ingress.
import type { HTTPIngressPath, Ingress, IngressBackend, IngressServiceBackend } from "../../gen/networking-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, joinedUpTo, nameOf, none, printer } from "../../tables/printer.ts";
import {
  dnsLabelProblems,
  dnsSubdomainProblems,
  portNameProblems,
  portNumberProblems,
  wildcardSubdomainProblems,
} from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import {
  loadBalancerWarnings,
  notAnAddressProblems,
  validateLoadBalancerStatus,
} from "../core/load-balancer-status.ts";
import { validateResourceReference } from "./resource-reference.ts";

const classAnnotation = "kubernetes.io/ingress.class";

/** What a proxy would normalize away, so that an exact or prefix path could never match. */
const forbiddenInPath = ["//", "/./", "/../", "%2f", "%2F"];
const forbiddenPathEnds = ["/..", "/."];

const ingressPrinter = printer<Ingress>(["Name", "Class", "Hosts", "Address", "Ports", "Age"], (ingress, nowMs) => {
  const hosts = (ingress.spec?.rules ?? []).map((rule) => rule.host ?? "").filter((host) => host !== "");
  const addresses = (ingress.status?.loadBalancer?.ingress ?? [])
    .map((entry) => entry.ip || entry.hostname || "")
    .filter((text) => text !== "");
  const ports = (ingress.spec?.tls ?? []).length > 0 ? "80, 443" : "80";
  return [
    nameOf(ingress),
    ingress.spec?.ingressClassName ?? none,
    joinedUpTo(hosts, 3, "*"),
    addresses.join(","),
    ports,
    ageOf(ingress, nowMs),
  ];
});

export const ingressStrategy = defineStrategy<Ingress>({
  hasGeneration: true,
  initialStatus: () => ({ loadBalancer: {} }),
  validate: validateIngress,
  validateCreate({ metadata, spec }, problems) {
    const annotated = metadata.annotations?.[classAnnotation];
    if (annotated !== undefined && annotated !== (spec?.ingressClassName ?? annotated))
      problems
        .at("annotations")
        .at(classAnnotation)
        .invalid(annotated, "must match `ingressClassName` when both are specified");
  },
  validateStatus: ({ status }, _old, problems) => validateLoadBalancerStatus(status, problems),
  warnings: ({ metadata, spec }, old) =>
    old === undefined && metadata.annotations?.[classAnnotation] !== undefined && spec?.ingressClassName === undefined
      ? [`annotation "${classAnnotation}" is deprecated, please use 'spec.ingressClassName' instead`]
      : [],
  statusWarnings: loadBalancerWarnings,
  printer: ingressPrinter,
});

function validateIngress({ spec = {} }: Ingress, problems: Problems): void {
  const at = problems.at("spec");
  if (spec.defaultBackend !== undefined) validateBackend(spec.defaultBackend, at.at("defaultBackend"));
  else if (spec.rules === undefined) at.invalid(null, "either `defaultBackend` or `rules` must be specified");
  at.at("ingressClassName").optionalText(spec.ingressClassName, dnsSubdomainProblems);
  at.at("rules").each(spec.rules, ({ host, http }, ruleAt) => {
    ruleAt.at("host").optionalText(host, (name) => [...notAnAddressProblems(name), ...wildcardSubdomainProblems(name)]);
    if (http !== undefined && (http.paths ?? []).length === 0) ruleAt.at("http.paths").required();
    ruleAt.at("http.paths").each(http?.paths, validatePath);
  });
  at.at("tls").each(spec.tls, ({ hosts, secretName }, tlsAt) => {
    tlsAt.at("hosts").each(hosts, (host, hostAt) => hostAt.optionalText(host, wildcardSubdomainProblems));
    tlsAt.at("secretName").optionalText(secretName, dnsSubdomainProblems);
  });
}

function validatePath({ path = "", pathType, backend }: HTTPIngressPath, at: Problems): void {
  if (pathType === undefined) return at.at("pathType").required("pathType must be specified");
  const isLiteral = pathType === "Exact" || pathType === "Prefix";
  at.at("pathType").optionalOneOf(pathType, ["Exact", "ImplementationSpecific", "Prefix"]);
  if (!path.startsWith("/") && (isLiteral || (pathType === "ImplementationSpecific" && path !== "")))
    at.at("path").invalid(path, "must be an absolute path");
  if (isLiteral)
    at.at("path").invalidAll(path, [
      ...forbiddenInPath.filter((part) => path.includes(part)).map((part) => `must not contain '${part}'`),
      ...forbiddenPathEnds.filter((end) => path.endsWith(end)).map((end) => `cannot end with '${end}'`),
    ]);
  validateBackend(backend, at.at("backend"));
}

function validateBackend({ resource, service }: IngressBackend, at: Problems): void {
  if (resource !== undefined && service !== undefined) at.invalid("", "cannot set both resource and service backends");
  else if (resource !== undefined) validateResourceReference(resource, at.at("resource"));
  else if (service !== undefined) validateServiceBackend(service, at);
  else at.invalid("", "resource or service backend is required");
}

/** `at` is the backend. */
function validateServiceBackend({ name, port = {} }: IngressServiceBackend, at: Problems): void {
  at.at("service.name").requiredText(name, dnsLabelProblems);
  if (port.name !== undefined && port.number !== undefined) at.invalid("", "cannot set both port name & port number");
  else if (port.name !== undefined) at.at("service.port.name").optionalText(port.name, portNameProblems);
  else if (port.number !== undefined)
    at.at("service.port.number").invalidAll(port.number, portNumberProblems(port.number));
  else at.required("port name or number is required");
}
