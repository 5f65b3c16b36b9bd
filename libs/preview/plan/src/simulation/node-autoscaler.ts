// Stands in for cluster-autoscaler and Karpenter. For a pod that the change leaves without a node, it asks the scheduler's filters
// whether a new node of some group would take it, and adds that node. It never removes one.
import {
  conditionOf,
  controllerOf,
  type JsonObject,
  listAt,
  type Node,
  objectAt,
  objectsAt,
  type Pod,
  quantityOf,
  quantityValue,
  resources,
  stringAt,
  stringsAt,
} from "@keelson/api";
import { isActive } from "@keelson/controllers";
import { defaultProfile, explainScheduling, podRequest } from "@keelson/scheduling";
import type { NodeGroup } from "../cluster/node-groups.ts";
import { templateIdOf } from "../grading/moment.ts";
import { addedNodesMax, autoscalerScanMs, nodeProvisionMs, podStartMs, provisionedCoresMax } from "../limits.ts";
import type { Copy } from "./copy.ts";

/** A node that the stand-in has added. */
export type AddedNode = { readonly name: string; readonly group: NodeGroup };

/** A node that could be added, with the pods that DaemonSets would put on it. */
type Candidate = { readonly group: NodeGroup; readonly node: Node; readonly daemons: readonly Pod[] };

const zoneLabel = "topology.kubernetes.io/zone";

/** Pods that have no node already are left alone: the real autoscaler has seen them. The result grows as the copy runs. */
export function startNodeAutoscaler(
  copy: Copy,
  groups: readonly NodeGroup[],
  lostNodes: ReadonlySet<string>,
): readonly AddedNode[] {
  const { client, informers, scope } = copy;
  const added: AddedNode[] = [];
  if (groups.length === 0) return added;
  const room = new Map(groups.map((group) => [group, group.room]));
  const hopeless = new Set(informers.list(resources.pods).filter(isUnschedulable).map(templateIdOf));
  const nextPod = () =>
    informers.list(resources.pods).find((pod) => isUnschedulable(pod) && !hopeless.has(templateIdOf(pod)));
  const addNodeFor = async (pod: Pod): Promise<void> => {
    const name = `autoscaled-${added.length + 1}`;
    const candidate = groups
      .flatMap((group) => candidatesOf(copy, group, { name, pod, lostNodes }))
      .find((one) => costOf(one) <= (room.get(one.group) ?? 0) && fits(copy, one, pod));
    if (candidate === undefined) {
      hopeless.add(templateIdOf(pod));
      return;
    }
    const { group, node } = candidate;
    room.set(group, (room.get(group) ?? 0) - costOf(candidate));
    added.push({ name, group });
    // The node starts cordoned, so that the pods of DaemonSets get their room before the others take it.
    await client.create(resources.nodes, { ...node, spec: { ...node.spec, unschedulable: true } });
    await scope.sleep(podStartMs);
    await client.patch(resources.nodes, name, { spec: { unschedulable: null } }, { type: "merge" });
    await scope.sleep(autoscalerScanMs);
  };
  scope.run("node autoscaler", async () => {
    for (; !scope.stopped && added.length < addedNodesMax; await scope.sleep(autoscalerScanMs)) {
      if (nextPod() === undefined) continue;
      await scope.sleep(nodeProvisionMs);
      for (let pod = nextPod(); pod && !scope.stopped && added.length < addedNodesMax; pod = nextPod())
        await addNodeFor(pod);
    }
  });
  return added;
}

function isUnschedulable(pod: Pod): boolean {
  return (
    isActive(pod) && !pod.spec?.nodeName && stringAt(conditionOf(pod, "PodScheduled"), "reason") === "Unschedulable"
  );
}

function costOf({ group, node }: Candidate): number {
  return group.template === undefined ? 1 : Number(quantityValue(quantityOf(node.status?.capacity?.["cpu"] ?? "0")));
}

type Demand = { readonly name: string; readonly pod: Pod; readonly lostNodes: ReadonlySet<string> };

/** Returns a node like a member for each zone of the group, and for Karpenter also one that is made for the pod. */
function candidatesOf({ informers }: Copy, group: NodeGroup, { name, pod, lostNodes }: Demand): readonly Candidate[] {
  const zoneOf = ({ metadata }: Node): string => metadata.labels?.[zoneLabel] ?? "";
  const isLost = ({ metadata }: Node): boolean => lostNodes.has(metadata.name ?? "");
  // A zone that has lost all of several nodes is itself lost. A single lost node is replaced.
  const zones = [...Map.groupBy(group.members, zoneOf).values()].filter(
    (same) => lostNodes.size <= 1 || !same.every(isLost),
  );
  const models = zones.flatMap((same) => same.slice(0, 1));
  const like = models.map((model): Candidate => {
    const taints = model.spec?.taints?.filter(
      ({ key }) => !/^node\.kubernetes\.io\/|ClusterAutoscaler$|^karpenter\.sh\//.test(key),
    );
    const daemons = informers
      .list(resources.pods)
      .filter((one) => one.spec?.nodeName === model.metadata.name && controllerOf(one)?.kind === "DaemonSet")
      .map((one) => ({
        ...one,
        metadata: { ...one.metadata, name: `${one.metadata.name}-${name}` },
        spec: { containers: [], ...one.spec, nodeName: name },
      }));
    return {
      group,
      daemons,
      node: nodeOf(name, {
        labels: model.metadata.labels ?? {},
        taints: taints ?? [],
        capacity: model.status?.allocatable ?? {},
      }),
    };
  });
  const made = group.template && nodeFromPool(name, group, pod);
  return made ? [...like, { group, node: made, daemons: [] }] : like;
}

/** Karpenter picks an instance type that is large enough, unless the pool names its types. Their sizes are not in the API. */
function nodeFromPool(name: string, { template, name: pool }: NodeGroup, pod: Pod): Node | undefined {
  const requirements = objectsAt(template, "spec", "requirements").filter((one) => one["operator"] === "In");
  const { cpuMilli, memory, scalars } = podRequest(pod.spec);
  const cores = Math.ceil(cpuMilli / 1_000) + 1;
  const isSizeFixed = requirements.some((one) => /instance-(?:type|size|cpu|memory)$/.test(stringAt(one, "key")));
  if (isSizeFixed || cores > provisionedCoresMax) return undefined;
  const chosen = requirements.map((one) => {
    const values = stringsAt(one, "values");
    return [
      stringAt(one, "key"),
      values.find((value) => value === pod.spec?.nodeSelector?.[stringAt(one, "key")]) ?? values[0],
    ];
  });
  const labels = {
    "kubernetes.io/os": "linux",
    ...objectAt(template, "metadata", "labels"),
    ...Object.fromEntries(chosen),
    "karpenter.sh/nodepool": pool,
  };
  const extended = Object.fromEntries([...scalars].map(([resource, amount]) => [resource, String(amount)]));
  const capacity = {
    ...extended,
    cpu: String(cores),
    memory: String(memory + cores * 2 ** 31),
    "ephemeral-storage": "100Gi",
    pods: "110",
  };
  return nodeOf(name, { labels, taints: listAt(template, "spec", "taints"), capacity });
}

function nodeOf(
  name: string,
  { labels, taints, capacity }: { labels: object; taints: readonly unknown[]; capacity: JsonObject },
): Node {
  return {
    apiVersion: "v1",
    kind: "Node",
    metadata: { name, labels: { ...labels, "kubernetes.io/hostname": name } },
    spec: { taints },
    status: { capacity, allocatable: capacity, conditions: [{ type: "Ready", status: "True" }] },
  } as Node;
}

function fits({ log }: Copy, { node, daemons }: Candidate, pod: Pod): boolean {
  const state = log.state();
  const objects = {
    nodes: [...state.of(resources.nodes).values(), node],
    pods: [...state.of(resources.pods).values(), ...daemons],
    services: [],
    namespaces: [...state.of(resources.namespaces).values()],
    claims: [...state.of(resources.persistentvolumeclaims).values()],
    volumes: [...state.of(resources.persistentvolumes).values()],
    storageClasses: [...state.of(resources.storageclasses).values()],
  };
  return explainScheduling(objects, pod, defaultProfile).some(
    (one) => one.node === node.metadata.name && one.rejections.length === 0,
  );
}
