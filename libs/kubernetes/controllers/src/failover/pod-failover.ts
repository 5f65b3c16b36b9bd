// Applies the cluster's default failover to pods, running ones too, and tells a pod that asks for a fence if it gets none.
import {
  asksForFence,
  claimsToFence,
  type ClaimedStorage,
  type ControllerSpec,
  failoverAnnotation,
  fenceLeaseOf,
  fenceObstacle,
  idlePlan,
  type ObjectKey,
  type ObjectView,
  type Plan,
  type PlanContext,
  type Pod,
  resources,
  tolerates,
  trigger,
} from "@keelson/api";
import { fenceDeclarationMs, podFailoverRecheckMs } from "../limits.ts";
import { eventAbout } from "../shared/events.ts";
import { controllerReferenceOf } from "../shared/owners.ts";
import { isActive } from "../shared/pods.ts";
import { patchMetadata } from "../shared/update.ts";
import { defaultTolerationSeconds, unreachableTaint } from "../tainteviction/controller.ts";
import { mayRunTwice } from "./duplicable.ts";
import { canMove, resourcesOfMovability } from "./movable.ts";

/** What happens to the pods of a lost node that may not run twice, unless their annotation says otherwise. */
export type DefaultFailover = "none" | "fence";

/** On a pod: "true" if its failover annotation comes from the cluster's default, and goes with it. */
const byDefaultAnnotation = "keelson.dev/failover-by-default";

export function podFailoverController(byDefault: DefaultFailover): ControllerSpec {
  const concerns = ({ metadata: { annotations } }: Pod): boolean =>
    byDefault === "fence" ||
    annotations?.[failoverAnnotation] !== undefined ||
    annotations?.[byDefaultAnnotation] !== undefined;
  return {
    name: "pod-failover",
    component: "node-controller",
    reads: [...resourcesOfMovability, resources.csidrivers, resources.deployments, resources.nodes],
    triggers: [trigger(resources.pods, ({ key, object }) => (object === undefined || concerns(object) ? [key] : []))],
    plan: (view, key, context) => planPodFailover(view, key, { ...context, byDefault }),
  };
}

type Context = PlanContext & { readonly byDefault: DefaultFailover };

function planPodFailover(view: ObjectView, key: ObjectKey, context: Context): Plan {
  const pod = view.get(resources.pods, key);
  // Once a pod has a node, its claims are bound.
  if (pod === undefined || !isActive(pod) || (pod.spec?.nodeName ?? "") === "") return idlePlan();
  const { [failoverAnnotation]: chosen, [byDefaultAnnotation]: marked } = pod.metadata.annotations ?? {};
  if (chosen !== undefined && marked === undefined)
    return asksForFence(pod) ? planNotice(view, pod, context) : idlePlan();
  const annotate = (failover: string | null, why: string): Plan => {
    const annotations = { [failoverAnnotation]: failover, [byDefaultAnnotation]: failover === "fence" ? "true" : null };
    return { steps: [[patchMetadata(resources.pods, pod, { annotations })]], why };
  };
  if (chosen === "none") return annotate("none", "it has opted out of the cluster's default failover");
  const isWanted = context.byDefault === "fence" && needsFence(view, pod);
  if (!isWanted) return marked === undefined ? idlePlan() : annotate(null, "the default failover no longer applies");
  if (chosen !== undefined) return planNotice(view, pod, context);
  if (!hasObstacle(view, pod) && canMoveAtAll(view, pod))
    return annotate("fence", "the cluster's default failover is a fence");
  // A CSIDriver may get its annotation, or the cluster another node.
  return { ...idlePlan(), wakeAtMs: context.nowMs + podFailoverRecheckMs };
}

/** A pod that chose to stay on a lost node for longer than usual keeps that choice. */
function needsFence(view: ObjectView, pod: Pod): boolean {
  const stays = pod.spec?.tolerations?.some(
    (one) => tolerates(one, unreachableTaint) && Number(one.tolerationSeconds ?? Infinity) > defaultTolerationSeconds,
  );
  return stays !== true && controllerReferenceOf(pod) !== undefined && !mayRunTwice(view, pod);
}

/** What this leader knows of a running pod that will not fail over. `sinceMs` is monotonic. */
type Unprotected = { readonly uid: string | undefined; readonly sinceMs: number; readonly isTold: boolean };

/** The kubelet reports the obstacles in a pod itself. These are the ones that it cannot know, or does not. */
function planNotice(view: ObjectView, pod: Pod, { memory, monoMs, nowMs }: PlanContext): Plan {
  const { uid } = pod.metadata;
  if (pod.status?.phase !== "Running" || hasObstacle(view, pod)) return idlePlan();
  const lease = fenceLeaseOf(view.get(resources.nodes, pod.spec?.nodeName ?? ""));
  const isDeclared = lease !== undefined && lease.witnesses.length > 0 && lease.pods.some((one) => one.uid === uid);
  const isMovable = canMoveAtAll(view, pod);
  if (isDeclared && isMovable) return idlePlan();
  const known = memory as Unprotected | undefined;
  const state = known !== undefined && known.uid === uid ? known : { uid, sinceMs: monoMs, isTold: false };
  const leftMs = state.sinceMs + fenceDeclarationMs - monoMs;
  if (leftMs > 0) return { ...idlePlan(), memory: state, wakeAtMs: nowMs + leftMs };
  const obstacle = isMovable
    ? "its node does not fence it. That takes a release after 0.8, Keelson's pod network, another such node, and a machine that is never suspended"
    : "no other node suits it";
  const message = `The pod does not fail over, because ${obstacle}`;
  const event = eventAbout(resources.pods, pod, { type: "Warning", reason: "NotFenced", message });
  return { ...idlePlan(), memory: { ...state, isTold: true }, events: state.isTold ? [] : [event] };
}

function hasObstacle(view: ObjectView, pod: Pod): boolean {
  const storage = new Map<string, ClaimedStorage>();
  for (const name of claimsToFence(pod)) {
    const claim = view.get(resources.persistentvolumeclaims, `${pod.metadata.namespace}/${name}`);
    const volume = view.get(resources.persistentvolumes, claim?.spec?.volumeName ?? "");
    // The view lags behind the binding.
    if (volume === undefined) return true;
    storage.set(name, { volume, driver: view.get(resources.csidrivers, volume.spec?.csi?.driver ?? "") });
  }
  return fenceObstacle(pod, storage) !== undefined;
}

function canMoveAtAll(view: ObjectView, pod: Pod): boolean {
  return canMove(view, pod, view.list(resources.nodes));
}
