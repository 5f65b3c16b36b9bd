// Manages the node's pod workers: routes API and runtime changes to each pod's worker, and starts workers to clean up
// pods that exist only in the runtime.
import {
  type Change,
  changed,
  isMirrorPod,
  isTerminating,
  keyOf,
  mirrorAnnotation,
  type Node,
  type Pod,
} from "@keelson/api";
import { messageOf } from "@keelson/base";
import { activeContainers, isComponentPod, isStatic, isTerminalPhase, mirrors, type Verdict } from "@keelson/pods";
import type { Informer } from "@keelson/control";
import type { Scope } from "@keelson/ports";
import { orphanedDirectoriesPollMs, predecessorPollMs } from "../limits.ts";
import { removeOrphanedLogs } from "../upkeep/orphaned-logs.ts";
import { PodAdmission } from "./admission.ts";
import { PodWorker, type WorkerWorld } from "./pod-worker.ts";

type ManagerWorld = Omit<WorkerWorld, "admit" | "otherPods" | "apiPodOf"> & {
  /** The node as this kubelet last saw it. */
  readonly node: () => Node | undefined;
};

export class PodManager {
  readonly #world: ManagerWorld;
  readonly #admission: PodAdmission;
  readonly #workers = new Map<string, PodWorker>();
  readonly #informer: Informer<Pod>;
  /** Static pods by UID. */
  #static: ReadonlyMap<string, Pod> = new Map();
  readonly #listeners = new Set<() => void>();
  #synced = false;
  /** For new pods, once the node is shutting down. */
  #rejection: Verdict | undefined;

  constructor(world: ManagerWorld, informer: Informer<Pod>) {
    this.#world = world;
    this.#informer = informer;
    const { client, nodeName, scope } = world.executor;
    this.#admission = new PodAdmission({
      client,
      scope,
      nodeName,
      node: world.node,
      pods: () => this.pods(),
      isHeld: (uid) => world.cache.get(uid).sandboxes.length > 0,
    });
  }

  get size(): number {
    return this.#workers.size;
  }

  /** The pods to run: those from the API, with static pods in place of their mirror pods. A pending resize does not show. */
  pods(): readonly Pod[] {
    const pods = [...this.#informer.list().filter((pod) => !isMirrorPod(pod)), ...this.#static.values()];
    return pods.map((pod) => this.#workers.get(pod.metadata?.uid ?? "")?.pod ?? pod);
  }

  /** Like `pods`, with their newest statuses. Undefined until all pods are known. */
  localPods(): readonly Pod[] | undefined {
    if (!this.#synced) return undefined;
    return this.pods().map((pod) => this.#workers.get(pod.metadata?.uid ?? "")?.localPod ?? pod);
  }

  /** Calls back whenever the result of `localPods` may have changed, until the returned function is called. */
  onChange(callback: () => void): () => void {
    this.#listeners.add(callback);
    return () => void this.#listeners.delete(callback);
  }

  staticPods(): readonly Pod[] {
    return [...this.#static.values()];
  }

  /** Replaces the set of static pods. */
  setStatic(pods: readonly Pod[]): void {
    const before = this.#static;
    this.#static = new Map(pods.map((pod) => [pod.metadata?.uid ?? "", pod]));
    for (const uid of before.keys()) if (!this.#static.has(uid)) this.#gone(uid);
    for (const [uid, pod] of this.#static) if (!before.has(uid)) this.#wanted(uid, pod);
  }

  start(): void {
    this.#informer.onChange((change) => this.#onPod(change));
  }

  /** Removes pods that exist only in the runtime. Call once the pod informer has synced. */
  removeUnknown(): void {
    this.#synced = true;
    for (const uid of this.#world.cache.uids()) this.runtimeChanged(uid);
  }

  /** The runtime's state of a pod may have changed. */
  runtimeChanged(uid: string): void {
    const worker = this.#workers.get(uid);
    if (worker !== undefined) worker.wake();
    else if (this.#synced && this.#world.cache.uids().includes(uid)) this.#add(uid, undefined);
  }

  /** Removes orphaned pod directories, and retries those that were still in use. */
  async removeOrphanedDirectories(scope: Scope): Promise<void> {
    const { cache, executor } = this.#world;
    while (!scope.stopped) {
      const isKnown = (uid: string): boolean => this.#workers.has(uid) || cache.uids().includes(uid);
      // The mirror pods of the host's processes have a directory, but no worker.
      const isMirrored = (uid: string): boolean =>
        this.#informer
          .list()
          .some(({ metadata }) => metadata.annotations?.[mirrorAnnotation] === uid && isComponentPod({ metadata }));
      await executor.volumes.removeUnknown((uid) => isKnown(uid) || isMirrored(uid));
      await executor.cgroups.removeUnknown(isKnown);
      const logs = { disk: executor.disk, logger: executor.telemetry.logger, logRoot: executor.sandboxes.logRoot };
      await removeOrphanedLogs(logs, (uid) => isKnown(uid) || isMirrored(uid));
      await scope.sleep(orphanedDirectoriesPollMs);
    }
  }

  /** Evicts a pod from this node. */
  evict(uid: string, verdict: Verdict): void {
    this.#workers.get(uid)?.evict(verdict);
  }

  /** From now on, pods are rejected because the node is shutting down. */
  rejectNewPods(verdict: Verdict): void {
    this.#rejection = verdict;
  }

  /** Whether nothing of the pod runs any more, and nothing will. */
  hasStopped(uid: string): boolean {
    return this.#workers.get(uid)?.hasStopped ?? true;
  }

  /** Whether a stopped pod's last status is in the API, and its volumes are unmounted. */
  isCleanedUp(uid: string): boolean {
    const worker = this.#workers.get(uid);
    return worker === undefined || (isStatic(worker.pod) ? worker.hasStopped : worker.isCleanedUp);
  }

  /** Signals that something a pod's volumes were waiting for may now exist. */
  volumesChanged(uid: string): void {
    this.#workers.get(uid)?.startAgain();
  }

  #onPod(change: Change<Pod>): void {
    const pod = changed(change);
    if (isMirrorPod(pod)) return this.#mirrorChanged(pod);
    const uid = pod.metadata?.uid ?? "";
    if (change.kind === "updated" && change.previous.metadata?.uid !== uid)
      this.#gone(change.previous.metadata?.uid ?? "");
    if (change.kind === "deleted") return this.#gone(uid);
    this.#wanted(uid, change.object, change.traceparent);
  }

  /** A static pod may have a new mirror pod to report its status to. */
  #mirrorChanged(mirror: Pod): void {
    for (const [uid, pod] of this.#static) if (mirrors(mirror, pod)) this.#workers.get(uid)?.wake();
  }

  #wanted(uid: string, pod: Pod, traceparent?: string): void {
    const worker = this.#workers.get(uid);
    if (worker === undefined) this.#add(uid, pod, traceparent);
    else worker.update(pod, traceparent);
  }

  /** The API object that represents the pod: itself or, for a static pod, its mirror pod if that exists. */
  #apiPodOf(pod: Pod): Pod | undefined {
    if (!this.#static.has(pod.metadata?.uid ?? "")) return pod;
    return this.#informer.list().find((mirror) => mirrors(mirror, pod));
  }

  async #admit(pod: Pod): Promise<Verdict | undefined> {
    // Static pods bypass admission.
    if (this.#static.has(pod.metadata?.uid ?? "")) return await this.#awaitPredecessor(pod);
    const isOver = isTerminating(pod) || isTerminalPhase(pod.status?.phase);
    return this.#rejection !== undefined && !isOver ? this.#rejection : await this.#admission.ask(pod);
  }

  /** Two versions of a static pod never run together, since they would share its host paths and ports. */
  async #awaitPredecessor(pod: Pod): Promise<undefined> {
    const { cache, executor } = this.#world;
    const isStopping = ({ uid, pod: other }: PodWorker): boolean =>
      !this.#static.has(uid) &&
      isStatic(other) &&
      keyOf(other) === keyOf(pod) &&
      activeContainers(cache.get(uid)).length > 0;
    while (!executor.scope.stopped && [...this.#workers.values()].some(isStopping))
      await executor.scope.sleep(predecessorPollMs);
  }

  #gone(uid: string): void {
    this.#workers.get(uid)?.update(undefined);
    this.#changed();
  }

  #changed(): void {
    for (const listener of this.#listeners) listener();
  }

  #add(uid: string, pod: Pod | undefined, traceparent?: string): void {
    const { scope, telemetry } = this.#world.executor;
    const world = {
      ...this.#world,
      admit: (own: Pod) => this.#admit(own),
      otherPods: () => this.pods().filter(({ metadata }) => metadata?.uid !== uid),
      onStatus: () => this.#changed(),
      apiPodOf: (own: Pod) => this.#apiPodOf(own),
    };
    const worker = new PodWorker(world, uid, pod, traceparent);
    this.#workers.set(uid, worker);
    scope.run(`pod ${uid}`, async (own: Scope) => {
      try {
        await worker.run(own);
      } catch (error) {
        telemetry.logger.log("error", "a pod's worker failed", { uid, reason: messageOf(error), cause: error });
        throw error;
      } finally {
        this.#workers.delete(uid);
        this.#admission.forget(uid);
        this.#world.executor.metrics.pods.resizeSettled(uid, "terminated");
        this.#changed();
        this.#world.executor.objects.release(uid);
      }
    });
  }
}
