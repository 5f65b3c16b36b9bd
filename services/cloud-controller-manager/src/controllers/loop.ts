// The reconcile loop of the cloud controllers. Their steps call the cloud, so they cannot be pure plans like those of
// the controller manager. A call that fails or hangs costs its key a retry, and does not hold up the others.
import { apiVersionOf, keyOf, type ObjectKey, type ObjectLike, type ResourceType } from "@keelson/api";
import { AppError, AssertionFailure, messageOf, type Prng } from "@keelson/base";
import { type ApiOutcome, type LeaderTools, WorkQueue } from "@keelson/control";
import type { Clock, Scope, Telemetry } from "@keelson/ports";
import { within } from "@keelson/process";
import { reconcileTimeoutMs, retryBaseMs, retryMaxMs, workersCount } from "../limits.ts";

export type CloudWorld = LeaderTools & { readonly clock: Clock; readonly telemetry: Telemetry; readonly prng: Prng };

export type CloudController = {
  /** Also the source of its Events. */
  readonly name: string;
  /** Returns the functions that unsubscribe. */
  readonly watch: (enqueue: (key: ObjectKey) => void) => readonly (() => void)[];
  /** Resolves with the delay until the key is reconciled again although nothing changed, if it is to be. */
  readonly reconcile: (key: ObjectKey) => Promise<number | undefined>;
  /** Reports a failed reconcile, except for a conflict. */
  readonly onFailure?: (key: ObjectKey, message: string) => void;
};

export function runCloudController(world: CloudWorld, scope: Scope, controller: CloudController): void {
  const { clock, telemetry } = world;
  const queue = new WorkQueue(clock, world.prng.fork(controller.name));
  const reconciles = telemetry.metrics.counter("keelson_cloud_reconciles_total", "Number of reconciles by outcome");
  const subscriptions = controller.watch((key) => void queue.add(key));
  scope.onStop(() => {
    for (const unsubscribe of subscriptions) unsubscribe();
    queue.close();
  });
  const late = (): Error => new AppError("cloud.timeout", `no response within ${reconcileTimeoutMs / 1_000} s`);
  const work = async (): Promise<void> => {
    for (let item = await queue.take(); item !== undefined; item = await queue.take()) {
      const { key } = item;
      // The cloud knows no fencing tokens, so a leader that may have lost its Lease does not call it.
      while (!scope.stopped && world.authority?.holds() === false) await scope.sleep(retryBaseMs);
      if (scope.stopped) return;
      try {
        const againMs = await within(controller.reconcile(key), clock, reconcileTimeoutMs, late);
        reconciles.add(1, { controller: controller.name, outcome: "done" });
        queue.forget(key);
        if (againMs !== undefined) queue.addAfter(key, againMs);
      } catch (error) {
        if (error instanceof AssertionFailure) throw error;
        const isConflict = error instanceof AppError && error.code === "cloud.conflict";
        reconciles.add(1, { controller: controller.name, outcome: isConflict ? "conflict" : "failed" });
        queue.retry(key, { baseMs: retryBaseMs, maxMs: retryMaxMs });
        if (isConflict) continue;
        telemetry.logger.log("warn", "reconcile failed", {
          controller: controller.name,
          key,
          reason: messageOf(error),
        });
        controller.onFailure?.(key, messageOf(error));
      } finally {
        queue.done(key);
      }
    }
  };
  for (let i = 0; i < workersCount; i++) scope.run(`${controller.name}-${i}`, work);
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
    const subject = { apiVersion: apiVersionOf(resource), kind: resource.kind, namespace, name, uid };
    recorder.record({ subject, type, reason, message }, component);
  };
}
