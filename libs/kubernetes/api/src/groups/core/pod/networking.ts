// Validation of a pod's ports, host names and DNS settings.
import type { Container, ContainerPort, PodSpec } from "../../../gen/core-v1.ts";
import { ipProblems } from "../../../validation/addresses.ts";
import { dnsSubdomainProblems, portNameProblems, portNumberProblems } from "../../../validation/names.ts";
import type { Problems } from "../../../validation/problems.ts";

const nameserversMax = 3;
const searchesMax = 32;
const searchListLengthMax = 2048;
const searchLengthMax = 253;
const hostnameOverrideLengthMax = 64;
const searchLabel = "_?[a-z0-9]([-_a-z0-9]*[a-z0-9])?";
const searchPattern = String.raw`${searchLabel}(\.${searchLabel})*`;
const searchDomain = new RegExp(`^${searchPattern}$`);

export function validatePorts(ports: readonly ContainerPort[] | undefined, problems: Problems): void {
  if (ports === undefined) return;
  const names = new Set<string>();
  problems.each(ports, ({ containerPort, hostPort, name, protocol }, at) => {
    if (name !== undefined) {
      const details = portNameProblems(name);
      at.at("name").invalidAll(name, details);
      if (details.length === 0 && names.has(name)) at.at("name").duplicate(name);
      names.add(name);
    }
    if (containerPort === 0) at.at("containerPort").required();
    else at.at("containerPort").invalidAll(containerPort, portNumberProblems(containerPort));
    if (hostPort !== undefined) at.at("hostPort").invalidAll(hostPort, portNumberProblems(hostPort));
    at.at("protocol").oneOf(protocol, ["SCTP", "TCP", "UDP"]);
  });
}

/** The containers run at the same time, so they cannot share a host port. */
export function validateHostPortsDistinct(containers: readonly Container[] | undefined, problems: Problems): void {
  const taken = new Set<string>();
  problems.each(containers, ({ ports }, containerAt) => {
    containerAt.at("ports").each(ports, ({ hostIP = "", hostPort, protocol = "" }, at) => {
      if (hostPort === undefined) return;
      const key = `${protocol}/${hostIP}/${hostPort}`;
      if (taken.has(key)) at.at("hostPort").duplicate(key);
      taken.add(key);
    });
  });
}

export function validateHostPorts(spec: PodSpec, problems: Problems): void {
  if (spec.hostNetwork !== true) return;
  problems.at("containers").each(spec.containers, ({ ports }, containerAt) => {
    containerAt.at("ports").each(ports, ({ containerPort, hostPort = containerPort }, at) => {
      if (hostPort !== containerPort)
        at.at("hostPort").invalid(hostPort, "must match `containerPort` when `hostNetwork` is true");
    });
  });
}

export function validateDnsConfig({ dnsConfig, dnsPolicy }: PodSpec, problems: Problems): void {
  if (dnsConfig === undefined) {
    if (dnsPolicy === "None") problems.required("must provide `dnsConfig` when `dnsPolicy` is None");
    return;
  }
  const { nameservers = [], options, searches = [] } = dnsConfig;
  const at = { nameservers: problems.at("nameservers"), searches: problems.at("searches") };
  if (dnsPolicy === "None" && nameservers.length === 0)
    return at.nameservers.required("must provide at least one DNS nameserver when `dnsPolicy` is None");
  if (nameservers.length > nameserversMax)
    at.nameservers.invalid(nameservers, `must not have more than ${nameserversMax} nameservers`);
  at.nameservers.each(nameservers, (address, addressAt) => addressAt.optionalText(address, ipProblems));
  if (searches.length > searchesMax)
    at.searches.invalid(searches, `must not have more than ${searchesMax} search paths`);
  if (searches.join(" ").length > searchListLengthMax)
    at.searches.invalid(
      searches,
      `must not have more than ${searchListLengthMax} characters (including spaces) in the search list`,
    );
  at.searches.each(searches, (search, searchAt) => {
    if (search !== ".") searchAt.optionalText(search.replace(/\.$/, ""), searchDomainProblems);
  });
  problems.at("options").each(options, ({ name }, optionAt) => {
    if (name === undefined) optionAt.required("must not be empty");
  });
}

/** A DNS subdomain in which underscores are allowed. */
function searchDomainProblems(domain: string): string[] {
  const problems = domain.length > searchLengthMax ? [`must be no more than ${searchLengthMax} characters`] : [];
  if (searchDomain.test(domain)) return problems;
  const text =
    "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '_', '-' or '.', and must start and end with an alphanumeric character";
  return [...problems, `${text} (e.g. 'example.com', regex used for validation is '${searchPattern}')`];
}

export function validateHostAliases({ hostAliases }: PodSpec, problems: Problems): void {
  problems.each(hostAliases, ({ hostnames, ip }, at) => {
    at.at("ip").optionalText(ip, ipProblems);
    at.at("hostnames").each(hostnames, (name, nameAt) => nameAt.optionalText(name, dnsSubdomainProblems));
  });
}

export function validateHostnameOverride(spec: PodSpec, at: Problems): void {
  const name = spec.hostnameOverride;
  if (name === undefined) return;
  for (const field of ["setHostnameAsFQDN", "hostNetwork"] as const)
    if (spec[field] === true) at.forbidden(`may not be specified when ${field} is true`);
  if (name.length > hostnameOverrideLengthMax) at.tooLong(hostnameOverrideLengthMax);
  at.optionalText(name, dnsSubdomainProblems);
}
