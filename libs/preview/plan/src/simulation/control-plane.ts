// Runs the production controllers and scheduler on a copy. Controllers that act on time or on measurements do not run,
// such as those of CronJobs and autoscalers: what they do is no consequence of a change.
import { type Pod, resourceId, resources, type ResourceType, stringAt } from "@keelson/api";
import { assert } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { parseControllerManagerConfig, prepareControllers } from "@keelson/service-controller-manager";
import { parseSchedulerConfig, prepareScheduler } from "@keelson/service-scheduler";
import type { Scope } from "@keelson/ports";
import { silentTelemetry } from "@keelson/sim";
import type { Snapshot } from "../cluster/snapshot.ts";
import { horizonMs } from "../limits.ts";
import type { Copy } from "./copy.ts";
import type { SchedulingOrder } from "./scheduling-order.ts";

const { nodes, persistentvolumeclaims: claims, persistentvolumes: volumes, controllerrevisions: revisions } = resources;

/** A controller runs only if these were listed. It would otherwise take what it cannot see for missing. */
const controllerNeeds: Readonly<Record<string, readonly ResourceType[]>> = {
  deployment: [resources.deployments, resources.replicasets],
  replicaset: [resources.replicasets],
  replicationcontroller: [],
  daemonset: [resources.daemonsets, revisions, nodes],
  statefulset: [resources.statefulsets, revisions, claims],
  job: [resources.jobs],
  serviceaccount: [resources.serviceaccounts],
  "root-ca-certificate-publisher": [resources.configmaps],
  "node-lifecycle": [nodes],
  "taint-eviction": [nodes],
  "lost-node-eviction": [nodes, claims, volumes, resources.deployments, resources.replicasets],
  "node-fence": [nodes, claims, volumes],
  "pod-garbage-collector": [nodes],
  "persistentvolume-binder": [claims, volumes, resources.storageclasses],
  "persistentvolume-protection": [claims, volumes],
  "persistentvolumeclaim-protection": [],
  "volumeattributesclass-protection": [resources.volumeattributesclasses, claims, volumes],
  "ephemeral-volume": [claims],
  resourceclaim: [resources.resourceclaims, resources.resourceclaimtemplates],
  "local-path-provisioner": [claims, volumes, resources.storageclasses, nodes],
  namespace: [],
  "garbage-collector": [],
};

/** The controllers that cannot run. */
export function missingControllers({ unlisted }: Snapshot): readonly string[] {
  const isUnlisted = (type: ResourceType): boolean => unlisted.has(resourceId(type));
  return Object.keys(controllerNeeds).filter((name) => controllerNeeds[name]?.some(isUnlisted));
}

export function canSchedule(snapshot: Snapshot): boolean {
  const hasClaims = (snapshot.collections.get(resourceId(claims))?.objects.size ?? 0) > 0;
  const needs = [nodes, claims, ...(hasClaims ? [volumes, resources.storageclasses] : [])];
  return needs.every((type) => !snapshot.unlisted.has(resourceId(type)));
}

export type ControlPlaneOptions = {
  readonly snapshot: Snapshot;
  /** The controllers write through it. */
  readonly client: ApiClient;
  /** The default scheduler stands in for all of them. */
  readonly schedulerNames: ReadonlySet<string>;
  readonly order: SchedulingOrder;
};

/** Declares the informers, and returns the function that starts the work in a scope once they are in sync. */
export function prepareControlPlane(copy: Copy, options: ControlPlaneOptions): (own: Scope) => void {
  const { snapshot, client, schedulerNames, order } = options;
  const { clock, informers, prng, scope } = copy;
  const missing = missingControllers(snapshot);
  const names = Object.keys(controllerNeeds).filter((name) => !missing.includes(name));
  const controllers = parseControllerManagerConfig(["--kubeconfig=none", `--controllers=${names.join(",")}`], {});
  const profiles = [...new Set(["default-scheduler", ...schedulerNames])].map((schedulerName) => ({ schedulerName }));
  const file = JSON.stringify({
    apiVersion: "kubescheduler.config.k8s.io/v1",
    kind: "KubeSchedulerConfiguration",
    profiles,
  });
  const scheduler = parseSchedulerConfig(
    ["--kubeconfig=none", "--config=file", `--seed=${prng.u32()}`],
    {},
    () => file,
  );
  assert(controllers.ok && scheduler.ok, "the flags are valid");
  const httpClient = {
    origin: (): never => {
      throw new TypeError("the scheduler has no extenders");
    },
  };
  const world = { clock, scope, telemetry: silentTelemetry, rootCa: rootCaOf(snapshot), httpClient };
  const tools = { client, informers, prng, recorder: { record: () => undefined }, authority: undefined };
  // Nodes send no heartbeats here. One is silent only if its status says so.
  const patient = { monitorGraceMs: 10 * horizonMs, startupGraceMs: 10 * horizonMs };
  const runControllers = prepareControllers(world, { ...controllers.config, nodes: patient }, tools);
  const schedule = canSchedule(snapshot)
    ? prepareScheduler(world, scheduler.config, { ...tools, followPods: (handler) => order.follow(handler) })
    : undefined;
  return (own) => {
    runControllers(own);
    if (schedule === undefined) bindAnywhere(copy);
    else own.run("scheduler", schedule);
  };
}

/** Without the nodes, every pod is assumed to find room. */
function bindAnywhere({ client, informers, scope }: Copy): void {
  const name = informers.of(nodes).list()[0]?.metadata.name ?? "unknown";
  informers.of<Pod>(resources.pods).onChange(({ kind, key, object }) => {
    if (kind !== "added" || (object.spec?.nodeName ?? "") !== "" || (object.status?.conditions ?? []).length > 0)
      return;
    const binding = { apiVersion: "v1", kind: "Binding", metadata: { name: object.metadata.name }, target: { name } };
    scope.run("bind", async () => void (await client.createSubresource(resources.pods, key, "binding", binding)));
  });
}

/** The publisher leaves the copied ConfigMaps alone if it has the same certificates. */
function rootCaOf({ collections }: Snapshot): string {
  const published = collections
    .get("configmaps")
    ?.objects.values()
    .find(({ metadata }) => metadata.name === "kube-root-ca.crt");
  return stringAt(published, "data", "ca.crt") || "unknown";
}
