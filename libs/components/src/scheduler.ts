// A scheduler. A cluster runs several, and they elect a leader.
import type { ProcessSpec } from "@keelson/supervisor";
import { type EventLogAccess, eventLogFlags, type Instance, serviceProcess } from "./instance.ts";

export type SchedulerOptions = { readonly kubeconfig: string; readonly eventLog: EventLogAccess | undefined };

export function schedulerSpec(instance: Instance, { kubeconfig, eventLog }: SchedulerOptions): ProcessSpec {
  const flags = { kubeconfig, "leader-elect": true, ...eventLogFlags(eventLog) };
  return serviceProcess(instance, { service: "scheduler", kind: "scheduler", stage: 2, flags });
}
