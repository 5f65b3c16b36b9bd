// The strategy of APIService.
import type { APIService } from "../../gen/apiregistration-v1.ts";
import { clientMetadata } from "../../strategies/status-update.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import {
  dns1035LabelProblems,
  dnsSubdomainProblems,
  pathSegmentProblems,
  portNumberProblems,
} from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";

const groupPriorityMax = 20_000;
const versionPriorityMax = 1000;

const apiServicePrinter = printer<APIService>(["Name", "Service", "Available", "Age"], (entry, nowMs) => {
  const service = entry.spec?.service;
  const available = entry.status?.conditions?.find((condition) => condition.type === "Available");
  const text =
    available === undefined
      ? "Unknown"
      : available.status === "True"
        ? "True"
        : `${available.status} (${available.reason ?? ""})`;
  return [
    nameOf(entry),
    service === undefined ? "Local" : `${service.namespace ?? ""}/${service.name ?? ""}`,
    text,
    ageOf(entry, nowMs),
  ];
});

export const apiServiceStrategy = defineStrategy<APIService>({
  allowUnconditionalUpdate: false,
  defaults({ spec }) {
    if (spec?.service !== undefined) spec.service.port ??= 443;
  },
  nameProblems: pathSegmentProblems,
  statusKeeps: clientMetadata,
  validate: validateApiService,
  validateStatus: ({ status }, _old, problems) =>
    problems
      .at("status.conditions")
      .each(status?.conditions, (condition, at) =>
        at.at("status").optionalOneOf(condition.status, ["True", "False", "Unknown"]),
      ),
  printer: apiServicePrinter,
});

function validateApiService({ metadata, spec }: APIService, problems: Problems): void {
  const { group = "", version = "", groupPriorityMinimum = 0, versionPriority = 0, service, caBundle } = spec ?? {};
  const at = problems.at("spec");
  const name = `${version}.${group}`;
  for (const field of ["generateName", "name"] as const)
    if (metadata[field] !== undefined && metadata[field] !== name)
      problems.at("metadata").at(field).invalid(metadata[field], `must be \`spec.version+"."+spec.group\`: "${name}"`);
  if (group !== "") at.at("group").optionalText(group, dnsSubdomainProblems);
  else if (version !== "v1") at.at("group").required("only v1 may have an empty group and it better be legacy kube");
  at.at("version").optionalText(version, dns1035LabelProblems);
  if (groupPriorityMinimum <= 0 || groupPriorityMinimum > groupPriorityMax)
    at.at("groupPriorityMinimum").invalid(groupPriorityMinimum, `must be positive and less than ${groupPriorityMax}`);
  if (versionPriority <= 0 || versionPriority > versionPriorityMax)
    at.at("versionPriority").invalid(versionPriority, `must be positive and less than ${versionPriorityMax}`);

  const isInsecure = spec?.insecureSkipTLSVerify === true;
  if (service === undefined) {
    if (caBundle !== undefined) at.at("caBundle").invalid("<bytes>", "local APIs may not have a caBundle");
    if (isInsecure)
      at.at("insecureSkipTLSVerify").invalid(true, "local APIServices may not have insecureSkipTLSVerify");
    return;
  }
  at.at("service.name").requiredText(service.name);
  at.at("service.namespace").requiredText(service.namespace);
  for (const problem of portNumberProblems(service.port ?? 443))
    at.at("service.port").invalid(service.port, `port is not valid: ${problem}`);
  if (isInsecure && caBundle !== undefined)
    at.at("insecureSkipTLSVerify").invalid(true, "may not be true if caBundle is present");
}
