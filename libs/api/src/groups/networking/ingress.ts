// The strategy of Ingress.
import { ipFamily } from "@keelson/base";
import type { Ingress, IngressBackend } from "../../gen/networking-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, joinedUpTo, nameOf, none, printer } from "../../tables/printer.ts";
import { dnsSubdomainProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { validatePort } from "../core/pod/containers.ts";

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
  printer: ingressPrinter,
});

function validateIngress({ spec }: Ingress, problems: Problems): void {
  const at = problems.at("spec");
  const rules = spec?.rules ?? [];
  if (rules.length === 0 && spec?.defaultBackend === undefined)
    at.invalid(rules, "either `defaultBackend` or `rules` must be specified");
  if (spec?.defaultBackend !== undefined) validateBackend(spec.defaultBackend, at.at("defaultBackend"));
  for (const [index, rule] of rules.entries()) {
    const inside = at.at("rules").index(index);
    const host = (rule.host ?? "").replace(/^\*\./, "");
    if (host !== "") {
      if (ipFamily(host) !== undefined) inside.at("host").invalid(rule.host, "must be a DNS name, not an IP address");
      else inside.at("host").invalidAll(rule.host, dnsSubdomainProblems(host));
    }
    if (rule.http === undefined) continue;
    if (rule.http.paths.length === 0) inside.at("http").at("paths").required();
    for (const [item, path] of rule.http.paths.entries()) {
      const place = inside.at("http").at("paths").index(item);
      if ((path.pathType ?? "") === "") place.at("pathType").required("pathType must be specified");
      else place.at("pathType").oneOf(path.pathType, ["Exact", "ImplementationSpecific", "Prefix"]);
      if (path.pathType !== "ImplementationSpecific" && !(path.path ?? "").startsWith("/"))
        place.at("path").invalid(path.path ?? "", "must be an absolute path");
      validateBackend(path.backend, place.at("backend"));
    }
  }
}

function validateBackend(backend: IngressBackend, problems: Problems): void {
  if (backend.service !== undefined && backend.resource !== undefined)
    problems.invalid("", "cannot set both resource and service backends");
  if (backend.service === undefined) {
    if (backend.resource === undefined) problems.required("resource or service backend is required");
    return;
  }
  const at = problems.at("service");
  if (backend.service.name === "") at.at("name").required();
  const { port } = backend.service;
  if (port?.name === undefined && port?.number === undefined) at.at("port").required("port name or number is required");
  else validatePort(port.number ?? port.name, at.at("port").at(port.number === undefined ? "name" : "number"));
}
