// Chooses the node runtime of a new cluster: real containers where this machine supports them, otherwise simulated
// ones.
import { AppError } from "@keelson/base";
import { whyNoContainers } from "@keelson/components";
import { hasKubelets, kubeletsMax } from "../node-processes.ts";
import type { ClusterOptions, UpRequest } from "../options.ts";
import { hasIpv6, rangesInUse } from "./machine-bridge.ts";
import { freeNetwork } from "./machine-network.ts";

export type RuntimeChoice = Pick<ClusterOptions, "runtime" | "network"> & {
  /** Why the nodes are simulated although that was not requested, and how to fix it. */
  readonly whySimulated?: string;
};

/** Throws AppError `local.no-containers` when real containers were requested and are not possible. */
export function chooseRuntime(request: UpRequest): RuntimeChoice {
  if (request.cluster.ipFamilies === undefined) return choose(request);
  const choice = choose(request.runtime === "auto" ? { ...request, runtime: "containerd" } : request);
  if (choice.runtime === "hollow")
    throw new AppError("local.no-containers", "a dual-stack cluster needs nodes with real containers");
  if (!hasIpv6()) throw new AppError("local.no-containers", "a dual-stack cluster needs IPv6, which is disabled here");
  return choice;
}

function choose({ runtime = "hollow", cluster }: UpRequest): RuntimeChoice {
  if (runtime === "hollow" || cluster.storeOnly || cluster.nodes === 0) return { runtime: "hollow" };
  if (!hasKubelets(cluster)) {
    const problem = `at most ${kubeletsMax} nodes of one machine can run containers`;
    if (runtime === "containerd") throw new AppError("local.no-containers", problem);
    return { runtime: "hollow", whySimulated: problem };
  }
  const network = freeNetwork(rangesInUse(), cluster.ipFamilies);
  const problem =
    whyNoContainers() ??
    (network === undefined ? "every address range available for nodes is already in use on this machine" : undefined);
  if (problem === undefined && network !== undefined) return { runtime: "containerd", network };
  if (runtime === "containerd") throw new AppError("local.no-containers", problem ?? "");
  return { runtime: "hollow", whySimulated: problem ?? "" };
}
