// Device taint eviction: deletes a pod whose allocated device has a NoExecute taint, immediately or when the
// tolerationSeconds of its claim expire. Its keys are those of Pods, and the names of DeviceTaintRules for their status.
import {
  changed,
  type ControllerSpec,
  type DeviceRequestAllocationResult,
  deviceTaints,
  hasResourceClaims,
  idlePlan,
  jsonEqual,
  keyOf,
  type ObjectKey,
  type ObjectView,
  type Plan,
  type PlanContext,
  poolKey,
  resourceClaimsOf,
  type ResourceResourceClaim as ResourceClaim,
  resources,
  type Taint,
  trigger,
  viewIndex,
} from "@keelson/api";
import { compareInt64 } from "../shared/int64.ts";
import { eventAbout } from "../shared/events.ts";
import { isActive } from "../shared/pods.ts";
import { disruption, evictionTime } from "../tainteviction/controller.ts";
import { planRuleStatus } from "./taint-rule-status.ts";

const claims = resources.resourceclaims;

export const deviceTaintEvictionController: ControllerSpec = {
  name: "device-taint-eviction",
  component: "device-taint-eviction-controller",
  indexes: [
    viewIndex(claims, "pool", (claim) => [
      ...new Set(resultsOf(claim).map(({ driver, pool }) => poolKey(driver, pool))),
    ]),
    viewIndex(resources.resourceslices, "pool", ({ spec }) => [poolKey(spec.driver, spec.pool.name)]),
  ],
  triggers: [
    trigger(resources.pods, (change, view) =>
      hasResourceClaims(changed(change)) ? [...rulesOf(view), change.key] : [],
    ),
    trigger(claims, (change, view) => [...rulesOf(view), ...podsOf(changed(change))]),
    trigger(resources.devicetaintrules, ({ key, object, previous }, view) =>
      jsonEqual(object?.spec, previous?.spec) ? [key] : [key, ...view.list(claims).flatMap(podsOf)],
    ),
    trigger(resources.resourceslices, (change, view) => {
      const { driver, pool } = changed(change).spec;
      return view.by(claims, "pool", poolKey(driver, pool.name)).flatMap(podsOf);
    }),
  ],
  plan: (view, key, context) => (key.includes("/") ? planDeviceEviction : planRuleStatus)(view, key, context),
};

/** The rules that evict. They are queued before the pods, so that they count a pod before it is gone. */
function rulesOf(view: ObjectView): ObjectKey[] {
  return view
    .list(resources.devicetaintrules)
    .flatMap((rule) => (rule.spec.taint.effect === "NoExecute" ? keyOf(rule) : []));
}

/** Reconciles one Pod. */
function planDeviceEviction(view: ObjectView, key: ObjectKey, { nowMs }: PlanContext): Plan {
  const pod = view.get(resources.pods, key);
  if (pod === undefined || !isActive(pod) || (pod.spec?.nodeName ?? "") === "") return idlePlan();
  const [first] = resourceClaimsOf(pod)
    .flatMap((ref) => resultsOf(view.get(claims, ref.key ?? "")))
    .flatMap((result) => {
      const atMs = evictionTime(noExecuteTaints(view, result), pod, result.tolerations ?? [], nowMs);
      return atMs === undefined ? [] : [{ atMs, device: `${poolKey(result.driver, result.pool)}/${result.device}` }];
    })
    .sort((a, b) => a.atMs - b.atMs);
  if (first === undefined) return idlePlan();
  if (first.atMs > nowMs)
    return { steps: [], wakeAtMs: first.atMs, why: `tolerates the taints of ${first.device} for now` };
  const why = `does not tolerate a NoExecute taint of the device ${first.device}`;
  const event = eventAbout(resources.pods, pod, {
    reason: "DeviceTaintManagerEviction",
    message: `Marking for deletion: ${why}`,
  });
  const cause = {
    reason: "DeletionByDeviceTaintManager",
    message: "Device Taint manager: deleting due to NoExecute taint",
  };
  return {
    steps: [
      [disruption(pod, nowMs, cause)],
      [{ verb: "delete", type: resources.pods, key, uid: pod.metadata.uid, event }],
    ],
    why,
  };
}

function noExecuteTaints(view: ObjectView, { driver, pool, device: name }: DeviceRequestAllocationResult): Taint[] {
  const published = view
    .by(resources.resourceslices, "pool", poolKey(driver, pool))
    .toSorted((a, b) => compareInt64(b.spec.pool.generation, a.spec.pool.generation))
    .flatMap(({ spec }) => spec.devices ?? []);
  const device = published.find((one) => one.name === name) ?? { name };
  const taints = deviceTaints({ driver, pool, device }, view.list(resources.devicetaintrules));
  return taints.filter(({ effect }) => effect === "NoExecute");
}

function resultsOf(claim: ResourceClaim | undefined): readonly DeviceRequestAllocationResult[] {
  return claim?.status?.allocation?.devices?.results ?? [];
}

function podsOf({ metadata, status }: ResourceClaim): ObjectKey[] {
  return (status?.reservedFor ?? []).map(({ name }) => `${metadata.namespace ?? ""}/${name}`);
}
