// The conditions that report an in-place resize. They exist only while one is pending or under way.
import type { Pod, PodCondition } from "@keelson/api";
import type { PodMemory } from "../memory.ts";
import { isResizing, type PendingResize } from "../resources/resize.ts";
import type { RuntimePod } from "../runtime-view.ts";

export const resizeConditionTypes: readonly string[] = ["PodResizePending", "PodResizeInProgress"];

export function resizeConditions(input: {
  readonly pod: Pod;
  readonly runtime: RuntimePod;
  readonly memory: PodMemory;
  readonly pendingResize?: PendingResize | undefined;
}): readonly PodCondition[] {
  const { pod, runtime, memory, pendingResize } = input;
  const failure = [...memory.setup.values()].find(({ reason }) => reason === "FailedResize");
  const error = failure === undefined ? {} : { reason: "Error", message: failure.message };
  return [
    ...(pendingResize === undefined ? [] : [{ type: "PodResizePending", status: "True", ...pendingResize }]),
    ...(isResizing(pod, runtime, memory) ? [{ type: "PodResizeInProgress", status: "True", ...error }] : []),
  ];
}
