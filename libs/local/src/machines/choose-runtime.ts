// What a new cluster's nodes run: real containers where this machine can, simulated ones elsewhere.
import { AppError } from "@keelson/base";
import { whyNoContainers } from "@keelson/components";
import { hasKubelets, kubeletsMax } from "../node-processes.ts";
import type { ClusterOptions, UpRequest } from "../options.ts";
import { rangesInUse } from "./machine-bridge.ts";
import { freeNetwork } from "./machine-network.ts";

export type RuntimeChoice = Pick<ClusterOptions, "runtime" | "network"> & {
  /** Why the nodes are simulated although nobody asked for that, and what would change it. */
  readonly note?: string;
};

/** Throws AppError `local.no-containers` when real ones were asked for and cannot be had. */
export function chooseRuntime({ runtime = "hollow", cluster }: UpRequest): RuntimeChoice {
  if (runtime === "hollow" || cluster.storeOnly || cluster.nodes === 0) return { runtime: "hollow" };
  if (!hasKubelets(cluster)) {
    const problem = `at most ${kubeletsMax} nodes of one machine can run containers`;
    if (runtime === "containerd") throw new AppError("local.no-containers", problem);
    return { runtime: "hollow", note: `nodes are simulated and run no programs; ${problem}` };
  }
  const network = freeNetwork(rangesInUse());
  const problem =
    whyNoContainers() ??
    (network === undefined ? "every network that nodes could have is in use on this machine" : undefined);
  if (problem === undefined && network !== undefined) return { runtime: "containerd", network };
  if (runtime === "containerd") throw new AppError("local.no-containers", problem ?? "");
  return { runtime: "hollow", note: `nodes are simulated and run no programs; ${problem}` };
}
