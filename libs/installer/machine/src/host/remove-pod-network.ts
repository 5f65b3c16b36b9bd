// Removes what the pod network and the proxy created on the host: links, routes, firewall rules and the CNI
// configuration. These outlive their processes on purpose, so that a restart disturbs no pod.
import { fileURLToPath } from "node:url";
import { AppError } from "@keelson/base";
import type { ProgramResult } from "@keelson/ports";
import { ownModulesFlag, sourceEnding } from "@keelson/supervisor";
import { removeHostPortRules } from "./host-port-rules.ts";
import { changeTimeoutMs, hostPrograms } from "./host-programs.ts";
import { removePodForwarding } from "./pod-forwarding.ts";

/**
 * Returns the failures: a host on which nft or iptables does not work must still be able to reset. `sandboxIds`: of the
 * pods, whose host ports are freed.
 */
export async function removePodNetwork(sandboxIds: readonly string[]): Promise<readonly string[]> {
  const cleanUpOrThrow = async (service: string): Promise<void> => {
    const { code, stderr } = await cleanUp(service);
    if (code !== 0) throw new AppError("program.refused", stderr.trim());
  };
  const results = await Promise.allSettled([
    cleanUpOrThrow("kube-proxy"),
    cleanUpOrThrow("pod-network"),
    removePodForwarding(),
    removeHostPortRules(sandboxIds),
  ]);
  return results.flatMap((result) => {
    if (result.status === "fulfilled") return [];
    if (!(result.reason instanceof AppError)) throw result.reason;
    return [result.reason.message];
  });
}

/** `service`: a folder under services/. */
export function cleanUp(service: string): Promise<ProgramResult> {
  const main = fileURLToPath(new URL(`../../../../../services/${service}/src/main${sourceEnding}`, import.meta.url));
  return hostPrograms.run(process.execPath, [ownModulesFlag, main, "--cleanup"], { timeoutMs: changeTimeoutMs });
}
