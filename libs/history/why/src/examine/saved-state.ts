// A state that is not a live cluster's present, and the reads whose answer from it would mislead the model. Pure.
import type { Read, Unknown } from "@keelson/findings";
import { builtinRef, describeGap, isRecorded, isResource, type RecordingStatus } from "@keelson/history";

/** A past revision of a cluster, or the last state of a recording, an export or a backup. */
export type SavedState = {
  /** By default the last one. */
  readonly revision?: number | undefined;
  /** Its time, in Unix milliseconds. */
  readonly atMs: number;
  readonly recording?: RecordingStatus | undefined;
  /** Set for an export that holds nothing outside this namespace. */
  readonly namespace?: string | undefined;
};

/** The reason of a read that a saved state does not cover. */
export const notSaved = "not recorded";

/** A recording shows the present while its recorder follows the cluster, and otherwise the moment at which that ended. */
export function lastStateOf(recording: RecordingStatus, nowMs: number): SavedState {
  const stop = recording.gaps.find(({ untilMs, resources }) => untilMs === undefined && resources.length === 0);
  return { atMs: stop?.fromMs ?? nowMs, recording };
}

/** Says why a saved state cannot answer a read. Its server would answer with nothing, which would mean absence. */
export function whyUnreadable({ recording, namespace }: SavedState, read: Read): string | undefined {
  // By their saved times, every holder of a Lease would have stopped.
  if (isResource(read, "leases.coordination.k8s.io")) return "a history does not keep their renewals";
  if (recording !== undefined && !isRecorded(recording, read)) return notSaved;
  const own = isResource(read, "namespaces") ? read.name : read.namespace;
  return namespace === undefined || own === namespace ? undefined : notSaved;
}

/** The gaps of a recording in which the state lies. */
export function gapsAt({ recording, atMs }: SavedState): readonly Unknown[] {
  return (recording?.gaps ?? [])
    .filter(({ fromMs, untilMs = Infinity }) => fromMs <= atMs && atMs < untilMs)
    .map((gap) => ({
      reason: "NotRead",
      ref: builtinRef(gap.resources[0] ?? "namespaces", "", ""),
      text: `the recording has a gap ${describeGap(gap)}`,
    }));
}
