// A controller manager. A cluster runs several, and they elect a leader.
import type { ProcessSpec } from "@keelson/supervisor";
import { type EventLogAccess, eventLogFlags, type Instance, type KeyPairFiles, serviceProcess } from "./instance.ts";

export type ControllerManagerOptions = {
  readonly kubeconfig: string;
  /** The CA that pods trust, and that signs CertificateSigningRequests. */
  readonly ca: KeyPairFiles;
  /** For a cluster that nodes join: they get a pod CIDR and a serving certificate. */
  readonly joiningNodes?: { readonly podCidr: string; readonly serviceCidr: string };
  /** `addresses`: `nodes`, or the ranges of a pool; none turns the built-in load balancer off. */
  readonly loadBalancer?: {
    readonly addresses: readonly string[];
    readonly reservedPorts?: readonly number[];
    readonly floatingIp?: string | undefined;
  };
  /** As `--disable` names them. */
  readonly disabled?: readonly string[] | undefined;
  readonly hasCloudProvider?: boolean;
  readonly eventLog: EventLogAccess | undefined;
  /** The metrics address of this machine's proxy, which knows the unreachable nodes. */
  readonly nodeProxyAddress?: string | undefined;
};

export function controllerManagerSpec(instance: Instance, options: ControllerManagerOptions): ProcessSpec {
  const { kubeconfig, ca, joiningNodes, disabled = [] } = options;
  const flags = {
    kubeconfig,
    "leader-elect": true,
    "node-proxy-address": options.nodeProxyAddress,
    "root-ca-file": ca.certFile,
    "cluster-signing-cert-file": ca.certFile,
    "cluster-signing-key-file": ca.keyFile,
    ...(joiningNodes && {
      controllers: "*,kubelet-serving-certificate-approving",
      "allocate-node-cidrs": true,
      "cluster-cidr": joiningNodes.podCidr,
      "service-cluster-ip-range": joiningNodes.serviceCidr,
    }),
    "cloud-provider": options.hasCloudProvider === true ? "external" : undefined,
    "disabled-add-ons": disabled.filter((part) => part === "dns" || part === "ingress"),
    "load-balancer-addresses": disabled.includes("load-balancer") ? undefined : options.loadBalancer?.addresses,
    "load-balancer-floating-ip": options.loadBalancer?.floatingIp,
    "load-balancer-reserved-ports": options.loadBalancer?.reservedPorts?.join(","),
    ...eventLogFlags(options.eventLog),
  };
  return serviceProcess(instance, { service: "controller-manager", kind: "controller-manager", stage: 2, flags });
}
