// The strategy of IPAddress.
import type { IPAddress } from "../../gen/networking-v1.ts";
import { resourceId } from "../../plan/resource-type.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, none, printer } from "../../tables/printer.ts";
import { canonicalIpProblems } from "../../validation/addresses.ts";
import { dnsSubdomainProblems, pathSegmentProblems } from "../../validation/names.ts";

const ipAddressPrinter = printer<IPAddress>(["Name", "ParentRef", "Age"], (address, nowMs) => {
  const { group = "", resource = "", namespace = "", name = "" } = address.spec?.parentRef ?? {};
  const place = [resourceId({ group, resource }).toLowerCase(), namespace, name];
  const parent = address.spec?.parentRef === undefined ? none : place.filter((part) => part !== "").join("/");
  return [nameOf(address), parent, ageOf(address, nowMs)];
});

export const ipAddressStrategy = defineStrategy<IPAddress>({
  nameProblems: canonicalIpProblems,
  validate({ spec }, problems) {
    const at = problems.at("spec").at("parentRef");
    if (spec?.parentRef === undefined) return at.required();
    const { group = "", resource, name, namespace } = spec.parentRef;
    if (group !== "") at.at("group").invalidAll(group, dnsSubdomainProblems(group));
    at.at("resource").requiredText(resource, pathSegmentProblems);
    at.at("name").requiredText(name, pathSegmentProblems);
    at.at("namespace").optionalText(namespace, pathSegmentProblems);
  },
  validateUpdate: ({ spec }, old, problems) =>
    problems.at("spec").at("parentRef").immutable(spec?.parentRef, old.spec?.parentRef),
  printer: ipAddressPrinter,
});
