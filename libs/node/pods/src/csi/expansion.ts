// The node's part in growing a claim. The resizer grows the volume and leaves `NodeResizePending` in the claim's status; the
// kubelet has the driver grow the file system, and then writes the new capacity.
import {
  formatTime,
  parseQuantity,
  quantityValue,
  type PersistentVolumeClaim,
  type PersistentVolumeClaimStatus,
} from "@keelson/api";

export type ExpansionProgress =
  | { readonly kind: "started" }
  | { readonly kind: "done"; readonly capacity: string }
  /** `isFinal`: the driver says that a retry cannot succeed. */
  | { readonly kind: "failed"; readonly message: string; readonly isFinal: boolean; readonly nowMs: number };

const expansionConditions: ReadonlySet<string> = new Set([
  "Resizing",
  "FileSystemResizePending",
  "ControllerResizeError",
  "NodeResizeError",
]);

/** Older resizers set only the condition. */
export function awaitsNodeExpansion({ status }: PersistentVolumeClaim): boolean {
  const state = status?.allocatedResourceStatuses?.["storage"];
  if (state !== undefined) return state === "NodeResizePending" || state === "NodeResizeInProgress";
  return status?.conditions?.some(({ type }) => type === "FileSystemResizePending") === true;
}

/** Whether another node has completed the expansion of a shared claim, which this node must repeat for its own mount. */
export function wasExpandedElsewhere({ metadata, spec, status }: PersistentVolumeClaim, knownBytes: number): boolean {
  return (
    spec?.accessModes?.includes("ReadWriteMany") === true &&
    metadata.annotations?.["volume.kubernetes.io/node-expansion-not-required"] === undefined &&
    storageBytes(status?.capacity) > knownBytes
  );
}

/** 0 if there is no such amount. */
export function storageBytes(amounts: Readonly<Record<string, string>> | undefined): number {
  const quantity = parseQuantity(amounts?.["storage"] ?? "0");
  return quantity === undefined ? 0 : quantityValue(quantity);
}

export function expansionStatus(
  { status = {} }: PersistentVolumeClaim,
  progress: ExpansionProgress,
): PersistentVolumeClaimStatus {
  const { storage: _, ...otherStatuses } = status.allocatedResourceStatuses ?? {};
  const { conditions = [] } = status;
  switch (progress.kind) {
    case "started":
      return { ...status, allocatedResourceStatuses: { ...otherStatuses, storage: "NodeResizeInProgress" } };
    case "done":
      return {
        ...status,
        capacity: { ...status.capacity, storage: progress.capacity },
        allocatedResourceStatuses: otherStatuses,
        conditions: conditions.filter(({ type }) => !expansionConditions.has(type)),
      };
    case "failed": {
      const type = "NodeResizeError";
      const lastTransitionTime =
        conditions.find((one) => one.type === type)?.lastTransitionTime ?? formatTime(progress.nowMs);
      const error = {
        type,
        status: "True",
        lastTransitionTime,
        message: `failed to expand pvc with ${progress.message}`,
      };
      const storage = progress.isFinal ? "NodeResizeInfeasible" : "NodeResizeInProgress";
      return {
        ...status,
        allocatedResourceStatuses: { ...otherStatuses, storage },
        conditions: [...conditions.filter((one) => one.type !== type), error],
      };
    }
  }
}
