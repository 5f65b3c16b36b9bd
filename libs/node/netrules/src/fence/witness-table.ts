// The nftables table with which a node renews the leases of others, and drops the traffic of their fenced pods.
//
// The kernel does the stamping, so it goes on while Keelson is stopped or starved. It also records each stamp in a set for
// `fenceWaitMs`, and a witness consents to a node's fence only once that record has expired.
import { fenceWaitMs } from "@keelson/api";
import { fnv32Text } from "@keelson/base";
import { addressSetCommands, constantKey } from "./commands.ts";
import { stampExpressions } from "./stamp.ts";

export const witnessTableName = "inet keelson-witness";

export type WitnessRules = {
  /** The name of this node. */
  readonly witness: string;
  /** The nodes whose leases it renews. */
  readonly nodes: readonly string[];
  /** The addresses of fenced pods on other nodes. */
  readonly fenced: readonly string[];
};

/** An address is dropped for this long after the last write, so that a stopped witness does not harm its next owner. */
const droppedMs = 60_000;
/** The record that stands for the stamps of an earlier table, which a reboot or a flush has removed. */
const anyNode = 0;

const table = witnessTableName;

/** Fails if the table is missing. `createWitnessTable` must then come first. */
export function witnessTable({ witness, nodes, fenced }: WitnessRules): string {
  const stamps = nodes.map((node) => {
    const { match, stamp } = stampExpressions({ node, witness });
    return `add rule ${table} stamp ${match} update @stamped { ${constantKey(recordOf(node))} } ${stamp}`;
  });
  return [
    `flush chain ${table} stamp`,
    ...stamps,
    ...addressSetCommands(table, { name: "fenced", addresses: fenced, timeoutMs: droppedMs }),
    `flush chain ${table} from-fenced`,
    `add rule ${table} from-fenced ip saddr @fenced4 drop`,
    `add rule ${table} from-fenced ip6 saddr @fenced6 drop`,
    "",
  ].join("\n");
}

export const createWitnessTable = `add table ${table}
add set ${table} stamped { type mark; flags dynamic, timeout; timeout ${fenceWaitMs}ms; size 65535; }
add element ${table} stamped { ${anyNode} }
add chain ${table} stamp { type filter hook output priority filter; policy accept; }
add chain ${table} from-fenced { type filter hook prerouting priority raw; policy accept; }
`;

/** Whether the node may hold a lease from this witness, by the output of `nft list set … stamped`. */
export function hasRecentStamp(listing: string, node: string): boolean {
  const records = [...listing.matchAll(/\b0x[0-9a-f]{8}\b/g)].map(([record]) => Number(record));
  return records.includes(anyNode) || records.includes(recordOf(node));
}

/** Two nodes with the same record only wait for each other. */
function recordOf(node: string): number {
  return fnv32Text(node);
}
