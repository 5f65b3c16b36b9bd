// A kubelet: the real fence, the real renewal of the node's Lease and the real loss reports, around a model of the pod workers
// and of the Node's status. One of release 0.8 has only the model and the Lease.
import {
  fenceWaitMs,
  formatTime,
  isTerminating,
  keyOf,
  type Node,
  type Pod,
  podNetworkReadyReason,
  resources,
} from "@keelson/api";
import type { Avoidance } from "@keelson/avoided-nodes";
import { AppError } from "@keelson/base";
import { type ApiClient, createInformers, type Informer } from "@keelson/control";
import { isTerminalPhase, type RuntimePod } from "@keelson/pods";
import type { FenceKernel } from "@keelson/service-kubelet";
import { silentTelemetry } from "@keelson/sim";
import { NodeFence } from "../../../services/kubelet/src/fence/node-fence.ts";
import { followLossReports } from "../../../services/kubelet/src/node/loss-reports.ts";
import { keepNodeLease } from "../../../services/kubelet/src/node/node-lease.ts";
import type { FailoverContext, Host, Program } from "./host.ts";
import type { Network } from "./network.ts";
import { volumeNameOf } from "./workloads.ts";

export type KubeletWorld = {
  readonly context: FailoverContext;
  readonly network: Network;
  readonly hosts: readonly Host[];
  readonly host: Host;
  /** Undefined on release 0.8. */
  readonly avoidance: Avoidance | undefined;
};

const retryMs = 1_000;
const onStatus = { type: "merge", subresource: "status" } as const;

export class Kubelet {
  readonly program: Program;
  readonly #world: KubeletWorld;
  readonly #client: ApiClient;
  readonly #nodes: Informer<Node>;
  readonly #pods: Informer<Pod>;
  readonly #fence: NodeFence | undefined;
  /** The UIDs of the pods that the fence has killed. */
  readonly #evicted = new Set<string>();
  #wake = (): void => undefined;

  constructor(world: KubeletWorld) {
    const { avoidance, host, network } = world;
    this.#world = world;
    this.program = host.spawn("kubelet");
    const { clock, prng, process, scope } = this.program;
    const client = network.clientOf(host, this.program);
    const { logger } = silentTelemetry;
    const informers = createInformers({ client, clock, prng, logger });
    const nodeName = host.name;
    this.#client = client;
    this.#nodes = informers.of<Node>(resources.nodes, { fieldSelector: `metadata.name=${nodeName}` });
    this.#pods = informers.of<Pod>(resources.pods, { fieldSelector: `spec.nodeName=${nodeName}` });
    this.#fence = avoidance && this.#createFence();
    const reports =
      avoidance && followLossReports({ avoidance, informers, nodeName, onTakenForSilent: () => undefined });
    const lease = { client, clock, prng, logger, nodeName, durationSeconds: 40, node: () => undefined, reports };
    for (const informer of [this.#nodes, this.#pods]) informer.onChange(() => this.#wake());
    process.wake("work", 0, () =>
      scope.run("begin", async () => {
        await this.#fence?.load();
        this.#fence?.start(scope);
        scope.run("node lease", (own) => keepNodeLease(lease, own));
        informers.start(scope);
        await informers.synced();
        await this.#run();
      }),
    );
  }

  /** An orderly stop, which leaves the containers running. */
  stop(onStopped: () => void): void {
    const { process, scope } = this.program;
    process.onEnd(onStopped);
    process.wake("work", 0, () =>
      scope.run("stop", async () => {
        await this.#fence?.withdraw();
        process.kill();
      }),
    );
  }

  #createFence(): NodeFence {
    const { context, host } = this.#world;
    const runtimePod = (uid: string): RuntimePod => {
      const sandbox = host.memory.sandboxes.get(uid);
      const sandboxes = sandbox === undefined ? [] : [{ id: uid, ready: true, ips: [sandbox.ip] }];
      return {
        sandboxes,
        containers: sandbox?.isRunning === true ? [{ phase: "running" }] : [],
      } as unknown as RuntimePod;
    };
    return new NodeFence({
      ...this.program,
      kernel: this.#kernel(),
      client: this.#client,
      disk: host.disk,
      rootDir: "/kubelet",
      nodeName: host.name,
      bootId: String(host.boots),
      telemetry: silentTelemetry,
      events: { record: ({ reason }) => context.count(`event ${reason}`) },
      nodes: this.#nodes,
      pods: this.#pods,
      runtime: { stopSandbox: (uid) => this.#kill(uid) },
      cache: { get: runtimePod, refresh: () => host.command(this.program, () => undefined) },
      evict: (uid) => {
        this.#evicted.add(uid);
        this.#wake();
      },
    });
  }

  #kernel(): FenceKernel {
    const { host, hosts, network } = this.#world;
    let replies: { readonly witness: string; readonly ticket: number }[] = [];
    return {
      startTicket: async (id) => {
        const untilWallMs = host.wallMs() + fenceWaitMs;
        await host.command(this.program, () => host.startTicket(id));
        return { id, untilWallMs };
      },
      enforce: (rules) => host.command(this.program, () => void (host.memory.leaseRules = rules)),
      ask: (witnesses, { id }) => {
        for (const witness of hosts.filter((one) => witnesses.some(({ name }) => name === one.name)))
          network.send(host, witness, () => {
            if (witness.stamp(host.name))
              network.send(witness, host, () => replies.push({ witness: witness.name, ticket: id }));
          });
      },
      discardQueued: () => Promise.resolve(),
      takeStamps: (_witnesses, { id }) => {
        const stamped = replies.filter(({ ticket }) => ticket === id).map(({ witness }) => witness);
        replies = [];
        return stamped;
      },
    };
  }

  async #run(): Promise<void> {
    const { clock, scope } = this.program;
    while (!scope.stopped) {
      const woken = Promise.withResolvers<void>();
      this.#wake = woken.resolve;
      const steps = [this.#reportNode(), ...this.#pods.list().map((pod) => this.#syncPod(pod)), this.#killOrphans()];
      const outcomes = await Promise.allSettled(steps);
      for (const outcome of outcomes)
        if (outcome.status === "rejected" && !(outcome.reason instanceof AppError)) throw outcome.reason;
      if (outcomes.some(({ status }) => status === "rejected")) clock.after(retryMs, woken.resolve);
      await woken.promise;
    }
  }

  async #reportNode(): Promise<void> {
    const { host } = this.#world;
    const node = this.#nodes.get(host.name);
    const { conditions = [], nodeInfo, volumesInUse = [] } = node?.status ?? {};
    const wanted = this.#pods.list().filter((pod) => !isTerminating(pod) && !isTerminalPhase(pod.status?.phase));
    const mounted = [...host.memory.sandboxes.values()].map(({ volume }) => volume);
    const inUse = [...new Set([...wanted.map(volumeNameOf), ...mounted])].filter((name) => name !== undefined).sort();
    const bootID = String(host.boots);
    const isReady = conditions.some(({ type, status }) => type === "Ready" && status === "True");
    if (isReady && nodeInfo?.bootID === bootID && inUse.join() === volumesInUse.join()) return;
    const own = [
      { type: "Ready", status: "True", lastHeartbeatTime: formatTime(host.wallMs()) },
      { type: "NetworkUnavailable", status: "False", reason: podNetworkReadyReason },
    ];
    const others = conditions.filter(({ type }) => type === "Unreachable");
    const status = { conditions: [...own, ...others], nodeInfo: { bootID }, volumesInUse: inUse };
    const metadata = { resourceVersion: node?.metadata.resourceVersion };
    await this.#client.patch(resources.nodes, host.name, { metadata, status }, onStatus);
  }

  async #syncPod(pod: Pod): Promise<void> {
    const { uid = "" } = pod.metadata;
    const isFinished = isTerminalPhase(pod.status?.phase);
    if (!isTerminating(pod) && !isFinished && !this.#evicted.has(uid)) return await this.#start(pod, uid);
    await this.#kill(uid);
    if (!isFinished) await this.#setStatus(pod, { phase: "Failed" });
    if (isTerminating(pod)) await this.#client.delete(resources.pods, keyOf(pod), { uid, gracePeriodSeconds: 0 });
  }

  async #start(pod: Pod, uid: string): Promise<void> {
    const { context, host } = this.#world;
    if (host.memory.sandboxes.get(uid)?.isRunning !== true) {
      const volume = volumeNameOf(pod);
      const { volumesAttached = [], volumesInUse = [] } = this.#nodes.get(host.name)?.status ?? {};
      if (
        volume !== undefined &&
        !(volumesInUse.includes(volume) && volumesAttached.some(({ name }) => name === volume))
      )
        return;
      const number = context.ticket();
      const ip = `10.244.${number >> 8}.${number & 255}`;
      const sandbox = {
        podName: pod.metadata.name ?? "",
        ip,
        isRunning: false,
        ...(volume !== undefined && { volume }),
      };
      await host.command(this.program, () => host.memory.sandboxes.set(uid, sandbox));
      await this.#fence?.beforeStart(uid);
      await host.command(this.program, () => (sandbox.isRunning = true));
    }
    if (pod.status?.phase !== "Running")
      await this.#setStatus(pod, { phase: "Running", conditions: [{ type: "Ready", status: "True" }] });
  }

  async #setStatus({ metadata }: Pod, status: object): Promise<void> {
    const { uid, resourceVersion } = metadata;
    await this.#client.patch(
      resources.pods,
      keyOf({ metadata }),
      { metadata: { uid, resourceVersion }, status },
      onStatus,
    );
  }

  async #killOrphans(): Promise<void> {
    const known = new Set(this.#pods.list().map(({ metadata }) => metadata.uid));
    const orphans = [...this.#world.host.memory.sandboxes.keys()].filter((uid) => !known.has(uid));
    await Promise.all(orphans.map((uid) => this.#kill(uid)));
  }

  async #kill(uid: string): Promise<void> {
    const { host } = this.#world;
    if (!host.memory.sandboxes.has(uid)) return;
    await host.command(this.program, () => host.memory.sandboxes.delete(uid));
    this.#wake();
  }
}
