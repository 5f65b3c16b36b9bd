// The cluster IPs, IP families and node ports of a Service before allocation: which of them an update keeps, whether the
// requested ones agree, and which families the Service gets. A cluster has IPv4 addresses only.
import type { Service, ServiceSpec } from "../../../gen/core-v1.ts";
import { type Draft, draftOf, jsonEqual } from "../../../object/json.ts";
import { ipProblems } from "../../../validation/addresses.ts";
import type { Problems } from "../../../validation/problems.ts";
import { hasHealthCheck, isHeadless, needsNodePorts } from "./service-types.ts";

const families = ["IPv4", "IPv6"];
const policies = ["PreferDualStack", "RequireDualStack", "SingleStack"];
const addressFields = ["clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy"] as const;

/** The Service with all that is known before allocation. Nothing may be allocated if `problems` gets an entry. */
export function prepareServiceAllocation(service: Service, old: Service | undefined, problems: Problems): Service {
  const spec = draftOf(service.spec ?? {});
  const was = old?.spec?.type === "ExternalName" ? undefined : old?.spec;
  if (was !== undefined) keepAllocated(spec, was);
  // `clusterIP` is the first of `clusterIPs`. A client that changes only the former does not know the latter.
  const isListStale =
    was !== undefined && spec.clusterIP !== was.clusterIP && jsonEqual(spec.clusterIPs, was.clusterIPs);
  if (isListStale) delete spec.clusterIPs;
  if (spec.clusterIP !== undefined) spec.clusterIPs ??= [spec.clusterIP];

  const isUnchanged =
    was !== undefined &&
    needsNoAddress(spec) === needsNoAddress(was) &&
    addressFields.every((field) => jsonEqual(spec[field], was[field]));
  if (spec.type !== "ExternalName" && !isUnchanged) {
    const at = problems.at("spec");
    spec.ipFamilyPolicy ??= was?.ipFamilyPolicy ?? (needsNoAddress(spec) ? "RequireDualStack" : "SingleStack");
    validateRequest(spec, at);
    if (problems.found.length === 0) selectFamilies(spec, was, at);
    if (problems.found.length === 0 && was?.clusterIP !== undefined && spec.clusterIP !== was.clusterIP)
      at.at("clusterIPs").index(0).invalid(spec.clusterIPs, "may not change once set");
  }
  return { ...service, spec };
}

/** An update that omits an allocated value keeps it. Node ports are matched by the name of their port. */
function keepAllocated(spec: Draft<ServiceSpec>, was: ServiceSpec): void {
  if (spec.type === "ExternalName") return;
  if (was.clusterIP !== undefined) spec.clusterIP ??= was.clusterIP;
  if (was.clusterIPs !== undefined) spec.clusterIPs ??= [...was.clusterIPs];
  if (hasHealthCheck(spec) && was.healthCheckNodePort !== undefined)
    spec.healthCheckNodePort ??= was.healthCheckNodePort;
  if (!needsNodePorts(spec) || !needsNodePorts(was)) return;
  const requested = new Set(spec.ports?.map(({ nodePort }) => nodePort));
  const held = new Map(was.ports?.map(({ name, nodePort }) => [name, nodePort]));
  for (const port of spec.ports ?? []) {
    const nodePort = held.get(port.name);
    if (nodePort !== undefined && !requested.has(nodePort)) port.nodePort ??= nodePort;
  }
}

/** The cluster gives such a Service neither an IP nor endpoints, so it may have any family. */
function needsNoAddress(spec: ServiceSpec): boolean {
  return isHeadless(spec) && spec.selector === undefined;
}

function familyOf(address: string): string {
  return address.includes(":") ? "IPv6" : "IPv4";
}

function validateRequest(spec: ServiceSpec, at: Problems): void {
  const { clusterIP, clusterIPs = [], ipFamilies = [] } = spec;
  const listAt = at.at("clusterIPs");
  if (clusterIP !== clusterIPs[0])
    listAt.invalid(
      clusterIPs,
      clusterIP === undefined
        ? "must be empty when `clusterIP` is not specified"
        : "first value must match `clusterIP`",
    );
  const seen = new Set<string>();
  at.at("ipFamilies").each(ipFamilies, (family, familyAt) => {
    familyAt.optionalOneOf(family, families);
    familyAt.unique(family, seen);
  });
  at.at("ipFamilyPolicy").optionalOneOf(spec.ipFamilyPolicy, policies);

  const isNone = clusterIPs[0] === "None";
  if (isNone && clusterIPs.length > 1) listAt.invalid(clusterIPs, "'None' must be the first and only value");
  if (clusterIPs.length > families.length) listAt.invalid(clusterIPs, "may only hold up to 2 values");
  if (isNone) return;
  listAt.each(clusterIPs, (address, addressAt) => addressAt.optionalText(address, ipProblems));
  if (clusterIPs.some((address) => ipProblems(address).length > 0)) return;
  if (new Set(clusterIPs.map(familyOf)).size < clusterIPs.length)
    listAt.invalid(clusterIPs, "may specify no more than one IP for each IP family");
  for (const [index, address] of clusterIPs.entries()) {
    const family = ipFamilies[index] ?? "";
    if (families.includes(family) && family !== familyOf(address))
      listAt.index(index).invalid(address, `expected an ${family} value as indicated by \`ipFamilies[${index}]\``);
  }
}

function selectFamilies(spec: Draft<ServiceSpec>, was: ServiceSpec | undefined, at: Problems): void {
  const { clusterIPs = [], ipFamilyPolicy: policy } = spec;
  let selected = spec.ipFamilies ?? [];
  const policyAt = at.at("ipFamilyPolicy");
  if (policy === "SingleStack") {
    if (jsonEqual(selected, was?.ipFamilies)) selected = selected.slice(0, 1);
    const needsBoth = "must be 'RequireDualStack' or 'PreferDualStack' when multiple";
    if (clusterIPs.length > 1) policyAt.invalid(policy, `${needsBoth} cluster IPs are specified`);
    if (selected.length > 1) policyAt.invalid(policy, `${needsBoth} IP families are specified`);
  }
  for (const [index, address] of clusterIPs.entries())
    if (index >= selected.length && familyOf(address) === "IPv6")
      at.at("clusterIPs").index(index).invalid(clusterIPs, "IPv6 is not configured on this cluster");
  if (at.found.length > 0) return;

  const [primary = "IPv4"] = selected;
  if (needsNoAddress(spec)) {
    spec.ipFamilies =
      policy === "SingleStack" ? [primary] : [primary, ...families.filter((other) => other !== primary)];
    return;
  }
  if (policy === "RequireDualStack") policyAt.invalid(policy, "this cluster is not configured for dual-stack services");
  if (selected.includes("IPv6"))
    at.at("ipFamilies").index(selected.indexOf("IPv6")).invalid("IPv6", "not configured on this cluster");
  spec.ipFamilies = [primary];
}
