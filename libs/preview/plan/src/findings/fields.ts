// The fields that a write changes. They come from the cluster's own versions of the object, of which the copy holds only a part.
import { type JsonObject, type KubeObject, resourceId, type ResourceType } from "@keelson/api";
import { templatePathOf } from "@keelson/findings";
import { changedPaths, formatPath, hideSecretValues, type Path, valueAt, withoutBookkeeping } from "@keelson/history";
import type { Write } from "../cluster/dry-runs.ts";
import type { FieldEdit } from "../grading/rule.ts";
import type { ChangedField } from "../report.ts";

/** Returns no edits unless the write is an update. The values of a Secret are placeholders. */
export function fieldEdits({ type, live, wanted }: Write): readonly FieldEdit[] {
  if (live === undefined || wanted === undefined) return [];
  const whole = { before: live as JsonObject, after: wanted as JsonObject };
  const shown = resourceId(type) === "secrets" ? hideSecretValues(whole) : whole;
  const [before, after] = [shown.before, shown.after].map(
    (object = {}) => withoutBookkeeping(object, { hasStatus: false }) as KubeObject,
  ) as [KubeObject, KubeObject];
  return changedPaths(before as JsonObject, after as JsonObject).map((path) => ({
    resourceType: type,
    before,
    after,
    path,
    pattern: patternOf(type, path),
    from: valueAt(before as JsonObject, path),
    to: valueAt(after as JsonObject, path),
  }));
}

/** Returns an edit with its whole values, which `short-values.ts` cuts. */
export function changedField({ path, from, to }: FieldEdit): ChangedField {
  return {
    path: formatPath(path),
    ...(from !== undefined && { before: JSON.stringify(from) }),
    ...(to !== undefined && { after: JSON.stringify(to) }),
  };
}

function patternOf(type: ResourceType, path: Path): string {
  const prefix = templatePathOf(type);
  const isInTemplate = prefix !== undefined && prefix.every((step, at) => path[at] === step);
  const steps = isInTemplate ? ["pod", ...path.slice(prefix.length)] : path;
  return steps
    .map((step) => (typeof step === "string" ? `.${step}` : "[]"))
    .join("")
    .slice(1);
}
