// Keeps the host's iptables FORWARD chain open for pod traffic. The rules outlive the agent, as containers do.
import { keepForwarding, podForwardChain, podForwardRules, removeForwarding } from "@keelson/components";
import { isLoopback } from "../listeners.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { networkOf } from "./host-address.ts";
import { hostPrograms } from "./host-programs.ts";

/** Simulated pods send no packets, and machines on loopback share the firewall of a host that is not theirs. */
export function forwardsPodTraffic({ runtime, address }: MachineSettings): boolean {
  return runtime === "containerd" && !isLoopback(address);
}

export function keepPodsForwarded({ settings }: AgentContext): RunningTask | undefined {
  if (!forwardsPodTraffic(settings)) return undefined;
  return keepForwarding(hostPrograms, rulesOf(settings));
}

/** For `keelson reset`, once the agent has stopped. Throws AppError `program.*`. */
export async function removePodForwarding(): Promise<void> {
  for (const family of [4, 6] as const) await removeForwarding(hostPrograms, podForwardChain, family);
}

function rulesOf({ cluster }: MachineSettings): readonly ReturnType<typeof podForwardRules>[] {
  return cluster.podSubnet.split(",").map((cidr) => podForwardRules(networkOf(cidr)));
}
