// The nftables table that passes the traffic of a node's fenced pods only while the node holds a lease.
//
// A lease is a ticket: an element of a set, which the kernel removes after a timeout. The kubelet starts a ticket before it
// asks for the lease, and makes the rule refer to it after the answer. However long it is frozen between any two of these
// steps, the traffic stops `fenceLeaseMs` after the question at the latest.
import { fenceLeaseMs } from "@keelson/api";
import { addressSetCommands, constantKey } from "./commands.ts";

export const leaseTableName = "inet keelson-fence";

export type Ticket = {
  /** An unsigned 32-bit number that no ticket of the last seconds had. */
  readonly id: number;
  /** It is also void from this time on. The kernel's timeouts stand still while a machine is suspended, unlike this clock. */
  readonly untilWallMs: number;
};

export type LeaseRules = {
  /** Of the pods that need the lease. */
  readonly addresses: readonly string[];
  /** The newest one that was granted. */
  readonly ticket: Ticket | undefined;
};

const table = leaseTableName;
const tickets = [`add table ${table}`, `add set ${table} tickets { type mark; flags timeout; }`];

export function startTicket({ id }: Ticket): string {
  return [...tickets, `add element ${table} tickets { ${id} timeout ${fenceLeaseMs}ms }`, ""].join("\n");
}

/** Writes the whole table, whatever it holds, and leaves its tickets running. */
export function leaseTable({ addresses, ticket }: LeaseRules): string {
  const chain = (name: string, hook: string, rules: readonly string[]): readonly string[] => [
    `add chain ${table} ${name}${hook === "" ? "" : ` { type filter hook ${hook}; policy accept; }`}`,
    `flush chain ${table} ${name}`,
    ...rules.map((rule) => `add rule ${table} ${name} ${rule}`),
  ];
  const granted =
    ticket === undefined
      ? []
      : [`${constantKey(ticket.id)} @tickets meta time < ${Math.floor(ticket.untilWallMs / 1000)} accept`];
  return [
    ...tickets,
    ...addressSetCommands(table, { name: "pods", addresses }),
    ...chain("lease", "", [...granted, "drop"]),
    // These see a pod's own address: before it is masqueraded, and after a Service's is translated.
    ...chain("from-pods", "prerouting priority raw", ["ip saddr @pods4 goto lease", "ip6 saddr @pods6 goto lease"]),
    ...chain("to-pods", "postrouting priority filter", ["ip daddr @pods4 goto lease", "ip6 daddr @pods6 goto lease"]),
    "",
  ].join("\n");
}
