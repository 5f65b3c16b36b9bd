// Memory QoS with cgroup v2 (KEP-2570): protects requested memory from reclaim, and throttles a container before it reaches
// its limit.
import { qosClassOf, type Container, type Pod } from "@keelson/api";
import { amountsOfContainer, amountsOfPod } from "./amounts.ts";
import type { MemoryQosSettings } from "./cgroup-settings.ts";

export type MemoryQos = {
  /** The policy `TieredReservation`. */
  readonly reserves: boolean;
  /** Where `memory.high` lies between the request (0) and the limit (1). Undefined: nothing is throttled. */
  readonly throttlingFactor: number | undefined;
};

/** `allocatableBytes` is the limit of a container without one. */
export type NodeMemoryQos = MemoryQos & { readonly allocatableBytes: number };

const pageBytes = 4_096;

export function containerMemoryQos(pod: Pod, container: Container, qos: NodeMemoryQos): MemoryQosSettings {
  const { memoryRequestBytes: request, memoryLimitBytes: own } = amountsOfContainer(container);
  // A container that shares its pod's limit is throttled by the pod's cgroup.
  const limit = own || (podLevelLimitBytes(pod) > 0 ? 0 : qos.allocatableBytes);
  return { ...protection(pod, request, qos), ...throttling(request, limit, qos) };
}

export function podMemoryQos(pod: Pod, qos: MemoryQos): MemoryQosSettings {
  const { memoryRequestBytes: request, memoryLimitBytes: limit } = amountsOfPod(pod);
  return { ...protection(pod, request, qos), ...throttling(request, podLevelLimitBytes(pod) > 0 ? limit : 0, qos) };
}

/** The memory that the Guaranteed and the Burstable pods request. */
export function protectedBytes(pods: readonly Pod[]): { readonly guaranteed: number; readonly burstable: number } {
  const requestedBy = (qosClass: string): number =>
    pods.reduce((sum, pod) => sum + (qosClassOf(pod) === qosClass ? amountsOfPod(pod).memoryRequestBytes : 0), 0);
  return { guaranteed: requestedBy("Guaranteed"), burstable: requestedBy("Burstable") };
}

function podLevelLimitBytes({ spec }: Pod): number {
  return amountsOfContainer({ resources: spec?.resources }).memoryLimitBytes;
}

function protection(pod: Pod, request: number, { reserves }: MemoryQos): MemoryQosSettings {
  if (!reserves) return {};
  return qosClassOf(pod) === "Guaranteed" ? { memoryMinBytes: request } : { memoryLowBytes: request };
}

/** The setting is always there, so that a resize removes a threshold that no longer applies. */
function throttling(request: number, limit: number, { throttlingFactor }: MemoryQos): MemoryQosSettings {
  if (throttlingFactor === undefined) return {};
  const high = Math.floor((request + throttlingFactor * (limit - request)) / pageBytes) * pageBytes;
  return { memoryHighBytes: high > request ? high : 0 };
}
