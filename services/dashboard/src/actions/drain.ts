// Drains a node as kubectl does: cordons it, evicts its pods within their disruption budgets, and waits until they are
// gone. It evicts only the pods of its plan, and only while each stands to lose what the plan said.
import {
  controllerReference,
  fieldAt,
  isDrainable,
  isTerminating,
  type JsonObject,
  type KubeObject,
  listAt,
  objectsAt,
  textAt,
} from "@keelson/api";
import { messageOf } from "@keelson/base";
import { ApiError } from "@keelson/control";
import { uidOf } from "@keelson/history";
import { isTransient } from "../cluster/api.ts";
import type { Target } from "../cluster/kinds.ts";
import type { User } from "../cluster/user.ts";
import { actionWaitMsMax, evictionPauseMs } from "../limits.ts";
import { ClusterChanged, kubectl, objectPath, type Plan, versionOf } from "./action.ts";
import { describeDeletion } from "./deletion.ts";
import { planCordon } from "./patches.ts";
import type { Run } from "./run.ts";

/** A pod as the plan found it, and the index of its step. */
type Eviction = { readonly pod: JsonObject; readonly step: number };

export async function planDrain(user: User, node: Target): Promise<Plan> {
  const cordon = await planCordon(user, node, true);
  // Those that are leaving already are only waited for.
  const pods = (await evictablePods(user, node)).filter((pod) => !isTerminating(pod));
  const evictions = pods.map((pod, index) => ({ pod, step: cordon.steps.length + index }));
  const flags = [
    "--ignore-daemonsets",
    ...(pods.some(hasLocalData) ? ["--delete-emptydir-data"] : []),
    ...(pods.some(isUnmanaged) ? ["--force"] : []),
  ];
  return {
    command: kubectl("drain", node, ...flags),
    steps: [...cordon.steps, ...pods.map((pod) => ({ verb: "evict", target: targetOfPod(pod), patch: [] }) as const)],
    conflicts: pods.flatMap(lossesOf),
    basis: [cordon.basis, pods.map(uidOf)],
    change: async () => ({ kind: "drain", node: node.name }),
    execute: async (run) => {
      await cordon.execute(run);
      return new Drain({ user, run, node }).evictAll(evictions);
    },
  };
}

type Parts = { readonly user: User; readonly run: Run; readonly node: Target };

class Drain {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Resolves with what is still on the node when it gives up. */
  async evictAll(evictions: readonly Eviction[]): Promise<readonly string[]> {
    const { run } = this.#parts;
    for (const endMs = Date.now() + actionWaitMsMax; Date.now() < endMs; await run.sleep(evictionPauseMs)) {
      const waiting = await this.#round(evictions).catch((error: unknown) => {
        if (!isTransient(error)) throw error;
        return [`the cluster does not answer: ${messageOf(error)}`];
      });
      run.waitFor(waiting);
      if (waiting.length === 0) break;
    }
    return run.progress.waiting;
  }

  /** Tries each pod that is left once. Resolves with what remains to be waited for. */
  async #round(evictions: readonly Eviction[]): Promise<readonly string[]> {
    const { user, run, node } = this.#parts;
    const present = new Map((await evictablePods(user, node)).map((pod) => [uidOf(pod), pod]));
    const waiting: string[] = [];
    for (const eviction of evictions) {
      const pod = present.get(uidOf(eviction.pod));
      present.delete(uidOf(eviction.pod));
      if (pod === undefined || isTerminating(pod)) run.complete(eviction.step);
      if (pod === undefined) continue;
      waiting.push(isTerminating(pod) ? describeDeletion(podName(pod), pod) : await this.#evict(eviction));
    }
    for (const pod of present.values()) if (isTerminating(pod)) waiting.push(describeDeletion(podName(pod), pod));
    const [arrival] = present.values();
    if (waiting.length === 0 && arrival !== undefined)
      throw new ClusterChanged(`${podName(arrival)} has come to the node since the preview`);
    return waiting;
  }

  /** Resolves with what the pod waits for now. */
  async #evict({ pod: planned, step }: Eviction): Promise<string> {
    const { user, run, node } = this.#parts;
    const target = targetOfPod(planned);
    const subject = podName(planned);
    const pod = await user.object(target, undefined);
    if (pod === undefined || uidOf(pod) !== uidOf(planned)) return `${subject} is gone`;
    const loss = lossesOf(pod).find((one) => !lossesOf(planned).includes(one));
    if (loss !== undefined) throw new ClusterChanged(loss);
    if (fieldAt(await user.object(node, undefined), "spec", "unschedulable") !== true)
      throw new ClusterChanged(`node/${node.name} is no longer cordoned`);
    const response = await run.send("POST", `${await objectPath(user, target)}/eviction`, {
      apiVersion: "policy/v1",
      kind: "Eviction",
      metadata: { name: target.name, namespace: target.namespace },
      deleteOptions: { preconditions: versionOf(pod) },
    });
    const { code, body } = response;
    if (code < 300) run.complete(step);
    if (code < 300 || code === 404) return `${subject} is being deleted`;
    // The pods of a namespace that is being deleted cannot be evicted, and go by themselves.
    const isLeaving = objectsAt(body, "details", "causes").some(({ reason }) => reason === "NamespaceTerminating");
    if (code === 409 || code === 429 || code >= 500 || isLeaving) return `${subject}: ${textAt(body, "message")}`;
    throw new ApiError(response);
  }
}

async function evictablePods({ api }: User, node: Target): Promise<readonly JsonObject[]> {
  const list = await api.get("/api/v1/pods", { fieldSelector: `spec.nodeName=${node.name}` });
  return objectsAt(list, "items").filter((pod) => isDrainable(pod as KubeObject));
}

function lossesOf(pod: JsonObject): readonly string[] {
  return [
    ...(isUnmanaged(pod) ? [`${podName(pod)} has no controller and will not come back`] : []),
    ...(hasLocalData(pod) ? [`${podName(pod)} will lose the data of its emptyDir volumes`] : []),
  ];
}

/** As for kubectl, a pod that has finished has nothing to lose. */
const isActive = (pod: JsonObject): boolean => !/^(?:Succeeded|Failed)$/.test(textAt(pod, "status", "phase"));

const isUnmanaged = (pod: JsonObject): boolean => isActive(pod) && controllerReference(pod) === undefined;

const hasLocalData = (pod: JsonObject): boolean =>
  isActive(pod) && listAt(pod, "spec", "volumes").some((volume) => fieldAt(volume, "emptyDir") !== undefined);

function podName(pod: JsonObject): string {
  const { namespace, name } = targetOfPod(pod);
  return `pod/${name} in ${namespace}`;
}

function targetOfPod(pod: JsonObject): Target {
  return { resource: "pods", namespace: textAt(pod, "metadata", "namespace"), name: textAt(pod, "metadata", "name") };
}
