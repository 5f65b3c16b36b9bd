// Removes what the pod network and the proxy created on the host: links, routes, firewall rules and the CNI
// configuration. These outlive their processes on purpose, so that a restart disturbs no pod.
import { fileURLToPath } from "node:url";
import { AppError } from "@keelson/base";
import type { ProgramResult } from "@keelson/ports";
import { ownModulesFlag, sourceEnding } from "@keelson/supervisor";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { changeTimeoutMs, hostPrograms } from "./host-programs.ts";
import { forwardsPodTraffic, removePodForwarding } from "./pod-forwarding.ts";

export async function removePodNetwork(settings: MachineSettings): Promise<void> {
  if (!forwardsPodTraffic(settings)) return;
  // A host on which nft or iptables does not work has no such rules either, and must still be able to reset.
  const results = await Promise.allSettled([
    cleanUp("kube-proxy"),
    cleanUp("pod-network"),
    removePodForwarding(settings),
  ]);
  for (const result of results)
    if (result.status === "rejected" && !(result.reason instanceof AppError)) throw result.reason;
}

/** `service`: a folder under services/. */
export function cleanUp(service: string): Promise<ProgramResult> {
  const main = fileURLToPath(new URL(`../../../../services/${service}/src/main${sourceEnding}`, import.meta.url));
  return hostPrograms.run(process.execPath, [ownModulesFlag, main, "--cleanup"], { timeoutMs: changeTimeoutMs });
}
