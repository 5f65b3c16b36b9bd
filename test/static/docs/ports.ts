// The section of docs/reference/ports.md about ports, generated from the list that the preflight checks use.
import { type Listener, listeners } from "../../../libs/installer/machine/src/listeners.ts";

const heading = "## Ports\n";

/** The page with that section up to date. */
export function withPorts(page: string): string {
  const [before = "", after = ""] = page.split(heading);
  const next = after.indexOf("\n## ");
  return `${before}${heading}\n${section()}${next < 0 ? "" : after.slice(next)}`;
}

function section(): string {
  const sorted = listeners.toSorted((a, b) => a.port - b.port);
  const open = sorted.flatMap((one) =>
    one.from === undefined ? [] : `${row(one)} ${one.from}${one.isOptional === true ? " (optional)" : ""} |`,
  );
  const local = sorted.filter(({ from }) => from === undefined).map(row);
  return `A firewall must allow these ports, and replies to outgoing connections. *Nodes* are control planes and workers, and *store members* are
control planes and [store-only machines](../cluster/two-servers.md). \`npm run docs\` generates both tables.

| Port | Protocol | Listens on | Purpose | Must be reachable from |
|---|---|---|---|---|
${open.join("\n")}

Between machines in one subnet, pod traffic is routed without encapsulation, so the network must also carry packets from and to the pod
range (\`--pod-network-cidr\`).

Allow ICMP echo between nodes too. Without it, traffic [leaves a lost node](../networking/lost-nodes.md#firewalls) only when its Node becomes NotReady.

These ports are bound to loopback. They must be free, and need no firewall rule:

| Port | Protocol | Listens on | Purpose |
|---|---|---|---|
${local.join("\n")}
`;
}

function row({ port, lastPort, protocols, on, purpose }: Listener): string {
  return `| ${port}${lastPort === undefined ? "" : `-${lastPort}`} | ${protocols.join(", ")} | ${on} | ${purpose} |`;
}
