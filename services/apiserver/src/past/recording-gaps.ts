// What the recorder found after a gap is stored in no particular order. A binding can then seem to be older than a change
// that in truth came before it. So within a gap, a permission counts only if it held from its beginning to its end.
import {
  type Gap,
  type IndexView,
  type RecordingStatus,
  resourceName,
  type ResourceRef,
  type RevisionSet,
} from "@keelson/history";
import { recordingGapSettleMs } from "../limits.ts";
import { rbacGroup } from "./rbac-versions.ts";

/** `held` are the revisions at which the recorded roles and bindings allowed a user to read `resource`. */
export function withoutGaps(
  held: RevisionSet,
  resource: ResourceRef,
  { status, index }: { readonly status: RecordingStatus; readonly index: IndexView },
): RevisionSet {
  const matters = (name: string): boolean =>
    name === resourceName(resource) || name === "serviceaccounts" || name.endsWith(`.${rbacGroup}`);
  const isRelevant = ({ resources }: Gap): boolean => resources.length === 0 || resources.some(matters);
  let certain = held;
  for (const { fromMs, untilMs } of status.gaps.filter(isRelevant)) {
    const last = untilMs === undefined ? Infinity : (index.revisionAt(untilMs + recordingGapSettleMs) ?? 0);
    const gap = { from: index.revisionAt(fromMs) ?? index.compacted, until: last };
    if (!held.covers(gap)) certain = certain.without(gap);
  }
  return certain;
}
