// The agent task that removes the routes and rules of a disabled pod network or proxy. They outlive their processes,
// and would conflict with those of the replacement.
import { messageOf } from "@keelson/base";
import { disabledPartsOf } from "@keelson/lifecycle";
import type { AgentContext, RunningTask } from "../task.ts";
import { forwardsPodTraffic } from "./pod-forwarding.ts";
import { cleanUp } from "./remove-pod-network.ts";

export function removeDisabledParts({ settings }: AgentContext): RunningTask | undefined {
  if (!forwardsPodTraffic(settings)) return undefined;
  const warnings: string[] = [];
  const services = { "pod-network": "pod-network", proxy: "kube-proxy" };
  const removals = Object.entries(services)
    .filter(([part]) => disabledPartsOf(settings).includes(part))
    .map(async ([part, service]) => {
      const { code, stderr } = await cleanUp(service).catch((error: unknown) => ({
        code: 1,
        stderr: messageOf(error),
      }));
      if (code !== 0) warnings.push(`cannot remove the rules of the disabled ${part}: ${stderr.trim()}`);
    });
  return { warnings: () => warnings, stop: async () => void (await Promise.all(removals)) };
}
