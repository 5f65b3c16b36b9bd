// The nftables table that answers the segments of certain TCP connections with a reset. It names single connections, so
// it cannot block a new one, and they expire, so a proxy that dies leaves nothing in force.
import type { TcpEnd } from "@keelson/ports";
import { elementCommands } from "../policies/nft-table.ts";
import { addressesOf, prefixesOf, readAddress } from "../services/addresses.ts";
import { type Dialect, dialects } from "../services/nft/dialect.ts";
import type { LostConnection, NodePlaces } from "./lost-connections.ts";

export type Resets = {
  /** The nodes that are silent. The table notes which of their addresses still send. */
  readonly silent: readonly NodePlaces[];
  /** The surviving sockets of these connections are reset. */
  readonly lost: readonly LostConnection[];
  /** The nodes of these connections are back, and the sockets there are reset if the survivors were. */
  readonly returned: readonly LostConnection[];
};

export const resetTableName = "inet keelson-resets";
const table = resetTableName;
/** An address is spared for this long after its last segment: the probes are wrong about it. */
export const heardTimeoutMs = 5_000;
/** A client behind a firewall that drops the challenge is reset if it sends within this time. */
const connectionTimeout = "15m";

export const removeResetTable = `add table ${table}\ndelete table ${table}\n`;

/** One transaction that brings the table to this state from any other, and keeps the addresses that it has heard. */
export function resetTable(resets: Resets): string {
  const families = Object.values(dialects);
  const commands = [
    `add table ${table}`,
    ...families.flatMap((dialect) => setCommands(resets, dialect)),
    // A challenge has the addresses that its receiver knows, so it must not be translated again.
    ...chainCommands("challenges", "output priority raw", [
      "tcp flags & syn == syn tcp sequence 0 tcp window 0 notrack",
    ]),
    // These hooks lie between DNAT and SNAT, so a segment has the own addresses of both sockets.
    ...["input", "forward", "output"].flatMap((hook) =>
      chainCommands(hook, `${hook} priority -20`, families.flatMap(resetRules)),
    ),
  ];
  return `${commands.join("\n")}\n`;
}

function resetRules({ ip }: Dialect): readonly string[] {
  const acknowledges = "tcp flags & (ack | rst) == ack ct state != untracked";
  const ends = `${ip} saddr . tcp sport . ${ip} daddr . tcp dport`;
  return [
    `${acknowledges} ${ip} saddr @silent-${ip} update @heard-${ip} { ${ip} saddr }`,
    `${acknowledges} ${ends} @lost-${ip} ${ip} daddr != @heard-${ip} reject with tcp reset`,
    // While conntrack knows the connection, the segment reaches the survivor's kernel, which has the right answer.
    `${acknowledges} ${ends} @returned-${ip} ct state new,invalid reject with tcp reset`,
  ];
}

function setCommands({ silent, lost, returned }: Resets, { family, ip, address }: Dialect): readonly string[] {
  const replace = (name: string, type: string, elements: readonly string[]): readonly string[] => [
    `add set ${table} ${name}-${ip} { ${type} }`,
    `flush set ${table} ${name}-${ip}`,
    ...elementCommands(`add element ${table} ${name}-${ip}`, elements),
  ];
  const element = (from: TcpEnd, to: TcpEnd): readonly string[] =>
    readAddress(from.address)?.family === family ? [`${from.address} . ${from.port} . ${to.address} . ${to.port}`] : [];
  const prefixes = silent.flatMap(({ podCidrs, addresses }) => [
    ...podCidrs,
    ...addressesOf(addresses, family).map((one) => `${one}/${family === 4 ? 32 : 128}`),
  ]);
  const ofConnections = `type ${address} . inet_service . ${address} . inet_service; timeout ${connectionTimeout};`;
  const fromSurvivors = lost.flatMap((one) => element(one.survivor.own, one.lost.own));
  const fromReturned = returned.flatMap((one) => element(one.lost.own, one.lost.peer));
  return [
    `add set ${table} heard-${ip} { type ${address}; size 65535; flags dynamic, timeout; timeout ${heardTimeoutMs}ms; }`,
    ...replace("silent", `type ${address}; flags interval;`, prefixesOf(prefixes, family)),
    ...replace("lost", ofConnections, fromSurvivors),
    ...replace("returned", ofConnections, fromReturned),
  ];
}

function chainCommands(name: string, hook: string, rules: readonly string[]): readonly string[] {
  return [
    `add chain ${table} ${name} { type filter hook ${hook}; }`,
    `flush chain ${table} ${name}`,
    ...rules.map((rule) => `add rule ${table} ${name} ${rule}`),
  ];
}
