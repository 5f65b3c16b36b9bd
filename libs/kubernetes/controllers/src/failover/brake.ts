// The brake for mass failures, as it applies to a failover. That begins seconds after a fault, when most nodes that have
// failed together are still ready, and some have no witness left. So more nodes count as down than for taints.
import { keyOf, type Node, type ObjectView, type Plan, type PlanContext, resources } from "@keelson/api";
import { lossEvidenceMs, othersRecheckMs } from "../limits.ts";
import { outageExtent } from "../nodelifecycle/outage.ts";
import { isNodeReady } from "../nodelifecycle/plan.ts";
import { isReported, nodeLeaseKey } from "../nodeloss/testimony.ts";
import { eventAbout } from "../shared/events.ts";

/** Whether so many nodes have failed with this one, or may have, that none of its pods is replaced early. */
export function isMassFailure(view: ObjectView, node: Node, monoMs: number): boolean {
  const isKnownDown = (one: Node): boolean => !isNodeReady(one) || isReported(view, keyOf(one), monoMs);
  // The Node last changed because of its fault. Whoever has renewed a Lease since shortly before that has outlived it.
  const faultMs = (view.seenMs(resources.nodes, keyOf(node)) ?? monoMs) - lossEvidenceMs;
  const isUnheard = (one: Node): boolean =>
    (view.seenMs(resources.leases, nodeLeaseKey(keyOf(one))) ?? monoMs) < faultMs;
  // With one or two failures, the failover does not wait for everybody's next renewal.
  const hasJustFailed = (one: Node): boolean =>
    isKnownDown(one) && (isNodeReady(one) || (view.seenMs(resources.nodes, keyOf(one)) ?? monoMs) >= faultMs);
  const areSeveralDown = view.list(resources.nodes).filter(hasJustFailed).length > 2;
  const isDown = (one: Node): boolean => isKnownDown(one) || (areSeveralDown && isUnheard(one));
  return outageExtent(view, node, { isDown, zoneNodesMax: Infinity }) !== "few";
}

const withheldMessages = {
  outage: "So many nodes are down that the pods of this one are not replaced early",
  witnesses: "This node cannot be fenced, because too few of its witnesses are up",
} as const;

/** The parts of a plan that tell people, once, why a failover does not happen, and that check again later. */
export function withheld(
  node: Node,
  cause: keyof typeof withheldMessages,
  { memory, nowMs }: PlanContext,
): Pick<Plan, "events" | "memory" | "wakeAtMs"> {
  const note = { type: "Warning", reason: "FailoverWithheld", message: withheldMessages[cause] } as const;
  const events = memory === cause ? [] : [eventAbout(resources.nodes, node, note)];
  return { events, memory: cause, wakeAtMs: nowMs + othersRecheckMs };
}
