// The cluster IPs, IP families and node ports of a Service before allocation: which of them an update keeps, whether the
// requested ones agree, and which families the Service gets.
import type { Service, ServiceSpec } from "../../../gen/core-v1.ts";
import { type Draft, draftOf, jsonEqual } from "../../../object/json.ts";
import { ipProblems } from "../../../validation/addresses.ts";
import type { Problems } from "../../../validation/problems.ts";
import { hasHealthCheck, isHeadless, needsNodePorts } from "./service-types.ts";

const families = ["IPv4", "IPv6"];
const policies = ["PreferDualStack", "RequireDualStack", "SingleStack"];
const addressFields = ["clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy"] as const;

/**
 * The Service with all that is known before allocation. Nothing may be allocated if `problems` gets an entry.
 * `configured`: the families of the cluster's Service ranges, the primary one first.
 */
export function prepareServiceAllocation(
  service: Service,
  old: Service | undefined,
  problems: Problems,
  configured: readonly string[] = ["IPv4"],
): Service {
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
    if (problems.found.length === 0) {
      if (was !== undefined) releaseSecondary(spec, was, at);
      selectFamilies(spec, configured, at);
    }
    if (problems.found.length === 0 && was !== undefined) validateKept(spec, was, at);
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

/** Only a change of the policy to SingleStack releases the secondary address, and it needs no other change. */
function releaseSecondary(spec: Draft<ServiceSpec>, was: ServiceSpec, at: Problems): void {
  const policy = spec.ipFamilyPolicy;
  for (const [field, what] of [
    ["clusterIPs", "cluster IP"],
    ["ipFamilies", "IP family"],
  ] as const) {
    const [now, before = []] = [spec[field], was[field]];
    if (now === undefined || before.length < 2) continue;
    if (policy === "SingleStack" && jsonEqual(now, before)) spec[field] = now.slice(0, 1);
    else if (policy !== "SingleStack" && now.length === 1)
      at.at("ipFamilyPolicy").invalid(policy, `must be 'SingleStack' to release the secondary ${what}`);
  }
}

function selectFamilies(spec: Draft<ServiceSpec>, configured: readonly string[], at: Problems): void {
  const { clusterIPs = [], ipFamilies = [], ipFamilyPolicy: policy } = spec;
  const policyAt = at.at("ipFamilyPolicy");
  if (policy === "SingleStack") {
    const needsBoth = "must be 'RequireDualStack' or 'PreferDualStack' when multiple";
    if (clusterIPs.length > 1) policyAt.invalid(policy, `${needsBoth} cluster IPs are specified`);
    if (ipFamilies.length > 1) policyAt.invalid(policy, `${needsBoth} IP families are specified`);
  }
  const selected = [...ipFamilies];
  for (const [index, address] of clusterIPs.entries()) {
    if (index < ipFamilies.length || address === "None") continue;
    const family = familyOf(address);
    if (configured.includes(family)) selected.push(family);
    else at.at("clusterIPs").index(index).invalid(clusterIPs, `${family} is not configured on this cluster`);
  }
  if (at.found.length > 0) return;

  const available = needsNoAddress(spec) ? [...configured, ...families] : configured;
  if (policy === "RequireDualStack" && available.length < 2)
    policyAt.invalid(policy, "this cluster is not configured for dual-stack services");
  for (const [index, family] of selected.entries())
    if (!available.includes(family)) at.at("ipFamilies").index(index).invalid(family, "not configured on this cluster");
  spec.ipFamilies = [...new Set([...selected, ...available])].slice(0, policy === "SingleStack" ? 1 : 2);
}

function validateKept({ clusterIPs = [] }: ServiceSpec, was: ServiceSpec, at: Problems): void {
  const before = was.clusterIPs ?? (was.clusterIP === undefined ? [] : [was.clusterIP]);
  const changed = clusterIPs.findIndex((address, index) => address !== (before[index] ?? address));
  if (changed >= 0) at.at("clusterIPs").index(changed).invalid(clusterIPs, "may not change once set");
}
