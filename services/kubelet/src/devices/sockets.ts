// The gRPC sockets that the kubelet serves: `device-plugins/kubelet.sock`, where device plug-ins register,
// `pod-resources/kubelet.sock`, where monitoring agents ask which container has which device, and `pods-api/pods-api.sock`.
import type { Pod } from "@keelson/api";
import type { Init } from "@keelson/base";
import { initContainers, isSidecar, isTerminalPhase, mainContainers } from "@keelson/pods";
import {
  RpcError,
  rpcStatus,
  unary,
  type FileTree,
  type Logger,
  type RpcListener,
  type RpcRegistration,
  type RpcServer,
  type Scope,
} from "@keelson/ports";
import { deviceplugin, podresources } from "@keelson/wire/external";
import type { CpuManager } from "../cpus/cpu-manager.ts";
import type { ClaimManager } from "../dra/claim-manager.ts";
import { failureText } from "../plugins/plugin-registry.ts";
import { makeDirectories, parentOf } from "../volumes/directories.ts";
import type { DeviceManager } from "./device-manager.ts";
import { reconnectMs, requestBytesMax } from "./limits.ts";

export type SocketsWorld = {
  readonly devices: DeviceManager;
  readonly claims: Pick<ClaimManager, "describe">;
  readonly cpus?: CpuManager | undefined;
  /** The methods of the Pods API. */
  readonly podsApi: readonly RpcRegistration[];
  readonly files: FileTree;
  readonly logger: Logger;
  readonly rpcServer: RpcServer;
  /** `--root-dir`. */
  readonly root: string;
  readonly pods: () => readonly Pod[];
};

export async function serveDeviceSockets(world: SocketsWorld, scope: Scope): Promise<void> {
  const services = new Map([
    [`${world.root}/device-plugins/kubelet.sock`, registration(world)],
    [`${world.root}/pod-resources/kubelet.sock`, podResources(world)],
    [`${world.root}/pods-api/pods-api.sock`, world.podsApi],
  ]);
  const listeners = new Map<string, RpcListener>();
  for (let failures = 0; !scope.stopped; await scope.sleep(reconnectMs)) {
    try {
      await world.devices.forgetRemovedPods();
      for (const [path, methods] of services)
        if (!listeners.has(path)) listeners.set(path, await listen(world, path, methods));
    } catch (error) {
      const reason = failureText(error);
      if (failures++ === 0) world.logger.log("warn", "cannot serve device plug-ins yet", { reason });
    }
  }
  for (const listener of listeners.values()) await listener.close(0);
}

/** Removes all sockets first: that is how plug-ins learn that the kubelet has restarted and they must register again. */
async function listen(
  { files, rpcServer }: SocketsWorld,
  path: string,
  methods: readonly RpcRegistration[],
): Promise<RpcListener> {
  const directory = parentOf(path);
  await makeDirectories(files, directory);
  for (const name of await files.list(directory))
    if ((await files.look(`${directory}/${name}`))?.kind === "socket") await files.remove(`${directory}/${name}`);
  const address = `unix:${path}`;
  return await rpcServer.listen({ address, tls: undefined, maxRequestBytes: requestBytesMax }, methods);
}

function registration({ devices, root }: SocketsWorld): readonly RpcRegistration[] {
  return [
    unary(deviceplugin.Registration.Register, async ({ endpoint, resourceName: name, version }) => {
      if (endpoint === "" || endpoint.split("/").includes(".."))
        throw new RpcError(
          rpcStatus.invalidArgument,
          "the endpoint must name a socket in the device plug-in directory",
        );
      await devices
        .register({ name, address: `unix:${root}/device-plugins/${endpoint}`, versions: [version] })
        .catch((error: unknown) => {
          throw new RpcError(rpcStatus.unknown, failureText(error));
        });
      return {};
    }),
  ];
}

function podResources({ claims, cpus, devices, pods }: SocketsWorld): readonly RpcRegistration[] {
  const { Get, GetAllocatableResources, List } = podresources.PodResourcesLister;
  const active = (): readonly Pod[] => pods().filter(({ status }) => !isTerminalPhase(status?.phase));
  const describe = async (pod: Pod): Promise<Init<podresources.PodResources>> => {
    const { name = "", namespace = "", uid = "" } = pod.metadata ?? {};
    const assignments = await devices.assignmentsOf(uid);
    const containers = [...initContainers(pod).filter(isSidecar), ...mainContainers(pod)].map(async (container) => ({
      name: container.name,
      cpuIds: (await cpus?.exclusive(uid, container.name)) ?? [],
      dynamicResources: await claims.describe(pod, container),
      devices: assignments
        .filter((assignment) => assignment.container === container.name)
        .map(({ resource, deviceIds }) => ({ resourceName: resource, deviceIds })),
    }));
    return { name, namespace, containers: await Promise.all(containers) };
  };
  return [
    unary(List, async () => ({ podResources: await Promise.all(active().map(describe)) })),
    unary(GetAllocatableResources, async () => ({
      devices: [...devices.allocatable()].map(([resourceName, deviceIds]) => ({ resourceName, deviceIds })),
      cpuIds: (await cpus?.assignable()) ?? [],
    })),
    unary(Get, async ({ podName, podNamespace }) => {
      const pod = active().find(({ metadata }) => metadata?.name === podName && metadata.namespace === podNamespace);
      if (pod === undefined)
        throw new RpcError(rpcStatus.unknown, `pod ${podName} in namespace ${podNamespace} not found`);
      return { podResources: await describe(pod) };
    }),
  ];
}
