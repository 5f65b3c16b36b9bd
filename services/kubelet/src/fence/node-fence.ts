// The kubelet's side of fenced failover: it declares on its Node which pods the kernel guards, and ends those pods once
// the node has been fenced. Two orders keep that declaration true:
//
// - A pod's rule is written before the pod is declared, and removed only when no write can declare it any more.
// - A fenced node removes the fence, and so can get a lease again, only after its old pods are dead.
import {
  fenceLeaseOf,
  fenceOf,
  type FenceLease,
  isTerminating,
  jsonEqual,
  type Node,
  type Pod,
  proposedWitnessesOf,
} from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import type { Informer } from "@keelson/control";
import { activeContainers, currentSandbox, isTerminalPhase, type Verdict } from "@keelson/pods";
import { type Disk, RpcError, type Scope, type Telemetry } from "@keelson/ports";
import { untilStopped, within } from "@keelson/process";
import type { RuntimeCache } from "../cri/runtime-cache.ts";
import type { RuntimeClient } from "../cri/runtime-client.ts";
import { note } from "../pods/pod-events.ts";
import { Semaphore } from "../pods/semaphore.ts";
import type { FenceKernel, PodFence } from "./contract.ts";
import { readNode, readPods, writeHeartbeat, writeLease } from "./fence-api.ts";
import { FenceablePods, type FenceablePodsWorld } from "./fenceable-pods.ts";
import { LeaseRecord } from "./lease-record.ts";
import { LeaseRenewer } from "./lease-renewer.ts";
import { compareEveryMs, declareRetryMs, withdrawTimeoutMs } from "./limits.ts";
import { suspensionObstacle } from "./suspendable.ts";

export type NodeFenceWorld = Omit<FenceablePodsWorld, "pods" | "nodeObstacle"> & {
  readonly kernel: FenceKernel;
  readonly disk: Disk;
  readonly rootDir: string;
  /** As in the status of the Node. */
  readonly bootId?: string | undefined;
  /** As in `Machine`. */
  readonly systemName?: string | undefined;
  readonly telemetry: Telemetry;
  /** Of this node alone. */
  readonly nodes: Pick<Informer<Node>, "get">;
  readonly pods: Pick<Informer<Pod>, "list" | "synced" | "until">;
  readonly runtime: Pick<RuntimeClient, "stopSandbox">;
  readonly cache: Pick<RuntimeCache, "get" | "refresh">;
  readonly evict: (uid: string, verdict: Verdict) => void;
};

const fencedVerdict: Verdict = {
  reason: "NodeFenced",
  message: "The pod was killed because its node had been fenced, and its successor may be running",
  graceSeconds: 0,
  isDisruption: true,
};

export class NodeFence implements PodFence {
  readonly #world: NodeFenceWorld;
  readonly #record: LeaseRecord;
  readonly #renewer: LeaseRenewer;
  readonly #fenceable: FenceablePods;
  readonly #reconciling = new Semaphore(1);
  /** The pods that were killed at the last fence. */
  readonly #killed = new Set<string>();
  /** The newest Node that a call has returned. The informer lags after a partition, until its watch is replaced. */
  #returned: Node | undefined;
  #isWithdrawing = false;

  constructor(world: NodeFenceWorld) {
    const { logger, metrics } = world.telemetry;
    this.#world = world;
    this.#record = new LeaseRecord(world.disk, world.rootDir);
    this.#fenceable = new FenceablePods({
      ...world,
      pods: () => world.pods.list(),
      nodeObstacle: () => suspensionObstacle(world.systemName ?? "", this.#newestNode()),
    });
    const pauses = metrics.counter("keelson_kubelet_fence_pauses_total", "Times that fenced pods paused and resumed.");
    pauses.add(0);
    this.#renewer = new LeaseRenewer({
      ...world,
      logger,
      witnessLists: () => this.#record.witnessLists,
      addresses: () => this.#guardedUids().flatMap((uid) => this.#addressesOf(uid)),
      askApi: () => this.#askApi(),
      onResumed: (pausedMs) => {
        pauses.add(1);
        this.#reportPause(pausedMs);
      },
    });
  }

  /** Call before any pod is started. Throws AppError. */
  load(): Promise<void> {
    return this.#record.load();
  }

  start(scope: Scope): void {
    scope.run("fence lease", (own) => this.#renewer.run(own));
    scope.run("fenced pods", (own) => this.#run(own));
  }

  async beforeStart(uid: string): Promise<void> {
    if (this.#guardedUids().includes(uid)) await this.#renewer.enforce();
    if (this.#killed.has(uid)) throw new AppError("kubelet.fence", fencedVerdict.message);
  }

  isPaused(uid: string): boolean {
    return !this.#renewer.isHeld && this.#guardedUids().includes(uid);
  }

  /** For a kubelet that stops while its pods go on. They then need no lease, and do not fail over until it is back. */
  async withdraw(): Promise<void> {
    const { clock, telemetry } = this.#world;
    this.#isWithdrawing = true;
    const deadlineMs = clock.monoMs() + withdrawTimeoutMs;
    const release = async (): Promise<void> => {
      // A conflict takes another round. A lease without witnesses counts too, since it may be about to get some.
      while (this.#record.state.leases.length > 0 && clock.monoMs() < deadlineMs && this.#isSynced())
        await this.#reconcile();
    };
    const late = (): Error => new AppError("kubelet.fence", "the API server did not answer in time");
    const problem = await within(release(), clock, withdrawTimeoutMs, late).catch(reasonOf);
    if (this.#record.pods.length > 0)
      telemetry.logger.log("warn", "fenced pods will pause until the kubelet is back", { reason: problem ?? "" });
  }

  async #run(scope: Scope): Promise<void> {
    const { pods, telemetry } = this.#world;
    let lastProblem: string | undefined;
    while (!scope.stopped) {
      if (!this.#isSynced()) {
        await scope.sleep(compareEveryMs);
        continue;
      }
      await this.#fenceable.examine();
      const problem = await this.#reconcile().then(() => undefined, reasonOf);
      if (problem !== undefined && problem !== lastProblem)
        telemetry.logger.log("warn", "cannot update the node's fenced pods", { reason: problem });
      lastProblem = problem;
      await scope.sleep(problem === undefined ? compareEveryMs : declareRetryMs);
      if (problem === undefined && this.#record.state.leases.length === 0)
        await untilStopped(
          scope,
          pods.until(() => this.#fenceable.asking.length > 0),
        );
    }
  }

  #isSynced(): boolean {
    return this.#world.pods.synced && this.#newestNode() !== undefined;
  }

  #reconcile(): Promise<void> {
    return this.#reconciling.withPermit(async () => {
      const node = this.#newestNode();
      if (node === undefined) return;
      // A fence is deleted with its Node, and this one may have been registered again since.
      if (node.metadata.uid !== this.#record.state.nodeUid) await this.#killReplacedPods();
      await this.#record.settle(node);
      const phase = fenceOf(node)?.phase;
      if (phase === "fenced") await this.#recover(node);
      // The control plane has not decided yet, and this node is evidently not lost.
      else if (phase === "revoking") await this.#write(node, fenceLeaseOf(node));
      else await this.#declare(node);
      await this.#renewer.enforce();
    });
  }

  async #declare(node: Node): Promise<void> {
    const declared = fenceLeaseOf(node);
    const uids = this.#isWithdrawing ? [] : this.#fenceable.uids(declared?.pods.map(({ uid }) => uid) ?? []);
    if (uids.length === 0) return await this.#declareNothing(node);
    const pods = uids.map((uid) => ({ uid, ips: this.#addressesOf(uid) }));
    const wanted = { pods, witnesses: proposedWitnessesOf(node), bootId: this.#world.bootId };
    if (jsonEqual(wanted, declared)) return;
    const before = this.#record.state;
    if (this.#record.witnessLists.length === 0 && wanted.witnesses.length > 0) await this.#renewer.takeFirstLease();
    await this.#record.propose(wanted, node);
    try {
      await this.#renewer.enforce();
      // The new witnesses know nothing of the lease that is running, and could consent to a fence at once.
      if (!jsonEqual(wanted.witnesses, declared?.witnesses ?? [])) await writeHeartbeat(this.#world);
    } catch (error) {
      // Nothing was sent, so the pods need not depend on witnesses that will not answer.
      await this.#record.replace(before);
      await this.#renewer.enforce();
      throw error;
    }
    await this.#write(node, wanted);
  }

  async #declareNothing(node: Node): Promise<void> {
    if (fenceLeaseOf(node) !== undefined) await this.#write(node, undefined);
    // Only a new version of the Node rules out a pending write. The next round removes this empty lease.
    else if (this.#record.state.leases.length > 0) await this.#write(node, { pods: [], witnesses: [] });
  }

  async #write(node: Node, lease: FenceLease | undefined): Promise<void> {
    this.#see(await writeLease(this.#world, node, lease));
    await this.#record.settle(this.#newestNode() ?? node);
  }

  /** Until the API shows that the pods have ended, a kubelet that restarts would run them again. */
  async #recover(node: Node): Promise<void> {
    const uids = this.#guardedUids();
    await this.#kill(uids);
    const running = await this.#wantedUids();
    if (uids.some((uid) => running.has(uid)))
      throw new AppError("kubelet.fence", "the fenced pods are not deleted yet");
    await this.#write(node, undefined);
  }

  async #killReplacedPods(): Promise<void> {
    const uids = this.#guardedUids();
    if (uids.length === 0) return;
    const wanted = await this.#wantedUids();
    await this.#kill(uids.filter((uid) => !wanted.has(uid)));
  }

  async #wantedUids(): Promise<ReadonlySet<string | undefined>> {
    const pods = (await readPods(this.#world)).filter(
      (pod) => !isTerminating(pod) && !isTerminalPhase(pod.status?.phase),
    );
    return new Set(pods.map(({ metadata }) => metadata.uid));
  }

  /** Without a grace period or hooks, in which a pod could act. Resolves when their networks are gone. */
  async #kill(uids: readonly string[]): Promise<void> {
    const { cache, evict, runtime, telemetry } = this.#world;
    const fresh = uids.filter((uid) => !this.#killed.has(uid));
    if (fresh.length > 0) {
      telemetry.logger.log("warn", "the node has been fenced; killing its fenced pods", { pods: fresh.length });
      this.#killed.clear();
      for (const uid of uids) this.#killed.add(uid);
    }
    const kill = async (uid: string): Promise<void> => {
      await cache.refresh(uid);
      // The runtime kills a sandbox's containers with it.
      await Promise.all(cache.get(uid).sandboxes.map(({ id }) => runtime.stopSandbox(id)));
      evict(uid, fencedVerdict);
      await cache.refresh(uid);
      if (activeContainers(cache.get(uid)).length > 0) throw new AppError("kubelet.fence", `pod ${uid} still runs`);
    };
    await Promise.all(uids.map(kill));
  }

  /** The write comes first: if the read then shows no fence, the controller manager will see the write after it sets one. */
  async #askApi(): Promise<boolean> {
    try {
      await writeHeartbeat(this.#world);
      const node = await readNode(this.#world);
      // If the Node is another, the record changes only after the replaced pods are dead.
      this.#see(node);
      return fenceOf(node) === undefined && node.metadata.uid === this.#record.state.nodeUid;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return false;
    }
  }

  #see(node: Node): void {
    this.#returned = newer(this.#returned, node);
  }

  #newestNode(): Node | undefined {
    return newer(this.#returned, this.#world.nodes.get(this.#world.nodeName));
  }

  #guardedUids(): readonly string[] {
    return [...new Set(this.#record.pods.map(({ uid }) => uid))];
  }

  #addressesOf(uid: string): readonly string[] {
    const pod = this.#world.cache.get(uid);
    const ips = currentSandbox(pod)?.ips ?? [];
    if (ips.length > 0 || activeContainers(pod).length === 0) return ips;
    // Containers can outlive their sandbox's process, and the runtime then no longer reports its addresses.
    const declared = this.#record.pods.filter((one) => one.uid === uid);
    return [...new Set([...pod.sandboxes, ...declared].flatMap((one) => one.ips))];
  }

  #reportPause(pausedMs: number): void {
    const seconds = (pausedMs / 1000).toFixed(1);
    this.#world.telemetry.logger.log("warn", "the lease had run out; fenced pods resume", { seconds });
    const uids = this.#guardedUids();
    const message = `The pod had no network for ${seconds} s, because its node could not renew its lease`;
    for (const pod of this.#world.pods.list())
      if (uids.includes(pod.metadata.uid ?? "")) note(this.#world, { pod }, "Warning", "FencePaused", message);
  }
}

function newer(one: Node | undefined, other: Node | undefined): Node | undefined {
  return Number(other?.metadata.resourceVersion ?? 0) > Number(one?.metadata.resourceVersion ?? 0) ? other : one;
}

/** Rethrows what is not a failure of the API, the runtime or the machine. */
function reasonOf(error: unknown): string {
  if (error instanceof AppError || error instanceof RpcError) return messageOf(error);
  throw error;
}
