// The strategy of EndpointSlice.
import { ipFamily } from "@keelson/base";
import type { EndpointSlice } from "../../gen/discovery-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, joinedUpTo, nameOf, printer, unset } from "../../tables/printer.ts";
import type { Problems } from "../../validation/problems.ts";

const endpointsMax = 1000;

const endpointAddressesMax = 100;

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
  validate: validateEndpointSlice,
  validateUpdate: validateEndpointSliceUpdate,
  printer: endpointSlicePrinter,
});

function validateEndpointSlice(slice: EndpointSlice, problems: Problems): void {
  problems.at("addressType").oneOf(slice.addressType, ["FQDN", "IPv4", "IPv6"]);
  const endpoints = slice.endpoints ?? [];
  if (endpoints.length > endpointsMax) problems.at("endpoints").tooMany(endpoints.length, endpointsMax);
  for (const [index, endpoint] of endpoints.entries()) {
    const at = problems.at("endpoints").index(index).at("addresses");
    if (endpoint.addresses.length === 0) at.required("must contain at least 1 address");
    if (endpoint.addresses.length > endpointAddressesMax) at.tooMany(endpoint.addresses.length, endpointAddressesMax);
    for (const [item, address] of endpoint.addresses.entries()) {
      if (slice.addressType === "IPv4" && ipFamily(address) !== 4)
        at.index(item).invalid(address, "must be a valid IPv4 address");
      if (slice.addressType === "IPv6" && ipFamily(address) !== 6)
        at.index(item).invalid(address, "must be a valid IPv6 address");
    }
  }
}

function validateEndpointSliceUpdate(slice: EndpointSlice, old: EndpointSlice, problems: Problems): void {
  problems.at("addressType").immutable(slice.addressType, old.addressType);
}
