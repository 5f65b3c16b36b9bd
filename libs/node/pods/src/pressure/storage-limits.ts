// Checks a pod's disk usage against its ephemeral-storage limits and the sizeLimit of its emptyDir volumes. The order
// of the checks and the messages are upstream's.
import { parseQuantity, quantityValue, formatQuantity, type Container, type Pod, type Volume } from "@keelson/api";
import type { Verdict } from "../memory.ts";
import { initContainers, isSidecar, mainContainers } from "../pod-spec.ts";
import { isEvictable } from "./eviction-order.ts";

/** Bytes by name. */
export type StorageUsage = {
  /** Writable layer and logs. */
  readonly containers: ReadonlyMap<string, number>;
  readonly emptyDirs: ReadonlyMap<string, number>;
};

/** The emptyDir volumes that are on disk. A tmpfs enforces its own size. */
export function diskEmptyDirs({ spec }: Pod): readonly Volume[] {
  return (spec?.volumes ?? []).filter(({ emptyDir }) => emptyDir !== undefined && (emptyDir.medium ?? "") === "");
}

/** Whether the pod can be evicted for its disk usage, which must then be measured. */
export function hasStorageLimit(pod: Pod): boolean {
  const isLimited = podLimitBytes(pod) > 0 || diskEmptyDirs(pod).some(({ emptyDir }) => bytes(emptyDir?.sizeLimit) > 0);
  return isLimited && isEvictable(pod);
}

/** The eviction of a pod that exceeds a limit; undefined if it exceeds none. */
export function storageVerdict(pod: Pod, usage: StorageUsage): Verdict | undefined {
  const message = exceededLimit(pod, usage);
  return message === undefined ? undefined : { reason: "Evicted", message, graceSeconds: 1 };
}

function exceededLimit(pod: Pod, { containers, emptyDirs }: StorageUsage): string | undefined {
  const exceeds = (used: number | undefined, limit: number): boolean => limit > 0 && (used ?? 0) > limit;
  for (const { name, emptyDir } of diskEmptyDirs(pod))
    if (exceeds(emptyDirs.get(name), bytes(emptyDir?.sizeLimit)))
      return `Usage of EmptyDir volume "${name}" exceeds the limit "${emptyDir?.sizeLimit}". `;
  const total = [...containers.values(), ...emptyDirs.values()].reduce((sum, used) => sum + used, 0);
  if (exceeds(total, podLimitBytes(pod))) {
    const limit = formatQuantity({ nanos: BigInt(podLimitBytes(pod)) * 1_000_000_000n, format: "BinarySI" });
    return `Pod ephemeral local storage usage exceeds the total limit of containers ${limit}. `;
  }
  for (const container of [...initContainers(pod).filter(isSidecar), ...mainContainers(pod)])
    if (exceeds(containers.get(container.name), bytes(limitOf(container))))
      return `Container ${container.name} exceeded its local ephemeral storage limit "${limitOf(container)}". `;
  return undefined;
}

/** The larger of the containers plus sidecars and the largest init step. Containers without a limit add nothing. */
function podLimitBytes(pod: Pod): number {
  let [sidecars, largestInitStep] = [0, 0];
  for (const container of initContainers(pod)) {
    largestInitStep = Math.max(largestInitStep, sidecars + bytes(limitOf(container)));
    if (isSidecar(container)) sidecars += bytes(limitOf(container));
  }
  const running = mainContainers(pod).reduce((sum, container) => sum + bytes(limitOf(container)), sidecars);
  return Math.max(running, largestInitStep);
}

function limitOf({ resources }: Container): string | undefined {
  return resources?.limits?.["ephemeral-storage"];
}

function bytes(text = "0"): number {
  const quantity = parseQuantity(text);
  return quantity === undefined ? 0 : quantityValue(quantity);
}
