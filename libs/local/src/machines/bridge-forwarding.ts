// Lets the traffic of a local cluster's bridge through the host's iptables FORWARD chain, where Docker or ufw make it drop.
import { createNodePrograms } from "@keelson/adapters/node";
import { bridgeForwardRules, keepForwarding, removeForwarding } from "@keelson/components";
import type { Programs } from "@keelson/ports";
import { findProgram } from "@keelson/supervisor";
import type { MachineNetwork } from "./machine-network.ts";

const systemPrograms: Programs = {
  run: (command, args, options) => createNodePrograms().run(findProgram(command) ?? command, args, options),
};

export function keepBridgeForwarded({ bridge }: MachineNetwork): ReturnType<typeof keepForwarding> {
  return keepForwarding(systemPrograms, bridgeForwardRules(bridge));
}

/** Never rejects: a rule that is left behind names a link that no longer exists. */
export async function removeBridgeForwarding({ bridge }: MachineNetwork): Promise<void> {
  await removeForwarding(systemPrograms, bridgeForwardRules(bridge).chain).catch(() => undefined);
}
