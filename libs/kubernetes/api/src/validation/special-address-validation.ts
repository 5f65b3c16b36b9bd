// Special addresses that Services and endpoints may not use (upstream's ValidateNonSpecialIP). On an update only new
// addresses are checked, so an object that an earlier release stored can still be changed and deleted.
import type { Endpoints } from "../gen/core-v1.ts";
import type { EndpointSlice } from "../gen/discovery-v1.ts";
import { type SpecialRange, specialRangeOf } from "../values/ip-address.ts";
import type { Problems } from "./problems.ts";

/** An address and the field that holds it. */
type AddressField = readonly [path: string, address: string];

const reasons: Readonly<Record<SpecialRange, (address: string) => string>> = {
  unspecified: (address) => `may not be unspecified (${address})`,
  loopback: () => "may not be in the loopback range (127.0.0.0/8, ::1/128)",
  "link-local": () => "may not be in the link-local range (169.254.0.0/16, fe80::/10)",
  "link-local multicast": () => "may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)",
};

export function specialAddressProblems(address: string): string[] {
  const range = specialRangeOf(address);
  return range === undefined ? [] : [reasons[range](address)];
}

export type EndpointAddressOptions = {
  /** Undefined on create. */
  readonly old: Endpoints | EndpointSlice | undefined;
  readonly allowLoopback: boolean;
};

/** Checks the addresses of an Endpoints object or an EndpointSlice. */
export function validateEndpointAddresses(
  object: Endpoints | EndpointSlice,
  { old, allowLoopback }: EndpointAddressOptions,
  problems: Problems,
): void {
  const stored = new Set(old === undefined ? [] : addressFields(old).map(([, address]) => address));
  for (const [path, address] of addressFields(object)) {
    const range = stored.has(address) ? undefined : specialRangeOf(address);
    if (range === undefined || (range === "loopback" && allowLoopback)) continue;
    problems.elsewhere(path).invalid(address, reasons[range](address));
  }
}

function addressFields(object: Endpoints | EndpointSlice): readonly AddressField[] {
  if ("addressType" in object)
    return (object.addressType === "FQDN" ? [] : (object.endpoints ?? [])).flatMap(({ addresses }, index) =>
      addresses.map((address, item): AddressField => [`endpoints[${index}].addresses[${item}]`, address]),
    );
  return (object.subsets ?? []).flatMap((subset, index) =>
    (["addresses", "notReadyAddresses"] as const).flatMap((field) =>
      (subset[field] ?? []).map(({ ip }, item): AddressField => [`subsets[${index}].${field}[${item}].ip`, ip]),
    ),
  );
}
