// What the pod network says on its Node: the condition NetworkUnavailable=False, which removes the taint that keeps pods off
// the node, and annotations such as its WireGuard key.
import { formatTime, resources, type Node, podNetworkReadyReason } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import type { ApiClient } from "@keelson/control";

const type = "NetworkUnavailable";
const reason = podNetworkReadyReason;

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
  await patchStatus(client, node, { status: { conditions: [condition] } });
}

/** An undefined value removes the annotation. Writes nothing when the Node says so already. */
export async function annotateNode(
  client: ApiClient,
  node: Node | undefined,
  { name, value }: { readonly name: string; readonly value: string | undefined },
): Promise<void> {
  if (node === undefined || node.metadata.annotations?.[name] === value) return;
  await patchStatus(client, node, { metadata: { annotations: { [name]: value ?? null } } });
}

/** The only write that the pod network is allowed. It can also change annotations. */
async function patchStatus(client: ApiClient, node: Node, patch: object): Promise<void> {
  const outcome = await client.patch<Node>(resources.nodes, node.metadata?.name ?? "", patch, {
    type: "strategic",
    subresource: "status",
  });
  // The Node was deleted; this is written again when it is recreated.
  if (!outcome.ok && outcome.status.code !== 404)
    throw new AppError("node.refused", outcome.status.message, { retryable: true });
}
