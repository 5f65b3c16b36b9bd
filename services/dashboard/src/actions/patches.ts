// The actions that are one merge patch: scale, restart, cordon and uncordon.
import { fieldAt, type JsonObject, mergePatch, numberAt, objectsAt, textAt } from "@keelson/api";
import { withField } from "@keelson/history";
import type { Target } from "../cluster/kinds.ts";
import { invalidInput } from "../cluster/unavailable.ts";
import type { User } from "../cluster/user.ts";
import {
  basisOfUpdate,
  kubectl,
  objectPath,
  type Plan,
  updateChange,
  updateSteps,
  versionOf,
  writeQuery,
} from "./action.ts";

export async function planScale(user: User, target: Target, replicas: number | undefined): Promise<Plan> {
  if (replicas === undefined || !Number.isSafeInteger(replicas) || replicas < 0)
    throw invalidInput("the number of replicas must be a whole number, 0 or more");
  const path = `${await objectPath(user, target)}/scale`;
  // A Scale leaves out a count of 0.
  const counted = (scale: JsonObject): JsonObject =>
    withField(scale, ["spec", "replicas"], numberAt(scale, "spec", "replicas") ?? 0);
  const plan = await planPatch(user, target, {
    command: kubectl("scale", target, `--replicas=${replicas}`),
    path,
    before: counted(await user.api.get(path)),
    patch: { spec: { replicas } },
    complete: counted,
  });
  return {
    ...plan,
    change: async () => updateChange(target, {}, withField({}, await replicasPath(user, target), replicas)),
  };
}

/** Where the object itself has the count that its Scale shows. */
async function replicasPath(user: User, target: Target): Promise<readonly string[]> {
  const { group, version } = await user.kind(target.resource);
  if (group === "" || group === "apps") return ["spec", "replicas"];
  const definitions = "customresourcedefinitions.apiextensions.k8s.io";
  const definition = await user.api.get(
    await objectPath(user, { resource: definitions, namespace: "", name: target.resource }),
  );
  const served = objectsAt(definition, "spec", "versions").find(({ name }) => name === version);
  return textAt(served, "subresources", "scale", "specReplicasPath").split(".").slice(1);
}

export async function planRestart(user: User, target: Target, time: string): Promise<Plan> {
  const path = await objectPath(user, target);
  const before = await user.api.get(path);
  if (fieldAt(before, "spec", "paused") === true)
    throw invalidInput(`a paused Deployment cannot be restarted: run ${kubectl("rollout resume", target)} first`);
  const patch = { spec: { template: { metadata: { annotations: { "kubectl.kubernetes.io/restartedAt": time } } } } };
  const plan = await planPatch(user, target, { command: kubectl("rollout restart", target), path, before, patch });
  const keepsPods = textAt(before, "spec", "updateStrategy", "type") === "OnDelete";
  return keepsPods
    ? { ...plan, notes: ["Its update strategy is OnDelete, so a pod restarts only when you delete it."] }
    : plan;
}

export async function planCordon(user: User, target: Target, isCordoned: boolean): Promise<Plan> {
  const path = await objectPath(user, target);
  return planPatch(user, target, {
    command: kubectl(isCordoned ? "cordon" : "uncordon", target),
    path,
    before: await user.api.get(path),
    patch: { spec: { unschedulable: isCordoned || null } },
  });
}

type Patching = {
  readonly command: string;
  readonly path: string;
  readonly before: JsonObject;
  readonly patch: JsonObject;
  /** Adds what the server leaves out of its answer. */
  readonly complete?: (answer: JsonObject) => JsonObject;
};

async function planPatch(user: User, target: Target, patching: Patching): Promise<Plan> {
  const { command, path, before, patch, complete = (answer) => answer } = patching;
  const after = complete(await user.api.call("PATCH", `${path}?${writeQuery}&dryRun=All`, patch));
  const steps = updateSteps(target, before, after);
  const { uid, resourceVersion } = versionOf(before);
  const write = { method: "PATCH", path: `${path}?${writeQuery}`, body: { ...patch, metadata: { resourceVersion } } };
  return {
    command,
    steps,
    // Not the result of the dry run, to which a webhook may add something else each time.
    basis: [uid, basisOfUpdate(before, mergePatch(before, patch) as JsonObject)],
    change: async () => updateChange(target, before, after),
    execute: async (run) => {
      if (steps.length > 0) await run.write(0, write);
      return [];
    },
  };
}
