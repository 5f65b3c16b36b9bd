// What makes a machine a node: a container runtime, the kubelet, the network of its pods, the proxy of Services. Each has its own
// kubeconfig.
import { join } from "node:path";
import { environment as environmentOf, ownProcess, render } from "@keelson/components";
import type { ProcessSpec } from "@keelson/supervisor";
import type { MachineFiles } from "../files.ts";
import { machinePorts, ownAddress } from "../ports.ts";
import { dnsAddress } from "../settings/subnets.ts";
import { ownRuntimeOf } from "../agent/own-runtime.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { homeOf, type MachineInput } from "./home.ts";

export function nodeProcesses(input: MachineInput): readonly ProcessSpec[] {
  const isSimulated = input.settings.runtime === "hollow";
  return [
    ...(isSimulated ? [simulatedRuntime(input)] : hasOwnRuntime(input.settings) ? [containerd(input)] : []),
    ...(isSimulated ? [] : networkProcesses(input)),
    kubelet(input),
  ];
}

/** False where the host's own runtime is to be used. */
export function hasOwnRuntime({ runtime, criSocket }: MachineSettings): boolean {
  return runtime === "containerd" && criSocket === undefined;
}

/** Where the kubelet finds its runtime. */
export function runtimeSocket({ files, settings }: Pick<MachineInput, "files" | "settings">): string {
  if (settings.runtime === "hollow") return files.layout.socket("runtime.sock");
  return settings.criSocket?.replace(/^unix:\/\//, "") ?? ownRuntimeOf(files).socket;
}

function simulatedRuntime(input: MachineInput): ProcessSpec {
  const socket = runtimeSocket(input);
  const host = ownAddress(input.settings.address);
  return ownProcess(homeOf(input), {
    name: "runtime",
    kind: "runtime",
    stage: 0,
    service: "hollow",
    flags: render({ listen: `unix://${socket}` }),
    address: socket,
    host,
    healthPort: machinePorts.runtimeHealth,
  });
}

function containerd(input: MachineInput): ProcessSpec {
  const socket = runtimeSocket(input);
  const { layout } = input.files;
  // Not marked as the machine's own: what it starts would be, too, and containers outlive it.
  const { KEELSON_DATA_DIR: _, ...env } = environmentOf(homeOf(input));
  return {
    name: "containerd",
    kind: "runtime",
    stage: 0,
    command: "containerd",
    args: ["--config", ownRuntimeOf(input.files).configFile],
    env,
    address: socket,
    logFile: layout.log("containerd"),
    probe: { kind: "socket", path: socket },
    metricsPort: undefined,
    furnish: input.images.map(({ archive }) => ({
      command: "ctr",
      args: ["--address", socket, "-n", "k8s.io", "images", "import", archive],
    })),
  };
}

/** A worker's agent requests their credentials. The proxy stops last, so that its rules drop this machine's own endpoints. */
function networkProcesses(input: MachineInput): readonly ProcessSpec[] {
  const specs = [podNetwork(input), { ...proxy(input), stage: 0 }];
  return specs.map((spec) => ({ ...spec, requiredFiles: [input.files.kubeconfig(spec.name)] }));
}

function podNetwork(input: MachineInput): ProcessSpec {
  const { files, settings } = input;
  return nodeProcess(input, "network", "pod-network", machinePorts.podNetworkHealth, {
    kubeconfig: files.kubeconfig("pod-network"),
    "node-name": settings.name,
    "node-ip": settings.address,
    "cluster-cidr": settings.cluster.podSubnet,
  });
}

function proxy(input: MachineInput): ProcessSpec {
  const { files, settings } = input;
  return nodeProcess(input, "proxy", "kube-proxy", machinePorts.proxyHealth, {
    kubeconfig: files.kubeconfig("kube-proxy"),
    "hostname-override": settings.name,
    "reserved-ports": Object.values(machinePorts).join(","),
    "cluster-cidr": settings.cluster.podSubnet,
  });
}

function kubelet(input: MachineInput): ProcessSpec {
  const { files, settings } = input;
  const { name, role, address, cluster, labels, taints, runtime } = settings;
  const spec = nodeProcess(input, "node", "kubelet", machinePorts.kubeletHealth, {
    kubeconfig: files.kubeconfig("kubelet"),
    "hostname-override": name,
    "node-ip": address,
    "container-runtime-endpoint": `unix://${runtimeSocket(input)}`,
    port: String(machinePorts.kubelet),
    "healthz-port": "0",
    "root-dir": files.kubelet,
    "pod-logs-dir": files.podLogs,
    "cluster-dns": dnsAddress(cluster.serviceSubnet),
    "cluster-domain": cluster.dnsDomain,
    "pod-manifest-path": files.manifests,
    "client-ca-file": files.pki("ca.crt"),
    ...(role === "control-plane" ? ownCertificate(files) : askedCertificates(files)),
    ...(labels.length === 0 ? {} : { "node-labels": labels.join(",") }),
    ...(taints.length === 0 ? {} : { "register-with-taints": taints.join(",") }),
  });
  const ours = runtime === "hollow" ? "runtime" : hasOwnRuntime(settings) ? "containerd" : undefined;
  return { ...spec, name: "kubelet", ...(ours === undefined ? {} : { after: [ours] }) };
}

/** Control-plane machines sign for themselves. */
function ownCertificate({ pki }: MachineFiles): Readonly<Record<string, string>> {
  const file = "kubelet";
  return { "tls-cert-file": pki(`${file}.crt`), "tls-private-key-file": pki(`${file}.key`) };
}

/** A worker asks the cluster, at first with its join token. */
function askedCertificates(files: MachineFiles): Readonly<Record<string, string>> {
  return {
    "bootstrap-kubeconfig": files.kubeconfig("bootstrap-kubelet"),
    "cert-dir": join(files.kubelet, "pki"),
    "rotate-certificates": "true",
    "rotate-server-certificates": "true",
  };
}

function nodeProcess(
  input: MachineInput,
  kind: "network" | "proxy" | "node",
  service: string,
  healthPort: number,
  flags: Readonly<Record<string, string>>,
): ProcessSpec {
  const host = ownAddress(input.settings.address);
  return ownProcess(homeOf(input), {
    name: service,
    kind,
    stage: 3,
    service,
    flags: render(flags),
    address: `${host}:${healthPort}`,
    host,
    healthPort,
    node: input.settings.name,
  });
}
