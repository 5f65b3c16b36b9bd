// The brake for mass failures, as it applies to a failover. That begins seconds after a fault, when most nodes that have
// failed together are still ready, and some have no witness left. So more nodes count as down than for taints.
import { keyOf, type Node, type ObjectView, resources } from "@keelson/api";
import { lossEvidenceMs } from "../limits.ts";
import { outageExtent } from "../nodelifecycle/outage.ts";
import { isNodeReady } from "../nodelifecycle/plan.ts";
import { isReported, nodeLeaseKey } from "../nodeloss/testimony.ts";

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
