// The cloud node lifecycle controller: deletes a Node whose machine no longer exists, and taints one whose machine is
// off. It asks only about Nodes that are not Ready, so a cloud that answers wrongly cannot remove a working node.
import { cloudNode, type Node, resources } from "@keelson/api";
import type { CloudProvider } from "../provider.ts";
import { accepted, type CloudController, type CloudWorld, recorderOf, write } from "./cloud-controller.ts";
import { belongsTo } from "./node.ts";

const name = "cloud-node-lifecycle-controller";
const type = resources.nodes;

export function lifecycleController(world: CloudWorld, provider: CloudProvider, periodMs: number): CloudController {
  const nodes = world.informers.of(type);
  const record = recorderOf(world, type, name);
  const setShutDown = async (node: Node, isShutDown: boolean): Promise<void> => {
    const present = node.spec?.taints ?? [];
    const others = present.filter(({ key }) => key !== cloudNode.shutdownTaint);
    if (isShutDown === others.length < present.length) return;
    const taints = isShutDown ? [...others, { key: cloudNode.shutdownTaint, effect: "NoSchedule" }] : others;
    const why = `the node's machine is ${isShutDown ? "off" : "on"}`;
    await write(world, type, node, { patch: { spec: { taints: taints.length === 0 ? null : taints } }, why });
  };
  const remove = async (node: Node): Promise<void> => {
    const { name: key = "", uid, resourceVersion } = node.metadata;
    const cause = { why: "the node's machine no longer exists", parentRevision: Number(resourceVersion) };
    accepted(await world.client.delete(type, key, { uid, resourceVersion, cause, authority: world.authority }));
    record(node, "Normal", "DeletingNode", `Deleting node ${key} because it does not exist in the cloud provider`);
  };
  return {
    name,
    watch: (enqueue) => [
      nodes.onChange(({ key, object, previous }) => {
        if (object === undefined) return;
        const isSame = previous !== undefined && previous.spec?.providerID === object.spec?.providerID;
        if (!isSame || isReady(previous) !== isReady(object)) enqueue(key);
      }),
    ],
    reconcile: async (key) => {
      const node = nodes.get(key);
      if (node === undefined || !belongsTo(provider, node) || (node.metadata.deletionTimestamp ?? null) !== null)
        return undefined;
      if (isReady(node)) {
        await setShutDown(node, false);
        return undefined;
      }
      const instance = await provider.instanceOf(node);
      await (instance === undefined ? remove(node) : setShutDown(node, instance.isShutDown));
      return periodMs;
    },
    onFailure: (key, message) => record(nodes.get(key), "Warning", "InstanceCheckFailed", message),
  };
}

function isReady({ status }: Node): boolean {
  return status?.conditions?.some((one) => one.type === "Ready" && one.status === "True") === true;
}
