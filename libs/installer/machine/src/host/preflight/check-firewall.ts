// Checks the host firewall, and generates the commands that open it for a machine. Pure. The agent opens the iptables
// FORWARD chain itself (`pod-forwarding.ts`); input rules, firewalld and native nftables tables are left to the
// operator.
import { listenersOf } from "../../listeners.ts";
import type { MachineSettings } from "../../settings/machine-settings.ts";
import { forwardsPodTraffic } from "../pod-forwarding.ts";
import type { FirewallFacts, HostFacts } from "./facts.ts";
import { commandLines, type Finding } from "./finding.ts";

type PortRange = { readonly first: number; readonly last: number; readonly protocol: string };

type Needs = {
  readonly ports: readonly PortRange[];
  /** One per family; none where no pod sends packets. */
  readonly podSubnets: readonly string[];
};

export type Obstacle = { readonly isFatal: boolean; readonly message: string; readonly remedy: string };

type Facts = Pick<HostFacts, "firewall" | "hasNatsServer">;

export function checkFirewall(facts: Facts, settings: MachineSettings): readonly Finding[] {
  return firewallObstacles(facts, settings).map(({ isFatal, message, remedy }) => ({
    name: "Firewall",
    isFatal,
    text: `${message}. ${remedy}`,
  }));
}

/** Those of input are not fatal: rules that name sources or services may already allow what is needed. */
export function firewallObstacles({ firewall, hasNatsServer }: Facts, settings: MachineSettings): readonly Obstacle[] {
  const ports = listenersOf(settings, hasNatsServer)
    .filter(({ from, isOptional }) => from !== undefined && isOptional !== true)
    .flatMap(({ port, lastPort = port, protocols }) =>
      protocols.map((protocol) => ({ first: port, last: lastPort, protocol: protocol.toLowerCase() })),
    );
  const needs = { ports, podSubnets: forwardsPodTraffic(settings) ? settings.cluster.podSubnet.split(",") : [] };
  const { ufw = "", firewalld, iptables = [], nftables = "" } = firewall;
  const hasUfw = /^Status: active/m.test(ufw);
  return [
    ...(hasUfw ? checkUfw(ufw, needs) : []),
    ...(firewalld === undefined ? [] : checkFirewalld(firewalld, needs)),
    ...(hasUfw || firewalld !== undefined ? [] : checkIptables(iptables, needs)),
    ...checkNftables(nftables, needs),
  ];
}

function* checkUfw(status: string, { ports, podSubnets }: Needs): Iterable<Obstacle> {
  if (/^Default: allow \(incoming\)/m.test(status)) return;
  const allowed = status.split("\n").filter((line) => line.includes(" ALLOW IN ") && !line.includes("(v6)"));
  const open = allowed.flatMap((line) => rangesIn(line.split(" ALLOW IN ")[0] ?? ""));
  const commands = [
    ...multiportLists(closedPorts(ports, open)).map(([protocol, list]) => `ufw allow ${list.join(",")}/${protocol}`),
    ...podSubnets
      .filter((subnet) => !status.split("\n").some((line) => line.includes(" ALLOW IN ") && line.includes(subnet)))
      .map((subnet) => `ufw allow from ${subnet}`),
  ];
  if (commands.length > 0)
    yield {
      isFatal: false,
      message: "ufw blocks traffic that the cluster needs",
      remedy: `Allow it:${commandLines(commands)}`,
    };
}

function* checkFirewalld(
  facts: NonNullable<FirewallFacts["firewalld"]>,
  { ports, podSubnets }: Needs,
): Iterable<Obstacle> {
  const { zone, listing, trusted } = facts;
  const field = (text: string, name: string): string => new RegExp(`^\\s*${name}:(.*)`, "m").exec(text)?.[1] ?? "";
  if (field(listing, "target").trim() === "ACCEPT") return;
  const closed = closedPorts(ports, rangesIn(field(listing, "ports")));
  const untrusted = podSubnets.filter((subnet) => !field(trusted, "sources").split(" ").includes(subnet));
  const dropsPods = untrusted.length > 0;
  if (closed.length === 0 && !dropsPods) return;
  const additions = closed.map((range) => `--add-port=${textOf(range, "-")}/${range.protocol}`);
  const commands = commandLines([
    ...(closed.length === 0 ? [] : [`firewall-cmd --permanent --zone=${zone} ${additions.join(" ")}`]),
    ...untrusted.map((subnet) => `firewall-cmd --permanent --zone=trusted --add-source=${subnet}`),
    "firewall-cmd --reload",
  ]);
  yield dropsPods
    ? { isFatal: true, message: "firewalld rejects pod traffic", remedy: `Allow it:${commands}` }
    : { isFatal: false, message: "firewalld blocks ports that the cluster needs", remedy: `Allow them:${commands}` };
}

function* checkIptables(
  listings: NonNullable<FirewallFacts["iptables"]>,
  { ports, podSubnets }: Needs,
): Iterable<Obstacle> {
  for (const { command, listing } of listings) {
    if (!/^-P INPUT DROP|^-A INPUT -j (DROP|REJECT)/m.test(listing)) continue;
    const podSubnet = podSubnets.find((subnet) => subnet.includes(":") === command.startsWith("ip6"));
    const accepted = [...listing.matchAll(/^-A INPUT .*-p (tcp|udp) .*--dports? (\S+) .*-j ACCEPT/gm)];
    const open = accepted.flatMap(([, protocol, list]) => rangesIn(`${list}/${protocol}`));
    const commands = [
      ...multiportLists(closedPorts(ports, open)).map(
        ([protocol, list]) => `${command} -I INPUT -p ${protocol} -m multiport --dports ${list.join(",")} -j ACCEPT`,
      ),
      ...(podSubnet === undefined || listing.includes(`-A INPUT -s ${podSubnet} `)
        ? []
        : [`${command} -I INPUT -s ${podSubnet} -j ACCEPT`]),
    ];
    if (commands.length > 0)
      yield {
        isFatal: false,
        message: "iptables drops input by default",
        remedy: `Allow the cluster's traffic, and save the rules:${commandLines(commands)}`,
      };
  }
}

function* checkNftables(ruleset: string, { ports, podSubnets }: Needs): Iterable<Obstacle> {
  const commands: string[] = [];
  for (const [, table = "", body = ""] of ruleset.matchAll(/^table ((?:ip6?|inet) \S+) \{.*\n([^]*?)^\}/gm))
    for (const [, chain = "", rules = ""] of body.matchAll(/^\tchain (\S+) \{\n([^]*?)^\t\}/gm)) {
      if (table.startsWith("ip6 ") && podSubnets.length < 2) continue;
      // These chains belong to iptables-nft, and are checked through the iptables listing.
      if (/^ip6? filter$/.test(table) && ["INPUT", "FORWARD"].includes(chain)) continue;
      const dropsRest = /policy drop;|^\t\t(counter (packets \d+ bytes \d+ )?)?(drop|reject)\b/m.test(rules);
      // The table of firewalld is checked through its zones.
      const hook = dropsRest && table !== "inet firewalld" ? /hook (input|forward) /.exec(rules)?.[1] : undefined;
      const insert = (match: string): number => commands.push(`nft insert rule ${table} ${chain} '${match} accept'`);
      if (hook === "input") {
        const open = [...rules.matchAll(/(tcp|udp) dport (\{[^}]*\}|\S+).* accept/g)].flatMap(
          ([, protocol, list = ""]) => rangesIn(`${list.replaceAll(/[{} ]/g, "")}/${protocol}`),
        );
        for (const [protocol, list] of byProtocol(closedPorts(ports, open), "-"))
          insert(`${protocol} dport { ${list.join(", ")} }`);
      }
      if (hook === undefined) continue;
      const closed = podSubnets.filter(
        (subnet) => ["inet", nftFamily(subnet)].includes(table.split(" ")[0] ?? "") && !rules.includes(subnet),
      );
      for (const side of hook === "forward" ? ["saddr", "daddr"] : ["saddr"])
        for (const subnet of closed) insert(`${nftFamily(subnet)} ${side} ${subnet}`);
      if (hook === "forward" && closed.length > 0) insert("ct status dnat");
    }
  if (commands.length > 0)
    yield {
      isFatal: false,
      message: "nftables drops traffic by default",
      remedy: `Allow the cluster's, and add the rules to nftables.conf:${commandLines(commands)}`,
    };
}

function nftFamily(subnet: string): string {
  return subnet.includes(":") ? "ip6" : "ip";
}

/** Reads words such as `22`, `80,443/tcp` and `30000:32767/udp`. No protocol means both. */
function rangesIn(text: string): readonly PortRange[] {
  return text.split(/\s+/).flatMap((word) => {
    const [, list, protocol] = /^([\d,:-]+)(?:\/(tcp|udp))?$/.exec(word) ?? [];
    return (list?.split(",") ?? []).flatMap((range) => {
      const [first = 0, last = first] = range.split(/[:-]/).map(Number);
      return (protocol === undefined ? ["tcp", "udp"] : [protocol]).map((one) => ({ first, last, protocol: one }));
    });
  });
}

function closedPorts(needed: readonly PortRange[], open: readonly PortRange[]): readonly PortRange[] {
  return needed.filter(
    ({ first, last, protocol }) =>
      !open.some((one) => one.protocol === protocol && one.first <= first && last <= one.last),
  );
}

function byProtocol(ranges: readonly PortRange[], dash: string): readonly (readonly [string, readonly string[]])[] {
  const sorted = ranges.toSorted((a, b) => a.first - b.first);
  return [...Map.groupBy(sorted, ({ protocol }) => protocol)].map(([protocol, own]) => [
    protocol,
    own.map((one) => textOf(one, dash)),
  ]);
}

/** One multiport match takes 15 ports, of which a range is two. */
function multiportLists(ranges: readonly PortRange[]): readonly (readonly [string, readonly string[]])[] {
  return byProtocol(ranges, ":").flatMap(([protocol, list]) => {
    const lists: string[][] = [];
    for (const item of list) {
      const last = lists.at(-1);
      if (last !== undefined && [...last, item].join(":").split(":").length <= 15) last.push(item);
      else lists.push([item]);
    }
    return lists.map((one) => [protocol, one] as const);
  });
}

function textOf({ first, last }: PortRange, dash: string): string {
  return first === last ? String(first) : `${first}${dash}${last}`;
}
