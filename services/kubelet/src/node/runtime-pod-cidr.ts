// Tells the container runtime the node's pod CIDRs.
import type { Node } from "@keelson/api";
import type { Scope, Telemetry } from "@keelson/ports";
import { describeFailure } from "../cri/rpc-errors.ts";
import type { RuntimeClient } from "../cri/runtime-client.ts";

export type PodCidrWorld = {
  readonly runtime: Pick<RuntimeClient, "setPodCidr">;
  readonly scope: Scope;
  readonly telemetry: Telemetry;
};

/** Returns the function to call with each version of the Node. `configured` is for a Node without pod CIDRs. */
export function podCidrSetter(
  { runtime, scope, telemetry }: PodCidrWorld,
  configured: string | undefined,
): (node: Node) => void {
  let told = "";
  return ({ spec }) => {
    const podCidr = spec?.podCIDRs?.join(",") ?? spec?.podCIDR ?? configured ?? "";
    if (podCidr === "" || podCidr === told) return;
    told = podCidr;
    scope.run("pod cidr", async () => {
      try {
        await runtime.setPodCidr(podCidr);
      } catch (error) {
        told = ""; // retried at the next node status update
        telemetry.logger.log("warn", "failed to set the runtime's pod CIDR", { reason: describeFailure(error) });
      }
    });
  };
}
