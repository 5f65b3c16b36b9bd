// The strategy of Endpoints.
import { ipFamily } from "@keelson/base";
import type { Endpoints } from "../../gen/core-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, joinedUpTo, nameOf, none, printer } from "../../tables/printer.ts";
import { portNumberProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";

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
  printer: endpointsPrinter,
});

function validateEndpoints(endpoints: Endpoints, problems: Problems): void {
  for (const [index, subset] of (endpoints.subsets ?? []).entries()) {
    const at = problems.at("subsets").index(index);
    if ((subset.addresses ?? []).length === 0 && (subset.notReadyAddresses ?? []).length === 0)
      at.required("must specify `addresses` or `notReadyAddresses`");
    for (const field of ["addresses", "notReadyAddresses"] as const)
      for (const [item, address] of (subset[field] ?? []).entries())
        if (ipFamily(address.ip) === undefined)
          at.at(field)
            .index(item)
            .at("ip")
            .invalid(address.ip, "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)");
    for (const [item, port] of (subset.ports ?? []).entries()) {
      const inside = at.at("ports").index(item);
      if ((port.name ?? "") === "" && (subset.ports ?? []).length > 1) inside.at("name").required();
      inside.at("port").invalidAll(port.port, portNumberProblems(port.port));
      inside.at("protocol").oneOf(port.protocol, ["SCTP", "TCP", "UDP"]);
    }
  }
}
