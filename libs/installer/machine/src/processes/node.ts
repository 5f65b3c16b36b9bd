// The node components of a machine: the container runtime, the pod network, the Service proxy and the kubelet.
import {
  containerdSpec,
  type Instance,
  kubeletSpec,
  podNetworkSpec,
  proxySpec,
  pullProxyEnvironment,
  render,
  simulatedRuntimeSpec,
} from "@keelson/components";
import { disabledPartsOf } from "@keelson/lifecycle";
import type { ProcessSpec } from "@keelson/supervisor";
import { ownRuntimeOf } from "../host/own-runtime.ts";
import { protectionOfKubelet } from "../host/protection.ts";
import { machinePorts, nodeProxyAddress, openAddress } from "../listeners.ts";
import { machinePki } from "../pki/shared-keys.ts";
import { kubeletCertDir } from "../pki/worker-certificates.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { dnsAddress, nodeIps } from "../settings/subnets.ts";
import { homeOf, instanceOf, type MachineInput } from "./home.ts";

export function nodeProcesses(input: MachineInput): readonly ProcessSpec[] {
  const { files, settings } = input;
  const runtime = runtimeProcesses(input);
  const network =
    settings.runtime === "hollow"
      ? []
      : [podNetwork(input, files.kubeconfig("pod-network")), proxy(input, files.kubeconfig("kube-proxy"))];
  return [...runtime, ...network, kubelet(input, runtime)];
}

/** False where the host's own runtime is used. */
export function hasOwnRuntime({ runtime, criSocket }: MachineSettings): boolean {
  return runtime === "containerd" && criSocket === undefined;
}

/** Where the kubelet finds its runtime. */
export function runtimeSocket({ files, settings }: Pick<MachineInput, "files" | "settings">): string {
  if (settings.runtime === "hollow") return files.layout.socket("runtime.sock");
  return settings.criSocket?.replace(/^unix:\/\//, "") ?? ownRuntimeOf(files).socket;
}

function runtimeProcesses(input: MachineInput): readonly ProcessSpec[] {
  const socket = runtimeSocket(input);
  if (input.settings.runtime === "hollow") {
    const instance = instanceOf(input, "runtime", machinePorts.runtimeHealth);
    return [simulatedRuntimeSpec(instance, { sockets: [socket], address: socket })];
  }
  if (!hasOwnRuntime(input.settings)) return [];
  const options = {
    configFile: ownRuntimeOf(input.files).configFile,
    socket,
    imageArchives: input.images.map(({ archive }) => archive),
    proxyEnvironment: pullProxyEnvironment(process.env),
    containersOutliveSupervisor: true,
  };
  return [containerdSpec({ home: homeOf(input), name: "containerd" }, options)];
}

/** It waits for its kubeconfig, not for the kubelet: the kubelet is ready only once the pod network is. */
function podNetwork(input: MachineInput, kubeconfig: string): ProcessSpec {
  const { name, address, cluster } = input.settings;
  const instance = { ...onNode(input, "pod-network", machinePorts.podNetworkHealth), requiredFiles: [kubeconfig] };
  return podNetworkSpec(instance, {
    kubeconfig,
    nodeName: name,
    nodeIp: address,
    clusterCidr: cluster.podSubnet,
    encryption: cluster.podEncryption,
  });
}

function proxy(input: MachineInput, kubeconfig: string): ProcessSpec {
  const { name, cluster } = input.settings;
  const instance = { ...onNode(input, "kube-proxy", machinePorts.proxyHealth), requiredFiles: [kubeconfig] };
  const reservedPorts = [...new Set([...Object.values(machinePorts), input.settings.apiPort])];
  const spec = proxySpec(instance, {
    metricsAddress: `${openAddress(input.settings.address)}:${machinePorts.proxyMetrics}`,
    kubeconfig,
    nodeName: name,
    clusterCidr: cluster.podSubnet,
    reservedPorts,
    reachabilityStateFile: input.files.layout.run("reachability.json"),
  });
  // It stops last, so that its rules drop this machine's own endpoints.
  return { ...spec, stage: 0 };
}

function kubelet(input: MachineInput, runtime: readonly ProcessSpec[]): ProcessSpec {
  const { files, settings } = input;
  const { role, cluster } = settings;
  const { caFile, ...serving } = machinePki(files).tls("kubelet-serving");
  const bootstrap = { kubeconfig: files.kubeconfig("bootstrap-kubelet"), certDir: kubeletCertDir(files) };
  const instance = { ...onNode(input, "kubelet", machinePorts.kubeletHealth), after: runtime.map(({ name }) => name) };
  const protection = protectionOfKubelet(files, settings);
  const spec = kubeletSpec(instance, {
    kubeconfig: files.kubeconfig("kubelet"),
    nodeName: settings.name,
    nodeIp: nodeIps(settings).join(","),
    runtimeSocket: runtimeSocket(input),
    port: machinePorts.kubelet,
    rootDir: files.kubelet,
    podLogsDir: files.podLogs,
    shipsLogs: !disabledPartsOf(settings).includes("logs"),
    staticPodsDir: files.manifests,
    dns: { address: dnsAddress(cluster.serviceSubnet), domain: cluster.dnsDomain },
    clientCaFile: caFile,
    // A control-plane machine has the CA's key and signs its own certificates.
    ...(role === "control-plane" ? { serving } : { bootstrap }),
    nodeProxyAddress: nodeProxyAddress(settings),
    hasCloudProvider: cluster.cloudProvider !== undefined,
    labels: settings.labels,
    taints: settings.taints,
  });
  if (protection === undefined) return spec;
  return { ...spec, args: [...spec.args, ...render(protection.flags)], drainMs: protection.drainMs };
}

function onNode(input: MachineInput, name: string, healthPort: number): Instance {
  return { ...instanceOf(input, name, healthPort), node: input.settings.name };
}
