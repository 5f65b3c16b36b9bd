// The bridge between the host and its cluster's nodes, and their egress: outbound traffic is masqueraded to the host's
// address. It uses a separate nftables table, so that no other firewall rule is touched.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { AppError } from "@keelson/base";
import type { FamilyNetwork, MachineNetwork } from "./machine-network.ts";
import { attempt, systemCommand } from "./system-command.ts";

const ipv4Forwarding = "/proc/sys/net/ipv4/ip_forward";
const ipv6Settings = "/proc/sys/net/ipv6/conf";

/** Creates the bridge, or updates an existing one. */
export function ensureBridge(network: MachineNetwork): void {
  const { bridge, gateway, ipv6, families } = network;
  attempt("ip", "link", "add", bridge, "address", macAddressOf(gateway), "type", "bridge");
  systemCommand("ip", "address", "replace", `${gateway}/24`, "dev", bridge);
  systemCommand("ip", "link", "set", bridge, "up");
  if (!isOne(ipv4Forwarding)) writeFileSync(ipv4Forwarding, "1");
  if (ipv6 !== undefined) {
    // Without duplicate address detection, so that servers can bind the address at once.
    systemCommand("ip", "address", "replace", `${ipv6.gateway}/64`, "dev", bridge, "nodad");
    enableIpv6Forwarding();
  }
  // Service addresses are only valid on nodes. Without this route, the host would send such traffic to its default
  // gateway.
  for (const { serviceCidr } of families) systemCommand("ip", "route", "replace", "unreachable", serviceCidr);
  const input = families.map((family) => egressRules(bridge, family)).join("");
  const loaded = spawnSync("nft", ["-f", "-"], { input, encoding: "utf8" });
  if (loaded.status !== 0) throw new AppError("machine.command", `nft: ${loaded.error?.message ?? loaded.stderr}`);
}

export function removeBridge({ bridge, families }: MachineNetwork): void {
  for (const network of families) {
    attempt("nft", "delete", "table", nftFamily(network), bridge);
    attempt("ip", "route", "delete", "unreachable", network.serviceCidr);
  }
  attempt("ip", "link", "delete", bridge);
}

/** Call it before a start. The result returns a line for each setting that has been turned on since, and outlasts the cluster. */
export function watchForwarding(
  settings: readonly string[] = [ipv4Forwarding, `${ipv6Settings}/all/forwarding`],
): () => readonly string[] {
  const off = settings.filter((setting) => existsSync(setting) && !isOne(setting));
  return () =>
    off
      .filter(isOne)
      .map((setting) => `turned on this host's IP forwarding, which stays on after keelson down: ${setting}`);
}

/** Whether a new interface can have IPv6 addresses. */
export function hasIpv6(): boolean {
  return existsSync(ipv6Settings) && !isOne(`${ipv6Settings}/default/disable_ipv6`);
}

/** A host that forwards ignores router advertisements, and so loses its default route, unless `accept_ra` is 2. */
function enableIpv6Forwarding(): void {
  if (isOne(`${ipv6Settings}/all/forwarding`)) return;
  for (const { dev } of routes("-6", "route", "show", "proto", "ra")) {
    const setting = `${ipv6Settings}/${dev}/accept_ra`;
    if (dev !== undefined && isOne(setting)) writeFileSync(setting, "2");
  }
  writeFileSync(`${ipv6Settings}/all/forwarding`, "1");
}

/** Without its own, a bridge has the lowest of its ports'. A node that stops would then cut the others off until ARP expires. */
function macAddressOf(gateway: string): string {
  return ["02", "00", ...gateway.split(".").map((octet) => Number(octet).toString(16).padStart(2, "0"))].join(":");
}

function isOne(setting: string): boolean {
  return readFileSync(setting, "utf8").trim() === "1";
}

function nftFamily({ family }: FamilyNetwork): string {
  return family === "IPv4" ? "ip" : "ip6";
}

function egressRules(bridge: string, network: FamilyNetwork): string {
  const ip = nftFamily(network);
  return `
table ${ip} ${bridge}
delete table ${ip} ${bridge}
table ${ip} ${bridge} {
  chain egress {
    type nat hook postrouting priority srcnat;
    ${ip} saddr { ${network.nodeCidr}, ${network.podCidr} } oifname != "${bridge}" masquerade
  }
}
`;
}

/** Every range that this machine has a route or an address for. */
export function rangesInUse(): readonly string[] {
  return routes("route", "show", "table", "all")
    .map(({ dst }) => dst)
    .filter((dst) => dst !== "default");
}

type Route = { readonly dst: string; readonly dev?: string };

function routes(...words: readonly string[]): readonly Route[] {
  const ran = spawnSync("ip", ["-json", ...words], { encoding: "utf8" });
  return ran.status === 0 ? (JSON.parse(ran.stdout || "[]") as readonly Route[]) : [];
}
