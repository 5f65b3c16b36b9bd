// The strategy of EndpointSlice.
import { ipFamily } from "@keelson/base";
import type { Endpoint, EndpointSlice } from "../../gen/discovery-v1.ts";
import { type Draft, jsonEqual } from "../../object/json.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, joinedUpTo, nameOf, printer, unset } from "../../tables/printer.ts";
import { canonicalIpProblems, ipProblems } from "../../validation/addresses.ts";
import {
  dnsLabelProblems,
  dnsSubdomainProblems,
  labelKeyProblems,
  labelValueProblems,
} from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";

const endpointsMax = 1000;
const endpointAddressesMax = 100;
const portsMax = 20_000;
const hintsMax = 8;

const endpointSlicePrinter = printer<EndpointSlice>(
  ["Name", "AddressType", "Ports", "Endpoints", "Age"],
  (slice, nowMs) => {
    const ports = (slice.ports ?? []).map((port) => (port.port === undefined ? (port.name ?? "*") : String(port.port)));
    const addresses = slice.endpoints.flatMap((endpoint) => endpoint.addresses);
    return [
      nameOf(slice),
      slice.addressType,
      joinedUpTo(ports, 3, unset),
      joinedUpTo(addresses, 3, unset),
      ageOf(slice, nowMs),
    ];
  },
);

export const endpointSliceStrategy = defineStrategy<EndpointSlice>({
  hasGeneration: true,
  defaults({ ports }) {
    for (const port of ports ?? []) {
      port.name ??= "";
      port.protocol ??= "TCP";
    }
  },
  onCreate: dropTopology,
  onUpdate(slice, old) {
    if (!jsonEqual(slice.endpoints, old.endpoints)) dropTopology(slice);
    // Labels say which Service a slice belongs to, so they count as its spec.
    if (!jsonEqual(slice.metadata.labels, old.metadata.labels))
      slice.metadata.generation = (old.metadata.generation ?? 0) + 1;
  },
  validate: validateEndpointSlice,
  validateUpdate: (slice, old, problems) => problems.at("addressType").immutable(slice.addressType, old.addressType),
  warnings: ({ addressType }, old) =>
    old === undefined && addressType === "FQDN" ? ["spec.addressType: FQDN endpoints are deprecated"] : [],
  printer: endpointSlicePrinter,
});

/** Only the removed v1beta1 API could write this field. */
function dropTopology({ endpoints }: Draft<EndpointSlice>): void {
  for (const endpoint of endpoints ?? []) delete endpoint.deprecatedTopology;
}

function validateEndpointSlice({ addressType, endpoints, ports }: EndpointSlice, problems: Problems): void {
  problems.at("addressType").oneOf(addressType, ["FQDN", "IPv4", "IPv6"]);
  if ((endpoints ?? []).length > endpointsMax) problems.at("endpoints").tooMany(endpoints.length, endpointsMax);
  else problems.at("endpoints").each(endpoints, (endpoint, at) => validateEndpoint(endpoint, addressType, at));
  const count = (ports ?? []).length;
  if (count > portsMax) return problems.at("ports").tooMany(count, portsMax);
  const names = new Set<string>();
  problems.at("ports").each(ports, ({ name = "", protocol, appProtocol }, at) => {
    at.at("name").optionalText(name || undefined, dnsLabelProblems);
    at.at("name").unique(name, names);
    at.at("protocol").optionalOneOf(protocol, ["SCTP", "TCP", "UDP"]);
    at.at("appProtocol").optionalText(appProtocol, labelKeyProblems);
  });
}

/** Which special addresses are allowed depends on the server: see `validateEndpointAddresses`. */
function validateEndpoint({ addresses, hostname, nodeName, hints }: Endpoint, addressType: string, at: Problems): void {
  const listAt = at.at("addresses");
  const count = (addresses ?? []).length;
  if (count === 0) listAt.required("must contain at least 1 address");
  if (count > endpointAddressesMax) listAt.tooMany(count, endpointAddressesMax);
  listAt.each(addresses, (address, addressAt) => {
    if (addressType === "FQDN") addressAt.requiredText(address, domainProblems);
    if (addressType !== "IPv4" && addressType !== "IPv6") return;
    const malformed = addressType === "IPv4" ? ipProblems(address) : canonicalIpProblems(address);
    addressAt.invalidAll(address, malformed);
    if (malformed.length === 0 && `IPv${ipFamily(address)}` !== addressType)
      listAt.invalid(address, `must be an ${addressType} address`);
  });
  at.at("hostname").optionalText(hostname, dnsLabelProblems);
  at.at("nodeName").optionalText(nodeName, dnsSubdomainProblems);
  for (const [field, rule] of [
    ["forZones", labelValueProblems],
    ["forNodes", dnsSubdomainProblems],
  ] as const) {
    const [list = [], hintsAt, names] = [hints?.[field], at.at("hints").at(field), new Set<string>()];
    if (list.length > hintsMax) hintsAt.tooMany(list.length, hintsMax);
    hintsAt.each(list, ({ name }, hintAt) => {
      hintAt.at("name").unique(name, names);
      hintAt.at("name").optionalText(name, rule);
    });
  }
}

function domainProblems(address: string): string[] {
  const name = address.replace(/\.$/, "");
  const problems = dnsSubdomainProblems(name);
  if (problems.length > 0) return problems;
  if (!name.includes(".")) return ["should be a domain with at least two segments separated by dots"];
  return name.split(".").flatMap(dnsLabelProblems);
}
