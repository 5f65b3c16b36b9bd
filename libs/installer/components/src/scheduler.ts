// A scheduler. A cluster runs several, and they elect a leader.
import type { ProcessSpec } from "@keelson/supervisor";
import { type EventLogAccess, eventLogFlags, type Instance, serviceProcess } from "./instance.ts";

export type SchedulerOptions = {
  readonly kubeconfig: string;
  readonly eventLog: EventLogAccess | undefined;
  /** The metrics address of this machine's proxy, which knows the unreachable nodes. */
  readonly nodeProxyAddress?: string | undefined;
  /** A KubeSchedulerConfiguration. */
  readonly configFile?: string | undefined;
  /** Absent or 0: no descheduler. */
  readonly deschedulerIntervalMs?: number | undefined;
};

export function schedulerSpec(
  instance: Instance,
  { kubeconfig, eventLog, configFile, deschedulerIntervalMs, nodeProxyAddress }: SchedulerOptions,
): ProcessSpec {
  const flags = {
    kubeconfig,
    config: configFile,
    "descheduler-interval": deschedulerIntervalMs ? `${deschedulerIntervalMs}ms` : undefined,
    "leader-elect": true,
    "node-proxy-address": nodeProxyAddress,
    ...eventLogFlags(eventLog),
  };
  return serviceProcess(instance, { service: "scheduler", kind: "scheduler", stage: 2, flags });
}
