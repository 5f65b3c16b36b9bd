// Validation of what a pod's status says about its resource claims and devices.
import type { Container, ContainerStatus, PodSpec, PodStatus } from "../../../gen/core-v1.ts";
import { dnsLabelProblems, dnsSubdomainProblems } from "../../../validation/names.ts";
import type { Problems } from "../../../validation/problems.ts";
import type { containerLists } from "./well-known.ts";

export function validateClaimStatuses(status: PodStatus, spec: PodSpec, problems: Problems): void {
  if (status.resourceClaimStatuses !== undefined) {
    const declared = new Set(spec.resourceClaims?.map(({ name }) => name));
    const seen = new Set<string>();
    problems.at("resourceClaimStatuses").each(status.resourceClaimStatuses, ({ name, resourceClaimName }, at) => {
      if (!declared.has(name)) at.at("name").invalid(name, "must match the name of an entry in `spec.resourceClaims`");
      if (seen.has(name)) at.at("name").duplicate(name);
      seen.add(name);
      at.at("name").optionalText(resourceClaimName, dnsSubdomainProblems);
    });
  }
  validateExtendedClaim(status, spec, problems.at("extendedResourceClaimStatus"));
}

function validateExtendedClaim(
  { extendedResourceClaimStatus: claim }: PodStatus,
  spec: PodSpec,
  problems: Problems,
): void {
  if (claim === undefined) return;
  const containers = new Map([...(spec.initContainers ?? []), ...spec.containers].map((each) => [each.name, each]));
  const seen = new Set<string>();
  if ((claim.requestMappings ?? []).length === 0)
    problems.at("requestMappings").required("at least one request mapping is required");
  problems.at("requestMappings").each(claim.requestMappings, (mapping, at) => {
    const { containerName, requestName, resourceName } = mapping;
    const container = containers.get(containerName);
    if (container === undefined)
      at.at("containerName").invalid(
        containerName,
        "must match the name of an entry in spec.initContainers.name or spec.containers.name",
      );
    else if (container.resources?.requests?.[resourceName] === undefined)
      at.at("resourceName").invalid(
        resourceName,
        "must match the extended resource name of an entry in spec.initContainers.resources.requests or spec.containers.resources.requests",
      );
    problems.at("requestName").optionalText(requestName, dnsLabelProblems);
    const key = JSON.stringify([containerName, resourceName, requestName]);
    if (seen.has(key))
      for (const field of ["containerName", "resourceName", "requestName"] as const)
        at.at(field).duplicate(mapping[field]);
    seen.add(key);
  });
  problems.at("resourceClaimName").requiredText(claim.resourceClaimName, dnsSubdomainProblems);
}

export function validateResourceHealth(
  { allocatedResourcesStatus: statuses, name: containerName }: ContainerStatus,
  { spec, list }: { readonly spec: PodSpec; readonly list: (typeof containerLists)[number] },
  problems: Problems,
): void {
  if (statuses === undefined) return;
  if (list === "ephemeralContainers") return problems.forbidden("must not be specified in container status");
  const container = spec[list]?.find(({ name }) => name === containerName);
  problems.each(statuses, ({ name, resources }, at) => {
    if (container !== undefined) at.at("name").optionalText(name, () => allocatedNameProblems(name, container));
    const seen = new Set<string>();
    at.at("resources").each(resources, ({ health = "", resourceID }, resourceAt) => {
      resourceAt.at("health").optionalOneOf(health, ["Healthy", "Unhealthy", "Unknown"]);
      if (seen.has(resourceID)) resourceAt.at("resourceID").duplicate(resourceID);
      seen.add(resourceID);
    });
  });
}

function allocatedNameProblems(name: string, { resources = {} }: Container): string[] {
  if (!name.startsWith("claim:"))
    return resources.requests?.[name] === undefined ? ["must match one of the container's resource requests"] : [];
  const claims = resources.claims?.map(
    (claim) => `claim:${claim.name}${claim.request === undefined ? "" : `/${claim.request}`}`,
  );
  if (claims?.includes(name) === true) return [];
  return [
    "must match one of the container's resource claims in a format 'claim:<claimName>/<request>' or 'claim:<claimName>' if request is empty",
  ];
}
