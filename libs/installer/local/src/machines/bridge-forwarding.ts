// Lets the traffic of a local cluster's bridge through the host's iptables FORWARD chain, where Docker or ufw make it drop.
import { createNodePrograms } from "@keelson/adapters/node";
import { bridgeForwardRules, keepForwarding, removeForwarding } from "@keelson/components";
import type { Programs } from "@keelson/ports";
import { findProgram } from "@keelson/supervisor";
import type { MachineNetwork } from "./machine-network.ts";

const systemPrograms: Programs = {
  run: (command, args, options) => createNodePrograms().run(findProgram(command) ?? command, args, options),
};

export function keepBridgeForwarded(network: MachineNetwork): ReturnType<typeof keepForwarding> {
  return keepForwarding(systemPrograms, rulesOf(network));
}

/** Never rejects: a rule that is left behind names a link that no longer exists. */
export async function removeBridgeForwarding(network: MachineNetwork): Promise<void> {
  for (const { chain, family } of rulesOf(network))
    await removeForwarding(systemPrograms, chain, family).catch(() => undefined);
}

function rulesOf({ bridge, families }: MachineNetwork): readonly ReturnType<typeof bridgeForwardRules>[] {
  return families.map(({ family }) => ({ ...bridgeForwardRules(bridge), family: family === "IPv4" ? 4 : 6 }));
}
