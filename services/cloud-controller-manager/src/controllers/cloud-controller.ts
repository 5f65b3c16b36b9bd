// What the cloud controllers share: how they run, write and record Events. Their steps call the cloud, so they cannot
// be pure plans like those of the controller manager. A call that hangs costs its key a retry.
import { formatApiVersion, keyOf, type ObjectKey, type ObjectLike, type ResourceType } from "@keelson/api";
import { AppError, type Prng } from "@keelson/base";
import { type ApiOutcome, type LeaderTools, type Reconciler, runReconciler } from "@keelson/control";
import type { Clock, Scope, Telemetry } from "@keelson/ports";
import { within } from "@keelson/process";
import { reconcileTimeoutMs, retryBaseMs, retryMaxMs, workersCount } from "../limits.ts";

export type CloudWorld = LeaderTools & { readonly clock: Clock; readonly telemetry: Telemetry; readonly prng: Prng };

/** Its name is also the source of its Events. */
export type CloudController = Pick<Reconciler, "name" | "reconcile" | "onFailure"> & {
  readonly workers?: number | undefined;
  /** Returns the functions that unsubscribe. */
  readonly watch: (enqueue: (key: ObjectKey) => void) => readonly (() => void)[];
};

export function runCloudController(world: CloudWorld, scope: Scope, controller: CloudController): void {
  const { logger, metrics } = world.telemetry;
  const reconciles = metrics.counter("keelson_cloud_reconciles_total", "Number of reconciles by outcome");
  const late = (): Error => new AppError("cloud.timeout", `no response within ${reconcileTimeoutMs / 1_000} s`);
  const enqueue = runReconciler({ ...world, logger }, scope, {
    ...controller,
    reconcile: (key) => within(controller.reconcile(key), world.clock, reconcileTimeoutMs, late),
    workers: controller.workers ?? workersCount,
    backoff: { baseMs: retryBaseMs, maxMs: retryMaxMs },
    isConflict: (error) => error instanceof AppError && error.code === "cloud.conflict",
    onOutcome: (outcome) => reconciles.add(1, { controller: controller.name, outcome }),
  });
  for (const unsubscribe of controller.watch(enqueue)) scope.onStop(unsubscribe);
}

export type Change = { readonly patch: object; readonly why: string; readonly subresource?: "status" };

/** Merges a patch into exactly this version of the object. Throws AppError `cloud.conflict` or `cloud.rejected`. */
export async function write<T extends ObjectLike>(
  { client, authority }: CloudWorld,
  type: ResourceType<T>,
  object: T,
  { patch, why, subresource }: Change,
): Promise<T> {
  const { uid, resourceVersion } = object.metadata ?? {};
  const body = { ...patch, metadata: { ...(patch as ObjectLike).metadata, uid, resourceVersion } };
  const cause = { why, parentRevision: Number(resourceVersion) };
  return accepted(await client.patch(type, keyOf(object), body, { type: "merge", subresource, authority, cause }));
}

/** Throws AppError `cloud.conflict` if the object changed or went meanwhile, otherwise `cloud.rejected`. */
export function accepted<T>(outcome: ApiOutcome<T>): T {
  if (outcome.ok) return outcome.object;
  const { code, message } = outcome.status;
  throw code === 409 || code === 404
    ? new AppError("cloud.conflict", message)
    : new AppError("cloud.rejected", message);
}

export type Recorder = (
  object: ObjectLike | undefined,
  type: "Normal" | "Warning",
  reason: string,
  message: string,
) => void;

/** Records a controller's Events about objects of one resource. */
export function recorderOf({ recorder }: CloudWorld, resource: ResourceType, component: string): Recorder {
  return (object, type, reason, message) => {
    if (object === undefined) return;
    const { namespace, name = "", uid } = object.metadata ?? {};
    const subject = { apiVersion: formatApiVersion(resource), kind: resource.kind, namespace, name, uid };
    recorder.record({ subject, type, reason, message }, component);
  };
}
