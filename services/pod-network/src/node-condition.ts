// Sets the Node's condition NetworkUnavailable to False, which removes the taint that keeps pods off the node.
import { formatTime, resources, type Node } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import type { ApiClient } from "@keelson/control";

const type = "NetworkUnavailable";
const reason = "PodNetworkIsUp";

/** Writes nothing when the Node says so already. */
export async function reportNetwork(client: ApiClient, clock: Clock, node: Node): Promise<void> {
  const before = node.status?.conditions?.find((condition) => condition.type === type);
  if (before?.status === "False" && before.reason === reason) return;
  const now = formatTime(clock.wallMs());
  const condition = {
    type,
    status: "False",
    reason,
    message: "keelson-pod-network is running on this node",
    lastHeartbeatTime: now,
    lastTransitionTime: before?.status === "False" ? (before.lastTransitionTime ?? now) : now,
  };
  const outcome = await client.patch<Node>(
    resources.nodes,
    node.metadata?.name ?? "",
    { status: { conditions: [condition] } },
    { type: "strategic", subresource: "status" },
  );
  // The Node was deleted; the condition is set again when it is recreated.
  if (!outcome.ok && outcome.status.code !== 404)
    throw new AppError("node.refused", outcome.status.message, { retryable: true });
}
