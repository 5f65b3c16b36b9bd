// Keeps the host's iptables FORWARD chain open for pod traffic. The rules outlive the agent, as containers do.
import { keepForwarding, podForwardChain, podForwardRules, removeForwarding } from "@keelson/components";
import type { AgentContext, RunningTask } from "../agent/task.ts";
import { isLoopback } from "../ports.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { networkOf } from "./host-address.ts";
import { hostPrograms } from "./host-programs.ts";

/** Simulated pods send no packets, and machines on loopback share the firewall of a host that is not theirs. */
export function forwardsPodTraffic({ runtime, address }: MachineSettings): boolean {
  return runtime === "containerd" && !isLoopback(address);
}

export function keepPodsForwarded({ settings }: AgentContext): RunningTask | undefined {
  if (!forwardsPodTraffic(settings)) return undefined;
  return keepForwarding(hostPrograms, podForwardRules(networkOf(settings.cluster.podSubnet)));
}

/** For `keelson reset`, once the agent has stopped. Throws AppError `program.*`. */
export async function removePodForwarding(settings: MachineSettings): Promise<void> {
  if (forwardsPodTraffic(settings)) await removeForwarding(hostPrograms, podForwardChain);
}
