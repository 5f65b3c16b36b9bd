// A cloud controller manager with the provider `local`.
import type { ProcessSpec } from "@keelson/supervisor";
import { type Instance, serviceProcess } from "./instance.ts";

export type CloudControllerManagerOptions = {
  readonly kubeconfig: string;
  readonly cloudConfig: string;
  /** None where nodes are simulated. */
  readonly podCidrs: readonly string[];
  readonly hasLoadBalancers: boolean;
};

export function cloudControllerManagerSpec(instance: Instance, options: CloudControllerManagerOptions): ProcessSpec {
  const flags = {
    kubeconfig: options.kubeconfig,
    "cloud-provider": "local",
    "cloud-config": options.cloudConfig,
    "cluster-cidr": options.podCidrs,
    controllers: options.hasLoadBalancers ? undefined : "*,-service-lb",
  };
  const service = "cloud-controller-manager";
  return serviceProcess(instance, { service, kind: service, stage: 2, flags });
}
