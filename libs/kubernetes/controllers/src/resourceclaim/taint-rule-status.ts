// The condition EvictionInProgress of a DeviceTaintRule. For the effect NoExecute it counts the pods that are still to be
// evicted and those that were. For another effect it is written once per generation, as a preview of NoExecute.
import {
  deviceTaints,
  type DeviceTaintRule,
  formatTime,
  idlePlan,
  type ObjectKey,
  type ObjectView,
  type Plan,
  type PlanContext,
  type Pod,
  poolKey,
  resources,
} from "@keelson/api";
import { counted } from "@keelson/base";
import { taintRuleSettleMs } from "../limits.ts";
import { isActive } from "../shared/pods.ts";
import { statusUpdate, withStatus } from "../shared/status.ts";
import { evictionTime } from "../tainteviction/controller.ts";

const rules = resources.devicetaintrules;
const conditionType = "EvictionInProgress";

/** By the pod's UID. */
type Evictions = ReadonlyMap<string, { readonly namespace: string; readonly atMs: number }>;
type Memory = { readonly uid: string | undefined; readonly pending: Evictions; readonly evictedCount: number };
type Finding = { readonly status: "True" | "False"; readonly reason: string; readonly message: string };

/** Reconciles one DeviceTaintRule. */
export function planRuleStatus(view: ObjectView, key: ObjectKey, context: PlanContext): Plan {
  const rule = view.get(rules, key);
  if (rule === undefined) return idlePlan();
  const { nowMs, monoMs } = context;
  const { uid, generation: observedGeneration } = rule.metadata;
  const conditions = rule.status?.conditions ?? [];
  const present = conditions.find(({ type }) => type === conditionType);
  const evicts = rule.spec.taint.effect === "NoExecute";
  if (!evicts && present !== undefined && present.observedGeneration === observedGeneration) return idlePlan();
  const pending = evictionsBy(rule, view, nowMs);
  const memory = evicts ? nextMemory(context.memory as Memory | undefined, { uid, pending, nowMs }) : undefined;
  // The scheduler may not have seen a new rule yet, and may still bind pods. The delay also limits the rate of writes.
  const waitMs = (view.seenMs(rules, key) ?? 0) + taintRuleSettleMs - monoMs;
  if (waitMs > 0) return { ...idlePlan(), memory, wakeAtMs: nowMs + waitMs };
  const finding = memory === undefined ? preview(rule, view, pending) : progress(memory);
  const lastTransitionTime = present?.status === finding.status ? present.lastTransitionTime : formatTime(nowMs);
  const condition = { type: conditionType, ...finding, observedGeneration, lastTransitionTime };
  const next =
    present === undefined ? [...conditions, condition] : conditions.with(conditions.indexOf(present), condition);
  const status = statusUpdate(rules, rule, { conditions: next });
  return { steps: [], ...withStatus(status), memory, why: status === undefined ? "" : finding.message };
}

/** A pod counts as evicted if it has stopped being pending at or after its time. */
function nextMemory(
  before: Memory | undefined,
  { uid, pending, nowMs }: Omit<Memory, "evictedCount"> & { readonly nowMs: number },
): Memory {
  if (before === undefined || before.uid !== uid) return { uid, pending, evictedCount: 0 };
  const evicted = [...before.pending].filter(([pod, { atMs }]) => !pending.has(pod) && atMs <= nowMs);
  return { uid, pending, evictedCount: before.evictedCount + evicted.length };
}

/** The running pods that the rule evicts, now or later, if its effect is NoExecute. */
function evictionsBy(rule: DeviceTaintRule, view: ObjectView, nowMs: number): Evictions {
  const taints = [{ ...rule.spec.taint, effect: "NoExecute" }];
  const evictions = new Map<string, { readonly namespace: string; readonly atMs: number }>();
  for (const { metadata, status } of view.list(resources.resourceclaims)) {
    const { namespace = "" } = metadata;
    const tainted = (status?.allocation?.devices?.results ?? []).filter((result) => selects(rule, result));
    for (const { name, uid } of tainted.length === 0 ? [] : (status?.reservedFor ?? [])) {
      const pod = view.get(resources.pods, `${namespace}/${name}`);
      if (pod?.metadata.uid !== uid || !isRunning(pod)) continue;
      const times = tainted.map(({ tolerations = [] }) => evictionTime(taints, pod, tolerations, nowMs) ?? Infinity);
      const atMs = Math.min(evictions.get(uid)?.atMs ?? Infinity, ...times);
      if (atMs !== Infinity) evictions.set(uid, { namespace, atMs });
    }
  }
  return evictions;
}

function isRunning(pod: Pod): boolean {
  return isActive(pod) && (pod.spec?.nodeName ?? "") !== "";
}

function selects(
  rule: DeviceTaintRule,
  { driver, pool, device }: Record<"driver" | "pool" | "device", string>,
): boolean {
  return deviceTaints({ driver, pool, device: { name: device } }, [rule]).length > 0;
}

function progress({ pending, evictedCount }: Memory): Finding {
  const evicted = evictedCount === 0 ? [] : [`${counted(evictedCount, "pod")} evicted since starting the controller.`];
  if (pending.size === 0)
    return { status: "False", reason: evictedCount === 0 ? "NotStarted" : "Completed", message: evicted.join("") };
  const waiting = `${counted(pending.size, "pod")} ${pending.size === 1 ? "needs" : "need"} to be evicted in ${namespacesOf(pending)}.`;
  return { status: "True", reason: "PodsPendingEviction", message: [waiting, ...evicted].join(" ") };
}

function preview(rule: DeviceTaintRule, view: ObjectView, pending: Evictions): Finding {
  const countSelected = (devices: readonly Record<"driver" | "pool" | "device", string>[]): number =>
    new Set(devices.filter((one) => selects(rule, one)).map((one) => `${poolKey(one.driver, one.pool)}/${one.device}`))
      .size;
  const published = view
    .list(resources.resourceslices)
    .flatMap(({ spec }) =>
      (spec.devices ?? []).map(({ name }) => ({ driver: spec.driver, pool: spec.pool.name, device: name })),
    );
  const allocated = view
    .list(resources.resourceclaims)
    .flatMap(({ status }) => status?.allocation?.devices?.results ?? []);
  const message = [
    `${counted(countSelected(published), "published device")} selected.`,
    `${counted(countSelected(allocated), "allocated device")} selected.`,
    `${counted(pending.size, "pod")} would be evicted in ${namespacesOf(pending)} if the effect was NoExecute.`,
    "This information will not be updated again. Recreate the DeviceTaintRule to trigger an update.",
  ].join(" ");
  return { status: "False", reason: rule.spec.taint.effect === "None" ? "NoEffect" : "OtherEffect", message };
}

function namespacesOf(evictions: Evictions): string {
  const { size } = new Set(evictions.values().map(({ namespace }) => namespace));
  return counted(size, size > 1 ? "different namespace" : "namespace");
}
