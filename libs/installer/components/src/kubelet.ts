// A kubelet. An option that is left out has the kubelet's own default.
import type { ProcessSpec } from "@keelson/supervisor";
import { type Instance, type KeyPairFiles, serviceProcess } from "./instance.ts";

export type KubeletOptions = {
  readonly kubeconfig: string;
  readonly nodeName: string;
  readonly nodeIp: string;
  readonly runtimeSocket: string;
  /** Left out where the controller manager allocates it. */
  readonly podCidr?: string;
  readonly port?: number;
  readonly rootDir?: string;
  readonly podLogsDir?: string;
  readonly shipsLogs?: boolean;
  readonly staticPodsDir?: string;
  /** False where another node on this host shows the control plane and the add-ons as its pods. */
  readonly showsSharedProcesses?: boolean;
  /** Where no systemd tells it that the node is stopping. */
  readonly shutdownFile?: string;
  readonly cgroupRoot?: string;
  readonly dns?: { readonly address: string; readonly domain: string };
  readonly clientCaFile?: string;
  /** Without this and `bootstrap`, it serves with the certificate of its kubeconfig. */
  readonly serving?: KeyPairFiles;
  /** TLS bootstrapping: it requests and renews its client and serving certificates. */
  readonly bootstrap?: { readonly kubeconfig: string; readonly certDir: string };
  /** `host:port` of the metrics of the node's proxy, if it has one. */
  readonly nodeProxyAddress?: string | undefined;
  readonly hasCloudProvider?: boolean;
  readonly labels?: readonly string[];
  readonly taints?: readonly string[];
};

export function kubeletSpec(instance: Instance, options: KubeletOptions): ProcessSpec {
  const { dns, serving, bootstrap } = options;
  const flags = {
    kubeconfig: options.kubeconfig,
    "hostname-override": options.nodeName,
    "node-ip": options.nodeIp,
    "pod-cidr": options.podCidr,
    "container-runtime-endpoint": `unix://${options.runtimeSocket}`,
    port: options.port,
    "healthz-port": 0, // it has a health address, and several kubelets may share one loopback interface
    "root-dir": options.rootDir,
    "pod-logs-dir": options.podLogsDir,
    "ship-container-logs": options.shipsLogs,
    "pod-manifest-path": options.staticPodsDir,
    "host-processes-file": instance.home.layout.processesFile,
    "show-shared-processes": options.showsSharedProcesses,
    "shutdown-file": options.shutdownFile,
    "cgroup-root": options.cgroupRoot,
    "cluster-dns": dns?.address,
    "cluster-domain": dns?.domain,
    "client-ca-file": options.clientCaFile,
    "tls-cert-file": serving?.certFile,
    "tls-private-key-file": serving?.keyFile,
    ...(bootstrap && {
      "bootstrap-kubeconfig": bootstrap.kubeconfig,
      "cert-dir": bootstrap.certDir,
      "rotate-certificates": true,
      "rotate-server-certificates": true,
    }),
    "node-proxy-address": options.nodeProxyAddress,
    "cloud-provider": options.hasCloudProvider === true ? "external" : undefined,
    "node-labels": options.labels,
    "register-with-taints": options.taints,
  };
  return serviceProcess(instance, { service: "kubelet", kind: "node", stage: 3, flags });
}
