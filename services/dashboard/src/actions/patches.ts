// The actions that are one merge patch: scale, restart, cordon and uncordon.
import { type JsonObject, numberAt } from "@keelson/api";
import type { Target } from "../cluster/kinds.ts";
import type { User } from "../cluster/user.ts";
import { type Action, kubectl, objectPath, updateChange, updateStep, writeQuery } from "./action.ts";

export function scale(user: User, target: Target, replicas: number): Action {
  const command = kubectl("scale", target, `--replicas=${replicas}`);
  return patching(user, target, { command, subresource: "/scale", patch: { spec: { replicas } } });
}

export function restart(user: User, target: Target): Action {
  const annotations = { "kubectl.kubernetes.io/restartedAt": new Date().toISOString() };
  const patch = { spec: { template: { metadata: { annotations } } } };
  return patching(user, target, { command: kubectl("rollout restart", target), subresource: "", patch });
}

export function cordon(user: User, target: Target, isCordoned: boolean): Action {
  const command = kubectl(isCordoned ? "cordon" : "uncordon", target);
  return patching(user, target, { command, subresource: "", patch: { spec: { unschedulable: isCordoned || null } } });
}

type Patch = { readonly command: string; readonly subresource: string; readonly patch: JsonObject };

function patching(user: User, target: Target, { command, subresource, patch }: Patch): Action {
  const path = async (): Promise<string> => (await objectPath(user, target)) + subresource;
  const dryRun = async () => ({
    before: await user.api.get(await path()),
    after: await user.api.call("PATCH", `${await path()}?${writeQuery}&dryRun=All`, patch),
  });
  return {
    preview: async () => {
      const { before, after } = await dryRun();
      return { command, steps: [updateStep(target, before, after)], notes: [], conflicts: [] };
    },
    change: async () => {
      const { before, after } = await dryRun();
      // A Scale has the replicas where a workload has them.
      return subresource === ""
        ? updateChange(target, before, after)
        : updateChange(target, {}, { spec: { replicas: numberAt(after, "spec", "replicas") ?? 0 } });
    },
    perform: async (run) => {
      await user.api.call("PATCH", `${await path()}?${writeQuery}`, patch, run.headers());
      return [];
    },
  };
}
