// Decides a DELETE: remove the object now, mark it as terminating (grace period, finalizers), or reject the request.
// Follows rest.BeforeDelete and the store's finalizer handling.
import { conflict, type FailureStatus, formatTime, type Kind, type KubeObject, strategyOf } from "@keelson/api";
import { withMeta } from "../object.ts";
import type { DeleteOptions } from "../write-options.ts";
import type { VerbTarget } from "./strategy.ts";
import { hasFinalizers } from "./update.ts";

export type DeleteDecision =
  /** Remove the key. */
  | { readonly kind: "remove"; readonly object: KubeObject }
  /** Store this terminating object and return it. */
  | { readonly kind: "mark"; readonly object: KubeObject }
  /** The object is already terminating; nothing to store. */
  | { readonly kind: "pending"; readonly object: KubeObject }
  | { readonly kind: "refuse"; readonly status: FailureStatus };

/** About 68 years. A longer period would end beyond the range of timestamps. */
const graceSecondsMax = 2 ** 31 - 1;

const orphanFinalizer = "orphan";
const foregroundFinalizer = "foregroundDeletion";

/** Decides one delete of `stored` at `nowMs` (wall clock). */
export function decideDelete(
  stored: KubeObject,
  target: VerbTarget,
  options: DeleteOptions,
  nowMs: number,
): DeleteDecision {
  const refused = checkDeletePreconditions(stored, target, options);
  if (refused !== undefined) return { kind: "refuse", status: refused };
  // A request without a grace period does not change the one already running.
  const waits = (stored.metadata.deletionTimestamp ?? null) !== null;
  if (waits && (stored.metadata.deletionGracePeriodSeconds ?? 0) > 0 && options.gracePeriodSeconds === undefined)
    return { kind: "pending", object: stored };
  const { deletion } = strategyOf(target.kind);
  const graceSeconds = Math.min(deletion.graceSeconds?.(stored, options.gracePeriodSeconds) ?? 0, graceSecondsMax);
  const marked = markForDeletion(stored, graceSeconds, nowMs);
  const withPolicy = withMeta(marked ?? stored, { finalizers: finalizersFor(stored, target.kind, options) });
  const finalizersChanged = !sameNames(withPolicy.metadata.finalizers, stored.metadata.finalizers);
  if (graceSeconds > 0) {
    // The kubelet completes the deletion later, with a grace period of 0.
    if (marked === undefined && !finalizersChanged) return { kind: "pending", object: stored };
    return { kind: "mark", object: withPolicy };
  }
  if (!hasFinalizers(withPolicy)) return { kind: "remove", object: withPolicy };
  const waiting = marked === undefined ? withPolicy : (deletion.onTerminating?.(withPolicy) ?? withPolicy);
  if (marked === undefined && !finalizersChanged) return { kind: "pending", object: stored };
  return { kind: "mark", object: waiting };
}

function checkDeletePreconditions(
  stored: KubeObject,
  target: VerbTarget,
  options: DeleteOptions,
): FailureStatus | undefined {
  const { uid, resourceVersion } = options.preconditions;
  const { metadata } = stored;
  // Upstream names the kind here, where it otherwise names the resource.
  const refuse = (field: string, wanted: string, actual: string | undefined, cause: string): FailureStatus =>
    conflict(
      { group: target.kind.group, resource: target.kind.kind },
      target.name,
      `the ${field} in the precondition (${wanted}) does not match the ${field} in record (${actual ?? ""}). The object might have been ${cause}`,
    );
  const isSet = (field: "uid" | "resourceVersion"): boolean =>
    options.preconditions[field] !== "" || options.emptyPreconditions?.includes(field) === true;
  if (isSet("uid") && uid !== metadata.uid) return refuse("UID", uid, metadata.uid, "deleted and then recreated");
  if (isSet("resourceVersion") && resourceVersion !== metadata.resourceVersion)
    return refuse("ResourceVersion", resourceVersion, metadata.resourceVersion, "modified");
  return undefined;
}

/** Sets the deletionTimestamp; undefined if the object is already terminating and this delete does not shorten that. */
function markForDeletion(stored: KubeObject, graceSeconds: number, nowMs: number): KubeObject | undefined {
  const { deletionTimestamp, deletionGracePeriodSeconds } = stored.metadata;
  const generation = stored.metadata.generation;
  if (deletionTimestamp !== undefined && deletionTimestamp !== null) {
    const before = deletionGracePeriodSeconds ?? 0;
    if (graceSeconds >= before) return undefined;
    const started = Date.parse(deletionTimestamp) - before * 1000;
    return withMeta(stored, {
      deletionTimestamp: formatTime(Math.max(nowMs, started + graceSeconds * 1000)),
      deletionGracePeriodSeconds: graceSeconds,
    });
  }
  const bumps = generation !== undefined && generation > 0 && Number.isSafeInteger(generation);
  return withMeta(stored, {
    deletionTimestamp: formatTime(nowMs + graceSeconds * 1000),
    deletionGracePeriodSeconds: graceSeconds,
    ...(bumps ? { generation: generation + 1 } : {}),
  });
}

function finalizersFor(stored: KubeObject, kind: Kind, options: DeleteOptions): readonly string[] | undefined {
  const before = stored.metadata.finalizers ?? [];
  const policy = options.propagationPolicy ?? defaultPolicy(kind, before);
  const kept = before.filter((name) => name !== orphanFinalizer && name !== foregroundFinalizer);
  if (policy === "Orphan") kept.push(orphanFinalizer);
  if (policy === "Foreground") kept.push(foregroundFinalizer);
  if (sameNames(kept, before)) return stored.metadata.finalizers;
  return kept.length === 0 ? undefined : kept;
}

/** Without a policy in the request, finalizers on the object decide, and then the kind. */
function defaultPolicy(kind: Kind, before: readonly string[]): DeleteOptions["propagationPolicy"] {
  if (before.includes(orphanFinalizer)) return "Orphan";
  if (before.includes(foregroundFinalizer)) return "Foreground";
  return strategyOf(kind).deletion.orphansByDefault === true ? "Orphan" : "Background";
}

function sameNames(a: readonly string[] | undefined, b: readonly string[] | undefined): boolean {
  const left = a ?? [];
  const right = b ?? [];
  return left.length === right.length && left.every((name) => right.includes(name));
}
