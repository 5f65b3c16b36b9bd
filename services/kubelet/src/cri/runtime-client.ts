// The kubelet's CRI client: typed calls with their timeouts, and the runtime's state grouped by pod. Sandboxes and
// containers without pod labels belong to other programs and are left alone.
import { type Init, ipFamily } from "@keelson/base";
import type { RpcChannel, RpcMethod, RpcStream } from "@keelson/ports";
import {
  containerHashAnnotation,
  containerNameLabel,
  podNameLabel,
  podNamespaceLabel,
  podUidLabel,
  resourcesAnnotation,
  restartCountAnnotation,
  type CgroupDriver,
  type ContainerPhase,
  type ImageUser,
  type RegistryCredential,
  type RuntimeContainer,
  type RuntimePod,
  type RuntimeSandbox,
} from "@keelson/pods";
import { criv1 } from "@keelson/wire/external";
import { pullCallTimeoutMs, runtimeCallTimeoutMs, sandboxCallTimeoutMs, stopCallMarginMs } from "../limits.ts";
import { isNotFound, isUnimplemented } from "./rpc-errors.ts";

const { RuntimeService, ImageService } = criv1;

/** `path` is empty if the runtime does not report it. */
type RuntimeStore = { readonly path: string; readonly usedBytes: number };

export class RuntimeClient {
  readonly #channel: RpcChannel;
  readonly #readTerminationMessage: (status: criv1.ContainerStatus) => Promise<string>;
  /** A container's details change only with its state, which lists include. A sandbox keeps its addresses. */
  readonly #details = new Map<string, RuntimeContainer>();
  readonly #addresses = new Map<string, readonly string[]>();

  readonly #primaryFamily: 4 | 6 | undefined;

  /** The second argument reads the termination message of an exited container. A pod's addresses start with `primaryFamily`. */
  constructor(
    channel: RpcChannel,
    readTerminationMessage: (status: criv1.ContainerStatus) => Promise<string>,
    primaryFamily?: 4 | 6,
  ) {
    this.#primaryFamily = primaryFamily;
    this.#channel = channel;
    this.#readTerminationMessage = readTerminationMessage;
  }

  version(): Promise<criv1.VersionResponse> {
    return this.#call(RuntimeService.Version, { version: "v1" }, 5_000);
  }

  status(): Promise<criv1.StatusResponse> {
    return this.#call(RuntimeService.Status, {}, 5_000);
  }

  async setPodCidr(podCidr: string): Promise<void> {
    await this.#call(RuntimeService.UpdateRuntimeConfig, { runtimeConfig: { networkConfig: { podCidr } } });
  }

  events(): RpcStream<criv1.GetEventsRequest, criv1.ContainerEventResponse> {
    const stream = this.#channel.stream(RuntimeService.GetContainerEvents);
    stream.send({});
    stream.end();
    return stream;
  }

  /** Everything the runtime holds for pods; of one pod if `uid` is given. */
  async pods(uid?: string): Promise<ReadonlyMap<string, RuntimePod>> {
    const labelSelector = uid === undefined ? {} : { [podUidLabel]: uid };
    const [sandboxes, containers] = await Promise.all([
      this.#call(RuntimeService.ListPodSandbox, { filter: { labelSelector } }),
      this.#call(RuntimeService.ListContainers, { filter: { labelSelector } }),
    ]);
    const pods = new Map<
      string,
      { uid: string; namespace: string; name: string; sandboxes: RuntimeSandbox[]; containers: RuntimeContainer[] }
    >();
    const podOf = (labels: Readonly<Record<string, string>>) => {
      const own = labels[podUidLabel];
      if (own === undefined) return undefined;
      const pod = pods.get(own) ?? {
        uid: own,
        namespace: labels[podNamespaceLabel] ?? "",
        name: labels[podNameLabel] ?? "",
        sandboxes: [],
        containers: [],
      };
      pods.set(own, pod);
      return pod;
    };
    for (const sandbox of sandboxes.items) podOf(sandbox.labels)?.sandboxes.push(await this.#sandbox(sandbox));
    for (const container of containers.containers) {
      const pod = podOf(container.labels);
      const details = pod === undefined ? undefined : await this.#container(container);
      if (details !== undefined) pod?.containers.push(details);
    }
    for (const pod of pods.values()) {
      pod.sandboxes.sort(newestFirst);
      pod.containers.sort(newestFirst);
    }
    if (uid === undefined) this.#forgetExcept(sandboxes, containers);
    return pods;
  }

  /** `runtimeHandler` is the handler of the pod's RuntimeClass; empty selects the default. */
  async runSandbox(config: Init<criv1.PodSandboxConfig>, runtimeHandler = ""): Promise<string> {
    const request = { config, runtimeHandler };
    return (await this.#call(RuntimeService.RunPodSandbox, request, sandboxCallTimeoutMs)).podSandboxId;
  }

  async stopSandbox(podSandboxId: string): Promise<void> {
    await this.#unlessGone(() => this.#call(RuntimeService.StopPodSandbox, { podSandboxId }));
  }

  async removeSandbox(podSandboxId: string): Promise<void> {
    await this.#unlessGone(() => this.#call(RuntimeService.RemovePodSandbox, { podSandboxId }));
  }

  async createContainer(
    podSandboxId: string,
    config: Init<criv1.ContainerConfig>,
    sandboxConfig: Init<criv1.PodSandboxConfig>,
  ): Promise<string> {
    return (await this.#call(RuntimeService.CreateContainer, { podSandboxId, config, sandboxConfig })).containerId;
  }

  async startContainer(containerId: string): Promise<void> {
    await this.#call(RuntimeService.StartContainer, { containerId });
  }

  async resizeContainer(
    containerId: string,
    linux: Init<criv1.LinuxContainerResources>,
    timeoutMs = runtimeCallTimeoutMs,
  ): Promise<void> {
    await this.#call(RuntimeService.UpdateContainerResources, { containerId, linux }, timeoutMs);
  }

  /** Tells the runtime a pod's new size. Older runtimes lack the call, which is no failure. */
  async resizeSandbox(request: Init<criv1.UpdatePodSandboxResourcesRequest>): Promise<void> {
    try {
      await this.#call(RuntimeService.UpdatePodSandboxResources, request);
    } catch (error) {
      if (!isUnimplemented(error)) throw error;
    }
  }

  async stopContainer(containerId: string, graceSeconds: number): Promise<void> {
    const timeoutMs = graceSeconds * 1000 + stopCallMarginMs;
    await this.#unlessGone(() =>
      this.#call(RuntimeService.StopContainer, { containerId, timeout: graceSeconds }, timeoutMs),
    );
  }

  async removeContainer(containerId: string): Promise<void> {
    this.#details.delete(containerId);
    await this.#unlessGone(() => this.#call(RuntimeService.RemoveContainer, { containerId }));
  }

  /** The reference of a local image; undefined if it is not present. */
  async imageRef(image: string): Promise<string | undefined> {
    const answer = await this.#call(ImageService.ImageStatus, { image: { image } });
    return answer.image === undefined || answer.image.id === "" ? undefined : answer.image.id;
  }

  /** The user that a local image runs as. */
  async imageUser(image: string): Promise<ImageUser> {
    const { image: found } = await this.#call(ImageService.ImageStatus, { image: { image } });
    const uid = found?.uid?.value;
    return { uid: uid === undefined ? undefined : Number(uid), username: found?.username ?? "" };
  }

  /**
   * The runtime's cgroup driver. Old runtimes lack the call, so it is read from their configuration if the format is
   * known.
   */
  async cgroupDriver(): Promise<CgroupDriver | undefined> {
    try {
      const { linux } = await this.#call(RuntimeService.RuntimeConfig, {}, 5_000);
      return linux?.cgroupDriver === criv1.CgroupDriver.SYSTEMD ? "systemd" : "cgroupfs";
    } catch (error) {
      if (!isUnimplemented(error)) throw error;
    }
    const told = /"systemdCgroup"\s*:\s*(true|false)/i.exec(await this.#configuration())?.[1];
    return told === undefined ? undefined : told === "true" ? "systemd" : "cgroupfs";
  }

  /** The sandbox (pause) image; empty if the runtime does not report it. */
  async sandboxImage(): Promise<string> {
    return /"sandboxImage"\s*:\s*"([^"]+)"/.exec(await this.#configuration())?.[1] ?? "";
  }

  /** containerd's configuration, as JSON. */
  async #configuration(): Promise<string> {
    const { info } = await this.#call(RuntimeService.Status, { verbose: true }, 5_000);
    return info["config"] ?? "";
  }

  /** Resolves with the image's reference and size. CRI-O chooses its signature policy by the sandbox's namespace. */
  async pull(
    image: string,
    sandboxConfig: Init<criv1.PodSandboxConfig>,
    credential?: RegistryCredential,
  ): Promise<{ readonly imageRef: string; readonly sizeBytes: number }> {
    const request = { image: { image }, sandboxConfig, ...(credential === undefined ? {} : { auth: credential }) };
    const pulled = await this.#call(ImageService.PullImage, request, pullCallTimeoutMs);
    const { image: found } = await this.#call(ImageService.ImageStatus, {
      image: { image: pulled.imageRef === "" ? image : pulled.imageRef },
    });
    return { imageRef: found?.id || pulled.imageRef, sizeBytes: found?.size ?? 0 };
  }

  async removeImage(image: string): Promise<void> {
    await this.#unlessGone(() => this.#call(ImageService.RemoveImage, { image: { image } }));
  }

  /** Makes the runtime reopen the log file, after rotation. */
  async reopenLog(containerId: string): Promise<void> {
    await this.#call(RuntimeService.ReopenContainerLog, { containerId });
  }

  async containerStats(): Promise<readonly criv1.ContainerStats[]> {
    return (await this.#call(RuntimeService.ListContainerStats, {})).stats;
  }

  /** The store of images, and that of the containers' writable layers if it is a separate one. */
  async imageSpace(): Promise<RuntimeStore & { readonly layers?: RuntimeStore }> {
    const { containerFilesystems, imageFilesystems } = await this.#call(ImageService.ImageFsInfo, {});
    const images = storeOf(imageFilesystems);
    const layers = storeOf(containerFilesystems);
    return layers.path === "" || layers.path === images.path ? images : { ...images, layers };
  }

  /** Writes an archive of a running container to `location`. With `timeoutSeconds` 0, the runtime chooses the limit. */
  async checkpointContainer(
    containerId: string,
    { location, timeoutSeconds }: { readonly location: string; readonly timeoutSeconds: number },
  ): Promise<void> {
    const request = { containerId, location, timeout: timeoutSeconds };
    await this.#call(RuntimeService.CheckpointContainer, request, timeoutSeconds * 1000 + runtimeCallTimeoutMs);
  }

  async images(): Promise<readonly criv1.Image[]> {
    return (await this.#call(ImageService.ListImages, {})).images;
  }

  execSync(containerId: string, cmd: readonly string[], timeoutSeconds: number): Promise<criv1.ExecSyncResponse> {
    return this.#call(
      RuntimeService.ExecSync,
      { containerId, cmd, timeout: timeoutSeconds },
      timeoutSeconds * 1000 + 5_000,
    );
  }

  /** The runtime's streaming URL for one command. It is valid for one use, within a minute. */
  async exec(request: Init<criv1.ExecRequest>): Promise<string> {
    return (await this.#call(RuntimeService.Exec, request)).url;
  }

  /** The streaming URL for attaching to a container. */
  async attach(request: Init<criv1.AttachRequest>): Promise<string> {
    return (await this.#call(RuntimeService.Attach, request)).url;
  }

  /** The streaming URL for forwarding a sandbox's ports. */
  async portForward(podSandboxId: string, port: readonly number[]): Promise<string> {
    return (await this.#call(RuntimeService.PortForward, { podSandboxId, port })).url;
  }

  async #sandbox(sandbox: criv1.PodSandbox): Promise<RuntimeSandbox> {
    const ready = sandbox.state === criv1.PodSandboxState.SANDBOX_READY;
    return {
      id: sandbox.id,
      attempt: sandbox.metadata?.attempt ?? 0,
      ready,
      createdMs: milliseconds(sandbox.createdAt),
      ips: await this.#ips(sandbox.id, ready),
    };
  }

  async #ips(podSandboxId: string, ready: boolean): Promise<readonly string[]> {
    const known = this.#addresses.get(podSandboxId);
    if (known !== undefined || !ready) return known ?? [];
    const answer = await this.#orGone(() => this.#call(RuntimeService.PodSandboxStatus, { podSandboxId }));
    const network = answer?.status?.network;
    const isPrimary = (ip: string): number => Number(ipFamily(ip) === this.#primaryFamily);
    const ips = [network?.ip ?? "", ...(network?.additionalIps ?? []).map(({ ip }) => ip)]
      .filter((ip) => ip !== "")
      .toSorted((a, b) => isPrimary(b) - isPrimary(a));
    if (ips.length > 0) this.#addresses.set(podSandboxId, ips);
    return ips;
  }

  async #container(container: criv1.Container): Promise<RuntimeContainer | undefined> {
    const known = this.#details.get(container.id);
    if (known !== undefined && (known.phase === "exited" || phases[container.state] === "running")) return known;
    const answer = await this.#orGone(() => this.#call(RuntimeService.ContainerStatus, { containerId: container.id }));
    const status = answer?.status;
    if (status === undefined) return undefined;
    const phase = phases[status.state] ?? "unknown";
    const details: RuntimeContainer = {
      id: container.id,
      sandboxId: container.podSandboxId,
      name: container.labels[containerNameLabel] ?? status.metadata?.name ?? "",
      attempt: Number(container.annotations[restartCountAnnotation] ?? status.metadata?.attempt ?? 0),
      phase,
      createdMs: milliseconds(status.createdAt),
      startedMs: milliseconds(status.startedAt),
      finishedMs: milliseconds(status.finishedAt),
      exitCode: status.exitCode,
      reason: status.reason,
      message: phase === "exited" ? await this.#readTerminationMessage(status) : status.message,
      image: status.image?.image ?? "",
      imageId: status.imageRef,
      specHash: container.annotations[containerHashAnnotation] ?? "",
      resources: container.annotations[resourcesAnnotation],
      mountedImages: status.mounts.flatMap(({ image }) => image?.image ?? []),
      user: status.user?.linux,
    };
    // A slow answer must not replace a later one.
    if (phase === "exited" || (phase === "running" && !this.#details.has(container.id)))
      this.#details.set(container.id, details);
    return details;
  }

  #forgetExcept(sandboxes: criv1.ListPodSandboxResponse, containers: criv1.ListContainersResponse): void {
    const present = new Set([...sandboxes.items.map(({ id }) => id), ...containers.containers.map(({ id }) => id)]);
    for (const id of this.#details.keys()) if (!present.has(id)) this.#details.delete(id);
    for (const id of this.#addresses.keys()) if (!present.has(id)) this.#addresses.delete(id);
  }

  async #unlessGone(call: () => Promise<unknown>): Promise<void> {
    await this.#orGone(call);
  }

  async #orGone<T>(call: () => Promise<T>): Promise<T | undefined> {
    try {
      return await call();
    } catch (error) {
      if (isNotFound(error)) return undefined;
      throw error;
    }
  }

  #call<Request, Response>(
    method: RpcMethod<Request, Response>,
    request: Init<Request>,
    timeoutMs = runtimeCallTimeoutMs,
  ): Promise<Response> {
    return this.#channel.unary(method, request, { timeoutMs });
  }
}

const phases: Readonly<Record<number, ContainerPhase>> = { 0: "created", 1: "running", 2: "exited", 3: "unknown" };

function storeOf([first]: readonly criv1.FilesystemUsage[]): RuntimeStore {
  return { path: first?.fsId?.mountpoint ?? "", usedBytes: Number(first?.usedBytes?.value ?? 0n) };
}

/** By attempt, since creation times come from a wall clock that may have been set back between two attempts. */
function newestFirst(a: RuntimeSandbox | RuntimeContainer, b: RuntimeSandbox | RuntimeContainer): number {
  return b.attempt - a.attempt || b.createdMs - a.createdMs;
}

function milliseconds(nanoseconds: bigint): number {
  return Number(nanoseconds / 1_000_000n);
}
