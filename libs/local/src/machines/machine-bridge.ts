// The bridge between the host and its cluster's nodes, and their egress: outbound traffic is masqueraded to the host's
// address. It uses a separate nftables table, so that no other firewall rule is touched.
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { AppError } from "@keelson/base";
import type { MachineNetwork } from "./machine-network.ts";
import { attempt, systemCommand } from "./system-command.ts";

const forwarding = "/proc/sys/net/ipv4/ip_forward";

/** Creates the bridge, or updates an existing one. */
export function ensureBridge(network: MachineNetwork): void {
  const { bridge, gateway } = network;
  attempt("ip", "link", "add", bridge, "type", "bridge");
  systemCommand("ip", "address", "replace", `${gateway}/24`, "dev", bridge);
  systemCommand("ip", "link", "set", bridge, "up");
  if (readFileSync(forwarding, "utf8").trim() !== "1") writeFileSync(forwarding, "1");
  // Service addresses are only valid on nodes. Without this route, the host would send such traffic to its default
  // gateway.
  systemCommand("ip", "route", "replace", "unreachable", network.serviceCidr);
  const loaded = spawnSync("nft", ["-f", "-"], { input: egressRules(network), encoding: "utf8" });
  if (loaded.status !== 0) throw new AppError("machine.command", `nft: ${loaded.error?.message ?? loaded.stderr}`);
}

export function removeBridge({ bridge, serviceCidr }: MachineNetwork): void {
  attempt("nft", "delete", "table", "ip", bridge);
  attempt("ip", "route", "delete", "unreachable", serviceCidr);
  attempt("ip", "link", "delete", bridge);
}

function egressRules({ bridge, nodeCidr, podCidr }: MachineNetwork): string {
  return `
table ip ${bridge}
delete table ip ${bridge}
table ip ${bridge} {
  chain egress {
    type nat hook postrouting priority srcnat;
    ip saddr { ${nodeCidr}, ${podCidr} } oifname != "${bridge}" masquerade
  }
}
`;
}

/** Every IPv4 range that this machine has a route or an address for. */
export function rangesInUse(): readonly string[] {
  const ran = spawnSync("ip", ["-json", "-4", "route", "show", "table", "all"], { encoding: "utf8" });
  if (ran.status !== 0) return [];
  const routes = JSON.parse(ran.stdout || "[]") as readonly { readonly dst: string }[];
  return routes.map(({ dst }) => dst).filter((dst) => /^\d/.test(dst));
}
