// Updates the cache and the queue from the informers: bound pods go into the cache, unscheduled pods into the queue,
// and relevant changes requeue unschedulable pods. Standbys run this too, so that they take over with a warm cache.
import {
  changed,
  jsonEqual,
  resourceClaimsOf,
  resources,
  type Change,
  type Namespace,
  type Node,
  type ObjectKey,
  type Pod,
  type Service,
} from "@keelson/api";
import {
  ClusterCache,
  hasLabels,
  podInfo,
  type PodInfo,
  reservesSame,
  type SchedulingQueue,
} from "@keelson/scheduling";
import type { Clock } from "@keelson/ports";
import type { Informers } from "@keelson/control";
import { schedulerNameOf } from "./binder.ts";
import { DeviceFollower } from "./device-follower.ts";
import { VolumeFollower } from "./volume-follower.ts";

export type ClusterFollowerOptions = {
  readonly informers: Informers;
  readonly queue: SchedulingQueue;
  readonly clock: Clock;
  readonly schedulerNames: readonly string[];
  /** Called when a pod may have become schedulable. */
  readonly wake: () => void;
  /** Takes the place of the pod informer's `onChange`, for a simulation that varies the order of new pods. */
  readonly followPods?: ((handler: (change: Change<Pod>) => void) => void) | undefined;
};

export class ClusterFollower {
  readonly cache: ClusterCache;
  readonly volumes: VolumeFollower;
  readonly devices: DeviceFollower;
  /** Trace that the last change of a waiting pod belongs to. */
  readonly traces = new Map<ObjectKey, string>();
  readonly #options: ClusterFollowerOptions;

  constructor(options: ClusterFollowerOptions) {
    this.#options = options;
    const { clock, informers, queue, wake } = options;
    this.volumes = new VolumeFollower(informers, {
      onClaim: (key) => {
        queue.onClaim(key, clock.monoMs());
        wake();
      },
      onVolume: () => {
        queue.onEvent("volume-changed", clock.monoMs());
        wake();
      },
    });
    this.devices = new DeviceFollower(informers, {
      // For a pod that lacks an extended resource, a new class is like a node that begins to advertise it.
      onClass: () => queue.onEvent("node-changed", clock.monoMs()),
      onReserved: (pod) => queue.resume(pod),
      onChange: () => {
        queue.onEvent("device-changed", clock.monoMs());
        wake();
      },
    });
    const services = informers.of<Service>(resources.services, { indexes: { firstLabel: firstSelected } });
    const namespaces = informers.of<Namespace>(resources.namespaces);
    this.cache = new ClusterCache({
      serviceSelectors: (namespace, labels) =>
        Object.entries(labels)
          .flatMap((label) => services.by("firstLabel", labelKey(namespace, label)))
          .map((service) => service.spec?.selector ?? {})
          .filter((selector) => hasLabels(labels, selector)),
      namespaceLabels: (namespace) => namespaces.get(namespace)?.metadata?.labels,
      volumes: this.volumes,
      devices: this.devices,
    });
    namespaces.onChange(() => this.cache.noteNamespaces());
    informers.of<Node>(resources.nodes).onChange((change) => this.#onNode(change));
    const followPods = options.followPods ?? ((handler) => informers.of<Pod>(resources.pods).onChange(handler));
    followPods((change) => this.#onPod(change));
  }

  #onNode(change: Change<Node>): void {
    const { queue, clock, wake } = this.#options;
    if (change.kind === "deleted") {
      this.cache.removeNode(change.key);
      queue.onEvent("node-changed", clock.monoMs()); // a topology domain may have disappeared
      return wake();
    }
    this.cache.setNode(change.object);
    if (change.kind === "updated" && !nodeChangeMatters(change.previous, change.object)) return;
    queue.onEvent(change.kind === "added" ? "node-added" : "node-changed", clock.monoMs());
    wake();
  }

  #onPod(change: Change<Pod>): void {
    const { queue, clock, wake } = this.#options;
    const pod = changed(change);
    const { key } = change;
    const uid = pod.metadata?.uid ?? "";
    const nodeName = pod.spec?.nodeName ?? "";
    const over = pod.status?.phase === "Succeeded" || pod.status?.phase === "Failed";
    if (change.kind === "deleted" || (over && nodeName !== "")) {
      const counted = this.cache.nodeOf(key) !== undefined;
      this.cache.removePod(key);
      const nominatedTo = this.#leaveQueue(key) !== undefined;
      if (counted || nominatedTo) queue.onEvent("pod-removed", clock.monoMs());
    } else if (nodeName !== "") {
      const news = this.cache.nodeOf(key) === undefined || this.cache.isAssumed(key, uid);
      this.cache.setPod(pod);
      const nominatedTo = this.#leaveQueue(key);
      if (nominatedTo !== undefined && nominatedTo !== nodeName) queue.onEvent("pod-removed", clock.monoMs());
      if (news) queue.onEvent("pod-placed", clock.monoMs());
      else if (change.kind === "updated" && podChangeMatters(change.previous, pod))
        queue.onEvent("pod-changed", clock.monoMs());
    } else if (over || !this.#isOurs(pod)) {
      this.#leaveQueue(key);
    } else if (!this.cache.isAssumed(key, uid)) {
      this.cache.removePod(key); // an earlier pod of the same name, whose binding is in flight
      if (change.traceparent !== undefined) this.traces.set(key, change.traceparent);
      const info = podInfo(pod);
      this.#restoreNomination(info, change.kind === "updated" ? change.previous : undefined);
      queue.put(info, clock.monoMs());
    } else if (queue.has(key)) {
      queue.put(podInfo(pod), clock.monoMs()); // the next cycle of a waiting pod must see its nomination
    }
    wake();
  }

  /** Returns the pod's nominated node. */
  #leaveQueue(key: ObjectKey): string | undefined {
    this.#options.queue.remove(key);
    this.traces.delete(key);
    return this.cache.promises.withdraw(key);
  }

  /** Restores nominations from pod status, so that they survive a failover. */
  #restoreNomination(info: PodInfo, previous: Pod | undefined): void {
    const nominated = info.pod.status?.nominatedNodeName ?? "";
    if (nominated !== "") this.cache.promises.promise(info, nominated);
    else if ((previous?.status?.nominatedNodeName ?? "") !== "") this.cache.promises.withdraw(info.key);
  }

  #isOurs(pod: Pod): boolean {
    if (typeof pod.metadata?.deletionTimestamp === "string") return false;
    if ((pod.spec?.schedulingGates ?? []).length > 0) return false;
    // The pod's status changes when its claims have been created from their templates.
    if (pod.spec?.resourceClaims !== undefined && resourceClaimsOf(pod).some(({ key }) => key === undefined))
      return false;
    return this.#options.schedulerNames.includes(schedulerNameOf(pod));
  }
}

/** Indexes a Service by one label of its selector, which is enough to find it from a pod. */
function firstSelected({ metadata, spec }: Service): readonly string[] {
  const [first] = Object.entries(spec?.selector ?? {});
  return first === undefined ? [] : [labelKey(metadata.namespace ?? "", first)];
}

function labelKey(namespace: string, [key, value]: readonly [string, string]): string {
  return `${namespace}/${key}=${value}`;
}

/** Pod status changes constantly; only the fields that filters read, and the start of termination, matter. */
function podChangeMatters(before: Pod, after: Pod): boolean {
  const isLeaving = ({ metadata }: Pod): boolean => typeof metadata.deletionTimestamp === "string";
  return (
    isLeaving(before) !== isLeaving(after) ||
    !jsonEqual(before.metadata.labels, after.metadata.labels) ||
    !reservesSame(before, after)
  );
}

/** Heartbeats update a node every few seconds; only the fields that filters read matter. */
function nodeChangeMatters(before: Node, after: Node): boolean {
  const relevantFields = ({ metadata, spec, status }: Node): unknown => [
    metadata.labels,
    spec?.taints,
    spec?.unschedulable,
    status?.allocatable,
    status?.declaredFeatures,
    status?.nodeInfo?.kubeProxyVersion,
  ];
  return !jsonEqual(relevantFields(before), relevantFields(after));
}
