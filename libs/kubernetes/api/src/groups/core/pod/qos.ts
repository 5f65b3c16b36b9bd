// The quality-of-service class of a pod, which follows from its requests and limits for CPU and memory.
import type { Pod, ResourceRequirements } from "../../../gen/core-v1.ts";
import { quantityOf } from "../../../values/quantity.ts";

const counted = ["cpu", "memory"] as const;

/** `Guaranteed`, `Burstable` or `BestEffort`. A pod keeps the class that it got when it was created. */
export function qosClassOf(pod: Pod): string {
  return pod.status?.qosClass ?? computeQosClass(pod);
}

/** The class of the spec. Pod-level resources take precedence over those of the containers. */
export function computeQosClass({ spec }: Pod): string {
  const { limits, requests } = spec?.resources ?? {};
  const all = counted.some((name) => limits?.[name] !== undefined || requests?.[name] !== undefined)
    ? [{ limits, requests }]
    : [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].map(({ resources = {} }) => resources);
  if (all.every(isBestEffort)) return "BestEffort";
  return all.every(isGuaranteed) ? "Guaranteed" : "Burstable";
}

function isBestEffort({ limits, requests }: ResourceRequirements): boolean {
  return counted.every((name) => quantityOf(requests?.[name]).nanos <= 0n && quantityOf(limits?.[name]).nanos <= 0n);
}

function isGuaranteed({ limits, requests }: ResourceRequirements): boolean {
  return counted.every((name) => {
    const limit = quantityOf(limits?.[name]).nanos;
    return limit > 0n && limit === quantityOf(requests?.[name] ?? limits?.[name]).nanos;
  });
}
