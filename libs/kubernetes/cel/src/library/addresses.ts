// `ip("10.0.0.1")` and `cidr("10.0.0.0/8")`.
import { scanCost } from "../cost/size.ts";
import { fail } from "../runtime/failure.ts";
import { Opaque } from "../runtime/value.ts";
import { type Address, formatAddress, maskAddress, parseAddress, widthOf } from "./address-bits.ts";
import { type Costs, global, member, type Overload, scans } from "./overload.ts";

const ipType = "net.IP";
const cidrType = "net.CIDR";

class Ip extends Opaque {
  readonly typeName = ipType;
  readonly address: Address;
  constructor(address: Address) {
    super();
    this.address = address;
  }
  get identity(): string {
    return formatAddress(this.address);
  }
}

class Cidr extends Opaque {
  readonly typeName = cidrType;
  readonly address: Address;
  readonly length: number;
  constructor(address: Address, length: number) {
    super();
    this.address = address;
    this.length = length;
  }
  get identity(): string {
    return `${formatAddress(this.address)}/${this.length}`;
  }
  has({ address }: Ip | Cidr): boolean {
    return (
      address.family === this.address.family &&
      maskAddress(address, this.length).bits === maskAddress(this.address, this.length).bits
    );
  }
  covers(inner: Cidr): boolean {
    return inner.length >= this.length && this.has(inner);
  }
}

export function addresses(): readonly Overload[] {
  const within = (...ranges: readonly string[]): ((ip: Ip) => boolean) => {
    const parsed = ranges.map(cidrOf);
    return (ip) => parsed.some((range) => range.has(ip));
  };
  const isUnspecified = within("0.0.0.0/32", "::/128");
  const isLoopback = within("127.0.0.0/8", "::1/128");
  const isLinkLocalUnicast = within("169.254.0.0/16", "fe80::/10");
  const isLinkLocalMulticast = within("224.0.0.0/24", ...Array.from("0123456789abcdef", (flags) => `ff${flags}2::/16`));
  const special = [
    isUnspecified,
    isLoopback,
    isLinkLocalUnicast,
    within("224.0.0.0/4", "ff00::/8", "255.255.255.255/32"),
  ];
  const isGlobalUnicast = (ip: Ip): boolean => !special.some((test) => test(ip));
  return [
    global(`ip(string): ${ipType}`, ipOf, scans(0)),
    global("isIP(string): bool", (text: string) => parseAddress(text) !== undefined, scans(0)),
    global("ip.isCanonical(string): bool", (text: string) => ipOf(text).identity === text, scans(0, { passes: 2 })),
    global(`string(${ipType}): string`, ({ identity }: Ip) => identity),
    member(`family(${ipType}): int`, ({ address }: Ip) => BigInt(address.family)),
    ...Object.entries({ isUnspecified, isLoopback, isLinkLocalUnicast, isLinkLocalMulticast, isGlobalUnicast }).map(
      ([name, test]) => member(`${name}(${ipType}): bool`, test),
    ),
    global(`cidr(string): ${cidrType}`, cidrOf, scans(0)),
    global("isCIDR(string): bool", (text: string) => parseCidr(text) !== undefined, scans(0)),
    global(`string(${cidrType}): string`, ({ identity }: Cidr) => identity),
    member(
      `containsIP(${cidrType}, ${ipType}): bool`,
      (range: Cidr, ip: Ip) => range.has(ip),
      containment(false, false),
    ),
    member(
      `containsIP(${cidrType}, string): bool`,
      (range: Cidr, text: string) => range.has(ipOf(text)),
      containment(false, true),
    ),
    member(
      `containsCIDR(${cidrType}, ${cidrType}): bool`,
      (range: Cidr, inner: Cidr) => range.covers(inner),
      containment(true, false),
    ),
    member(
      `containsCIDR(${cidrType}, string): bool`,
      (range: Cidr, text: string) => range.covers(cidrOf(text)),
      containment(true, true),
    ),
    member(`ip(${cidrType}): ${ipType}`, ({ address }: Cidr) => new Ip(address)),
    member(
      `masked(${cidrType}): ${cidrType}`,
      ({ address, length }: Cidr) => new Cidr(maskAddress(address, length), length),
    ),
    member(`prefixLength(${cidrType}): int`, ({ length }: Cidr) => BigInt(length)),
  ];
}

/** Two prefixes are compared. An inner range is masked first, and a string is parsed first. */
function containment(isRange: boolean, isText: boolean): Costs {
  const cost = (prefixBytes: number, textLength: number): number =>
    scanCost(2 * prefixBytes) + (isRange ? scanCost(prefixBytes) + 1 : 0) + (isText ? scanCost(textLength) : 0);
  return {
    cost: (range: Cidr, text: string) => cost(Math.ceil(range.length / 8), text.length),
    estimate: (_, inner) => ({ cost: cost(16, inner.size.max) }),
  };
}

function ipOf(text: string): Ip {
  return new Ip(
    parseAddress(text) ?? fail(`IP Address ${JSON.stringify(text)} parse error during conversion from string`),
  );
}

function parseCidr(text: string): Cidr | undefined {
  const [, address = "", digits = ""] = /^([^/]+)\/(0|[1-9]\d{0,2})$/.exec(text) ?? [];
  const parsed = parseAddress(address);
  return parsed === undefined || Number(digits) > widthOf(parsed) ? undefined : new Cidr(parsed, Number(digits));
}

function cidrOf(text: string): Cidr {
  return parseCidr(text) ?? fail(`network address parse error during conversion from string: ${JSON.stringify(text)}`);
}
