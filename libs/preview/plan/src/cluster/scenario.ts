// Everything that a plan needs from the real cluster: its objects, and the change as its admission has seen it. After
// this, the cluster is not asked again.
import {
  fieldAt,
  isDrainable,
  isMirrorPod,
  jsonEqual,
  keyOf,
  type KubeObject,
  type Node,
  parseSelector,
  type Pod,
  resourceId,
  resources,
  selectorMatches,
  textAt,
} from "@keelson/api";
import { AppError } from "@keelson/base";
import { discoverResources, inParallel, objectPath } from "@keelson/control";
import type { Clock } from "@keelson/ports";
import type { Change } from "../change.ts";
import type { Caveat, ObjectRef } from "../report.ts";
import { withChartWrites } from "./charts/chart-writes.ts";
import type { Charts } from "./charts/chart.ts";
import { dryRunSupport, schemaReader } from "./dry-run-support.ts";
import { lastOfEach, readAdmitted, subjectKey, subjectOfTarget, type Write } from "./dry-runs.ts";
import { reduced } from "./reduce.ts";
import { clientOver, evictionRequest, type Send, write } from "./requests.ts";
import { answered, readPath } from "./retries.ts";
import { type Snapshot, takeSnapshot } from "./snapshot.ts";
import { type QuorumLoss, quorumLossOf } from "./store-quorum.ts";
import { syncWrites, withCascades } from "./tools/gitops.ts";
import { helmWrites } from "./tools/helm.ts";
import { applyWrites, deleteWrites } from "./tools/kubectl.ts";
import { objectLister } from "./tools/lists.ts";
import { isDeletion, type ToolCluster, type ToolWrites } from "./tools/tool.ts";
import { unseenRemovals } from "./tools/unseen-removals.ts";

export type Drain = {
  /** They are in the order in which they are drained. */
  readonly nodes: readonly string[];
  /** Why a webhook or a policy rejects the eviction, by the pod's key. */
  readonly denied: ReadonlyMap<string, string>;
  /** False if the caller may not evict, so that no webhook was asked. */
  readonly isAuthorized: boolean;
};

export type Scenario = {
  readonly snapshot: Snapshot;
  readonly writes: readonly Write[];
  readonly drain: Drain | undefined;
  readonly lostNodes: ReadonlySet<string>;
  /** Set if the control plane cannot do without the nodes that are lost or drained. */
  readonly quorumLoss: QuorumLoss | undefined;
  /** True if all that the user changes is the version of a chart, so that every difference is its author's. */
  readonly isChartVersionOnly: boolean;
  /** What reading the change has left open. */
  readonly caveats: readonly Caveat[];
  /** The `subjectKey` of each application and chart source whose chart was rendered, so that its writes are among these. */
  readonly rendered: ReadonlySet<string>;
  /** The Secrets whose values a tool has put into the manifests. One without `live` could not be read. */
  readonly substituted: readonly Write[];
  /** The aggregated APIs that do not answer, if they keep the change's namespaces from being deleted. */
  readonly blockingApis: readonly string[];
};

export type ClusterAccess = {
  readonly send: Send;
  readonly clock: Clock;
  readonly objectsMax: number;
  readonly charts?: Charts | undefined;
};

export async function readScenario(access: ClusterAccess, change: Change): Promise<Scenario> {
  const { send, clock } = access;
  const discovery = await discoverResources(clientOver(send, clock));
  const cluster: ToolCluster = {
    send,
    clock,
    discovery,
    isSupported: dryRunSupport(send),
    schemaOf: schemaReader(send),
    list: objectLister(send, clock),
  };
  const own = await writesOf(cluster, change);
  const { rendered, ...direct } = await withChartWrites(cluster, own, { charts: access.charts, change });
  const { writes, caveats } = await withCascades(cluster, direct);
  const named = writes.map(({ type, namespace, name }) => (resourceId(type) === "namespaces" ? name : namespace));
  const namespaces = [...new Set(named)].filter((name) => name !== "");
  const snapshot = await takeSnapshot({ ...access, discovery, namespaces, needsContents: writes.some(takesAway) });
  if (snapshot.unlisted.has("namespaces")) await addNamespaces(send, snapshot, writes);
  // Only the first write of an object knows its state in the cluster. A later one deletes what the change has created.
  for (const { type, live } of lastOfEach(writes.toReversed())) {
    const collection = snapshot.collections.get(resourceId(type));
    if (live !== undefined && collection?.objects.has(keyOf(live)) === false)
      collection.objects.set(keyOf(live), reduced(type, live, collection));
  }
  const drained = drainedNodes(snapshot, change);
  const lostNodes = new Set(change.kind === "lose" ? selectNodes(snapshot, change.selector) : []);
  const gone = new Set([...lostNodes, ...drained]);
  dropComponentPods(snapshot, lostNodes);
  return {
    snapshot,
    writes,
    drain: drained.length > 0 ? await tryDrain(send, snapshot, drained) : undefined,
    lostNodes,
    quorumLoss: gone.size > 0 ? quorumLossOf(nodesOf(snapshot), gone) : undefined,
    isChartVersionOnly: change.kind === "helm" && change.isVersionOnly === true,
    caveats: [...caveats, ...(change.kind === "apply" ? unseenRemovals(change, own.writes, snapshot) : [])],
    rendered,
    substituted: own.substituted ?? [],
    blockingApis: await blockingApis(cluster, writes),
  };
}

/** The pods that show a machine's own processes are no workloads. What their loss means is judged with the node's. */
function dropComponentPods({ collections }: Snapshot, nodes: ReadonlySet<string>): void {
  const pods = collections.get("pods")?.objects;
  for (const [key, pod] of (pods ?? []) as Iterable<[string, Pod]>) {
    const { namespace, labels = {} } = pod.metadata;
    const isComponent = namespace === "kube-system" && isMirrorPod(pod) && "component" in labels && "tier" in labels;
    if (isComponent && nodes.has(pod.spec?.nodeName ?? "")) pods?.delete(key);
  }
}

/** Returns whether a write deletes an object, or changes the data of a ConfigMap or Secret. */
function takesAway({ live, wanted, isHook }: Write): boolean {
  if (wanted === undefined) return isHook !== true;
  const paths = [["data"], ["binaryData"]];
  return live !== undefined && paths.some((path) => !jsonEqual(fieldAt(live, ...path), fieldAt(wanted, ...path)));
}

/** Upstream's namespace controller finishes only when every API has answered its discovery. Keelson's does not wait for that. */
async function blockingApis({ send, discovery }: ToolCluster, writes: readonly Write[]): Promise<readonly string[]> {
  const deleted = (kind: string): readonly string[] =>
    writes.flatMap((one) => (one.type.kind === kind && isDeletion(one) ? one.name : []));
  const dead = discovery.unavailable
    .map(({ group, version }) => `${version}.${group}`)
    .filter((name) => !deleted("APIService").includes(name));
  if (dead.length === 0 || deleted("Namespace").length === 0) return [];
  const isUpstream = textAt((await readPath(send, "/version")).body, "goVersion") !== "";
  return isUpstream ? dead : [];
}

async function writesOf(cluster: ToolCluster, change: Change): Promise<ToolWrites> {
  const { send, discovery } = cluster;
  switch (change.kind) {
    case "apply":
      return applyWrites(cluster, change);
    case "helm":
      return helmWrites(cluster, change);
    case "sync":
      return syncWrites(cluster, change);
    case "delete":
    case "delete-manifests":
    case "delete-selected":
      return deleteWrites(cluster, change);
    case "admitted": {
      const writes = await inParallel(change.writes, (one) =>
        readAdmitted(send, subjectOfTarget(discovery, one.target), one),
      );
      return { writes, caveats: [] };
    }
    case "drain":
    case "drain-selected":
    case "lose":
      return { writes: [], caveats: [] };
  }
}

/** Admission needs the Namespace of every object. One that cannot be read either is assumed to have no labels. */
async function addNamespaces(send: Send, snapshot: Snapshot, writes: readonly Write[]): Promise<void> {
  const type = resources.namespaces;
  const pods = snapshot.collections.get("pods")?.objects.values() ?? [];
  const names = new Set([...pods].map(({ metadata }) => metadata.namespace ?? ""));
  for (const { namespace, refusal } of writes) if (refusal?.code !== 404) names.add(namespace);
  names.delete("");
  await inParallel([...names], async (name) => {
    const { code, body } = await readPath(send, objectPath(type, name));
    const object = code === 200 ? (body as KubeObject) : { metadata: { name, uid: name }, status: { phase: "Active" } };
    snapshot.collections.get("namespaces")?.objects.set(name, reduced(type, object));
  });
}

function nodesOf({ collections, unlisted }: Snapshot): readonly Node[] {
  const failure = unlisted.get("nodes");
  if (failure !== undefined)
    throw new AppError("plan.unlisted", `this plan needs the list of nodes: ${failure.message}`);
  return [...(collections.get("nodes")?.objects.values() ?? [])] as Node[];
}

function selectNodes(snapshot: Snapshot, text: string): readonly string[] {
  const nodes = nodesOf(snapshot);
  const [, prefix, name = text] = /^(node|zone)s?\/([^=]+)$/i.exec(text) ?? [];
  const parsed = parseSelector(text);
  const tests: readonly ((node: Node) => boolean)[] = [
    ({ metadata }) => prefix?.toLowerCase() !== "zone" && metadata.name === name,
    ({ metadata }) => prefix?.toLowerCase() !== "node" && metadata.labels?.["topology.kubernetes.io/zone"] === name,
    ({ metadata }) => text.trim() !== "" && parsed.ok && selectorMatches(parsed.selector, metadata.labels),
  ];
  const selected = tests.map((test) => nodes.filter(test)).find((found) => found.length > 0);
  if (selected === undefined)
    throw new AppError(
      "plan.invalid",
      `"${text}" is neither a node, nor a zone, nor a label selector that matches a node`,
    );
  return selected.map(keyOf);
}

function drainedNodes(snapshot: Snapshot, change: Change): readonly string[] {
  if (change.kind === "drain-selected") {
    const parsed = parseSelector(change.selector);
    const nodes = nodesOf(snapshot).filter(
      ({ metadata }) => parsed.ok && selectorMatches(parsed.selector, metadata.labels),
    );
    if (nodes.length === 0) throw new AppError("plan.invalid", `the selector "${change.selector}" matches no node`);
    return nodes.map(keyOf);
  }
  if (change.kind !== "drain") return [];
  const known = new Set(nodesOf(snapshot).map(keyOf));
  const names = [change.node].flat().map((name) => name.replace(/^nodes?\//i, ""));
  const unknown = names.find((name) => !known.has(name));
  if (unknown !== undefined) throw new AppError("plan.invalid", `the cluster has no node "${unknown}"`);
  return [...new Set(names)];
}

/** Returns whether the writes that follow from an application, or from the source of a chart, are part of the scenario. */
export function isRendered({ rendered }: Scenario, { resource, kind, namespace, name }: ObjectRef): boolean {
  return rendered.has(subjectKey({ type: { group: resource.replace(/^[^.]*\.?/, ""), kind }, namespace, name }));
}

/** Returns whether a drain of these nodes evicts the pod. */
export function isEvictedByDrain(pod: Pod, nodes: readonly string[]): boolean {
  return nodes.includes(pod.spec?.nodeName ?? "") && isDrainable(pod);
}

async function tryDrain(send: Send, snapshot: Snapshot, nodes: readonly string[]): Promise<Drain> {
  const pods = [...(snapshot.collections.get("pods")?.objects.values() ?? [])] as Pod[];
  const keys = pods.filter((pod) => isEvictedByDrain(pod, nodes)).map(keyOf);
  const responses = await inParallel(keys, async (key) => {
    const request = evictionRequest(resources.pods, key);
    const response = await write(send, {
      ...request,
      body: { ...request.body, deleteOptions: { dryRun: ["All"] } },
    });
    const { code, body } = answered(response);
    return { key, code, message: textAt(body, "message") };
  });
  // Only the message tells admission from a disruption budget, which the copy applies as it changes over time.
  const denials = responses.filter(({ message }) => /webhook "|AdmissionPolicy '/.test(message));
  return {
    nodes,
    denied: new Map(denials.map(({ key, message }) => [key, message])),
    isAuthorized: responses.every((one) => one.code !== 403 || denials.includes(one)),
  };
}
