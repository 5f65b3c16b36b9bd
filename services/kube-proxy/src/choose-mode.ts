// Selects the proxy mode for this node.
import { AppError } from "@keelson/base";
import { removeResetTable } from "@keelson/netrules";
import { guardInput } from "./announcer/input-guard.ts";
import type { ProxyConfig } from "./config.ts";
import type { Forwarder } from "./forwarder.ts";
import { IptablesFilter, removeIptables } from "./iptables-filter.ts";
import { NftFilter, removeRules, runNft } from "./nft-filter.ts";
import { dummyLink, removeDummyLink } from "./userspace/dummy-link.ts";
import { UserspaceForwarder, type UserspaceWorld } from "./userspace/userspace-forwarder.ts";

/**
 * The requested mode, or else the first that works here. Rules left by another mode are removed, since both would
 * match.
 */
export async function chooseForwarder(world: UserspaceWorld, config: ProxyConfig): Promise<Forwarder> {
  const { programs } = world;
  const hasNft = await works(programs, ["nft", "list", "tables"]);
  const hasIptables = await works(programs, ["iptables-save", "-t", "nat"]);
  const mode = config.mode ?? (hasNft ? "nftables" : hasIptables ? "iptables" : "userspace");
  if (mode !== "nftables" && hasNft) await removeNft(programs);
  if (mode !== "iptables" && hasIptables) await removeIptables(programs);
  if (mode === "userspace") return new UserspaceForwarder(world);
  if (await works(programs, ["ip", "link", "show", dummyLink])) await removeDummyLink(programs);
  return mode === "nftables" ? new NftFilter(programs, config) : new IptablesFilter(programs, config);
}

/** Removes what a proxy in any mode left on this node. */
export async function removeAll({ programs }: Pick<UserspaceWorld, "programs">): Promise<void> {
  if (await works(programs, ["ip", "link", "show", dummyLink])) await removeDummyLink(programs);
  if (await works(programs, ["nft", "list", "tables"])) await removeNft(programs);
  if (await works(programs, ["iptables-save", "-t", "nat"])) await removeIptables(programs);
}

async function removeNft(programs: UserspaceWorld["programs"]): Promise<void> {
  await removeRules(programs);
  await guardInput(programs, []);
  await runNft(programs, removeResetTable);
}

async function works(
  programs: UserspaceWorld["programs"],
  [command = "", ...args]: readonly string[],
): Promise<boolean> {
  try {
    return (await programs.run(command, args)).code === 0;
  } catch (error) {
    if (error instanceof AppError) return false;
    throw error;
  }
}
