// The strategy of Endpoints.
import type { EndpointAddress, Endpoints } from "../../gen/core-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, joinedUpTo, nameOf, none, printer } from "../../tables/printer.ts";
import { ipProblems, ipWarnings } from "../../validation/addresses.ts";
import {
  dnsLabelProblems,
  dnsSubdomainProblems,
  labelKeyProblems,
  portNumberProblems,
} from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";

const addressLists = ["addresses", "notReadyAddresses"] as const;

const endpointsPrinter = printer<Endpoints>(["Name", "Endpoints", "Age"], (endpoints, nowMs) => {
  const all = (endpoints.subsets ?? []).flatMap(({ addresses = [], ports = [] }) =>
    ports.length === 0
      ? addresses.map((address) => address.ip)
      : ports.flatMap((port) =>
          addresses.map((address) =>
            address.ip.includes(":") ? `[${address.ip}]:${port.port}` : `${address.ip}:${port.port}`,
          ),
        ),
  );
  return [nameOf(endpoints), joinedUpTo(all, 3, none), ageOf(endpoints, nowMs)];
});

export const endpointsStrategy = defineStrategy<Endpoints>({
  allowCreateOnUpdate: true,
  defaults({ subsets }) {
    for (const subset of subsets ?? []) for (const port of subset.ports ?? []) port.protocol ||= "TCP";
  },
  validate: validateEndpoints,
  warnings: addressWarnings,
  printer: endpointsPrinter,
});

function validateEndpoints({ subsets }: Endpoints, problems: Problems): void {
  problems.at("subsets").each(subsets, (subset, at) => {
    if (addressLists.every((list) => subset[list] === undefined))
      at.required("must specify `addresses` or `notReadyAddresses`");
    for (const list of addressLists) at.at(list).each(subset[list], validateAddress);
    at.at("ports").each(subset.ports, ({ name, port, protocol, appProtocol }, portAt) => {
      if (name !== undefined || subset.ports?.length !== 1) portAt.at("name").requiredText(name, dnsLabelProblems);
      portAt.at("port").invalidAll(port, portNumberProblems(port));
      portAt.at("protocol").oneOf(protocol, ["SCTP", "TCP", "UDP"]);
      portAt.at("appProtocol").optionalText(appProtocol, labelKeyProblems);
    });
  });
}

/** Which special addresses are allowed depends on the server: see `validateEndpointAddresses`. */
function validateAddress({ ip, hostname, nodeName }: EndpointAddress, at: Problems): void {
  at.at("ip").optionalText(ip, ipProblems);
  at.at("hostname").optionalText(hostname, dnsLabelProblems);
  at.at("nodeName").optionalText(nodeName, dnsSubdomainProblems);
}

function addressWarnings({ subsets = [] }: Endpoints): string[] {
  return subsets.flatMap((subset, index) =>
    addressLists.flatMap((list) =>
      (subset[list] ?? []).flatMap(({ ip }, item) => ipWarnings(ip, `subsets[${index}].${list}[${item}].ip`)),
    ),
  );
}

/** On the Endpoints `kubernetes`, if those are IPv6: the API servers' IPv4 addresses as `host:port`, separated by commas. */
export const ipv4ServersAnnotation = "keelson.dev/ipv4-servers";
