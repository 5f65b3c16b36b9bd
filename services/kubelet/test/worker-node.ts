// Runs one pod's worker on virtual time, against an in-memory runtime and an API that stores the pod's status.
import type { EventNote, Pod, PodSpec, PodStatus } from "@keelson/api";
import { createPrng } from "@keelson/base";
import type { Clock, Telemetry } from "@keelson/ports";
import {
  containerHashAnnotation,
  noDns,
  podCgroupSettings,
  resourcesAnnotation,
  unsupportedReason,
  type Allocatable,
  type CgroupSettings,
  type ImageUser,
  type RuntimeContainer,
  type RuntimeSandbox,
  type Verdict,
} from "@keelson/pods";
import { createScope } from "@keelson/process";
import type { criv1 } from "@keelson/wire/external";
import { noCgroups } from "../src/cgroups/contract.ts";
import { simulatedClaims } from "../src/dra/contract.ts";
import { noDevices } from "../src/devices/contract.ts";
import { KubeletMetrics } from "../src/metrics/kubelet-metrics.ts";
import { PodWorker, type WorkerWorld } from "../src/pods/pod-worker.ts";
import { Semaphore } from "../src/pods/semaphore.ts";
import type { ContainerMountsRequest } from "../src/volumes/contract.ts";

type TestClock = Clock & { advance(ms: number): Promise<unknown> };

export class WorkerNode {
  readonly clock: TestClock;
  readonly #telemetry: Telemetry;
  /** The pod in the API. */
  pod: Pod;
  sandboxes: readonly RuntimeSandbox[] = [];
  containers: readonly RuntimeContainer[] = [];
  /** It limits the pods that work at the same time. */
  readonly work = new Semaphore(1);
  restartDelayMaxMs: number | undefined;
  usesFileServer = false;
  allocatable: Allocatable = {};
  /** What the pod's cgroup uses, and the limits that it was given, in order. */
  workingSetBytes = 0;
  readonly podCgroups: CgroupSettings[] = [];
  /** The resources of each resize, by container ID. */
  readonly resizes = new Map<string, criv1.LinuxContainerResources>();
  readonly sandboxResizes: criv1.UpdatePodSandboxResourcesRequest[] = [];
  /** Resolves when the node has the image. */
  imagePresent: Promise<void> = Promise.resolve();
  imageUser: ImageUser = { uid: undefined, username: "" };
  userNamespaceHandlers: readonly string[] = [];
  /** Returns the exit code of a probe or hook. */
  exec: (command: string) => Promise<number> = () => Promise.resolve(0);
  /** Sandbox starts and stops, and container starts, in order. */
  readonly history: string[] = [];
  readonly configs: criv1.ContainerConfig[] = [];
  readonly sandboxConfigs: criv1.PodSandboxConfig[] = [];
  readonly mountedImages: string[] = [];
  /** The reasons of the Events. */
  readonly events: string[] = [];
  readonly eventMessages: string[] = [];
  readonly statuses: PodStatus[] = [];
  #worker: PodWorker | undefined;
  #stop: (() => Promise<void>) | undefined;

  constructor(spec: PodSpec, world: { readonly clock: TestClock; readonly telemetry: Telemetry }) {
    this.clock = world.clock;
    this.#telemetry = world.telemetry;
    this.pod = { metadata: { name: "p", namespace: "d", uid: "u" }, spec };
  }

  /** Starts a kubelet with no memory, in place of the running one. */
  async start(): Promise<this> {
    await this.#stop?.();
    const scope = createScope("test", {
      clock: this.clock,
      onFailure: (_path, error) => {
        throw error;
      },
    });
    const worker = new PodWorker(this.#world(scope), "u", this.pod, undefined);
    this.#worker = worker;
    this.#stop = () => scope.stop();
    scope.run("pod", (own) => worker.run(own));
    await this.clock.advance(1_000);
    return this;
  }

  async update(change: Partial<Pod>): Promise<void> {
    this.pod = { ...this.pod, ...change };
    this.#worker?.update(this.pod);
    await this.clock.advance(1_000);
  }

  async evict(verdict: Verdict): Promise<void> {
    this.#worker?.evict(verdict);
    await this.clock.advance(1_000);
  }

  /** Ends a running container. */
  async crash(name: string, exitCode: number = 1): Promise<void> {
    this.#exit(this.containers.find((container) => container.name === name)?.id, exitCode);
    await this.update({});
  }

  condition(type: string): string | undefined {
    return this.pod.status?.conditions?.find((condition) => condition.type === type)?.status;
  }

  #exit(id: string | undefined, exitCode: number = 1): void {
    this.#change(id, { phase: "exited", exitCode, finishedMs: this.clock.wallMs() });
  }

  #change(id: string | undefined, change: Partial<RuntimeContainer>): void {
    this.containers = this.containers.map((one) => (one.id === id ? { ...one, ...change } : one));
  }

  #runtime(): object {
    return {
      imageRef: (image: string) => this.imagePresent.then(() => image),
      imageUser: () => this.imageUser,
      runSandbox: (config: criv1.PodSandboxConfig) => {
        this.sandboxConfigs.push(config);
        const attempt = config.metadata?.attempt ?? 0;
        this.sandboxes = [{ id: `s${attempt}`, attempt, ready: true, createdMs: 0, ips: [] }, ...this.sandboxes];
        this.history.push(`run s${attempt}`);
      },
      stopSandbox: (id: string) => {
        this.sandboxes = this.sandboxes.map((one) => (one.id === id ? { ...one, ready: false } : one));
        this.history.push(`stop ${id}`);
      },
      removeSandbox: (id: string) => (this.sandboxes = this.sandboxes.filter((one) => one.id !== id)),
      createContainer: (sandboxId: string, config: criv1.ContainerConfig) => {
        const { name = "", attempt = 0 } = config.metadata ?? {};
        const created: RuntimeContainer = {
          id: `${name}-${attempt}`, sandboxId, name, attempt, phase: "created", createdMs: this.clock.wallMs(), startedMs: 0, finishedMs: 0,
          exitCode: 0, reason: "", message: "", image: "", imageId: "", specHash: config.annotations[containerHashAnnotation] ?? "",
          resources: config.annotations[resourcesAnnotation],
        }; // prettier-ignore
        this.containers = [created, ...this.containers];
        this.configs.push(config);
        return created.id;
      },
      startContainer: (id: string) => {
        this.#change(id, { phase: "running", startedMs: this.clock.wallMs() });
        this.history.push(`start ${id}`);
      },
      resizeContainer: (id: string, linux: criv1.LinuxContainerResources) => {
        this.resizes.set(id, linux);
        this.history.push(`resize ${id}`);
      },
      resizeSandbox: (request: criv1.UpdatePodSandboxResourcesRequest) => this.sandboxResizes.push(request),
      containerStats: () => [],
      stopContainer: async (id: string) => {
        await new Promise<void>((resolve) => void this.clock.after(1, resolve));
        this.#exit(id);
      },
      removeContainer: (id: string) => (this.containers = this.containers.filter((one) => one.id !== id)),
      execSync: async (_id: string, command: readonly string[]) => {
        const exitCode = await this.exec(command.join(" "));
        return { stdout: new Uint8Array(0), stderr: new Uint8Array(0), exitCode };
      },
    };
  }

  /** Merges conditions by type, as a strategic merge patch does. */
  #patchStatus(status: PodStatus): object {
    const written = status.conditions ?? [];
    const others = (this.pod.status?.conditions ?? []).filter(({ type }) => !written.some((one) => one.type === type));
    this.pod = {
      ...this.pod,
      status: { ...status, conditions: [...written.filter((one) => !("$patch" in one)), ...others] },
    };
    this.statuses.push(status);
    this.#worker?.update(this.pod);
    return { ok: true, object: this.pod };
  }

  /** Has only the parts that a worker calls. */
  #world(scope: object): WorkerWorld {
    const nothing = (): undefined => undefined;
    const executor = {
      runtime: this.#runtime(),
      client: {
        delete: () => ({ ok: true }),
        patch: (_type: unknown, _key: string, patch: { status: PodStatus }) => this.#patchStatus(patch.status),
      },
      clock: this.clock,
      telemetry: this.#telemetry,
      metrics: new KubeletMetrics(this.#telemetry.metrics, this.clock),
      events: {
        record: ({ reason, message }: EventNote) => {
          this.events.push(reason);
          this.eventMessages.push(message);
        },
      },
      prng: createPrng(1),
      scope,
      work: this.work,
      devices: noDevices,
      claims: simulatedClaims,
      volumes: {
        prepare: () => Promise.resolve(undefined),
        usesFileServer: () => this.usesFileServer,
        adopt: nothing,
        changed: nothing,
        retire: nothing,
        release: nothing,
        mounts: ({ images }: ContainerMountsRequest) => {
          this.mountedImages.push(...(images?.values() ?? []));
          return { ok: true, mounts: [{ containerPath: "/etc/hosts" }] };
        },
      },
      cgroups: {
        ...noCgroups,
        set: (pod: Pod) => Promise.resolve(void this.podCgroups.push(podCgroupSettings(pod))),
        workingSetBytes: () => this.workingSetBytes,
      },
      unsupportedReason,
      features: () =>
        Promise.resolve({
          appArmor: true,
          supplementalGroupsPolicy: true,
          userNamespaceHandlers: this.userNamespaceHandlers,
        }),
      hostIds: () => Promise.resolve({ first: 131_072, count: 65_536 }),
      imageNameProblem: nothing,
      lastClients: nothing,
      allowedUnsafeSysctls: [],
      restartDelayMaxMs: this.restartDelayMaxMs,
      services: () => [],
      allocatable: () => this.allocatable,
      hostIps: [],
      sandboxes: { logRoot: "", dns: { servers: [], domain: "cluster.local" } },
      nodeDns: () => noDns,
      memoryCapacityBytes: 2 ** 30,
    };
    const get = () => ({ uid: "u", namespace: "d", name: "p", sandboxes: this.sandboxes, containers: this.containers });
    return {
      executor,
      cache: { get, refresh: nothing },
      runtimeName: "test",
      hostIps: [],
      admit: nothing,
      otherPods: () => [],
      apiPodOf: (pod: Pod) => pod,
    } as unknown as WorkerWorld;
  }
}
