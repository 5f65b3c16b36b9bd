// The target of a write: its kind and key, and the generated ids and time that it may use.
import { formatTime, type Kind, modifiedConflict, notFound, storageKey } from "@keelson/api";
import type { GeneratedFields, VerbTarget } from "@keelson/rest";
import { generateSuffix, uuid } from "../ids.ts";
import { causeOf, type RequestContext } from "../request/request-context.ts";
import { fenceOf } from "../storage/fence.ts";
import type { ModifyOptions, ObjectStore } from "../storage/object-store.ts";
import type { ApiserverWorld } from "../world.ts";

export function generateFields({ clock, entropy }: Pick<ApiserverWorld, "clock" | "entropy">): GeneratedFields {
  return {
    now: formatTime(clock.wallMs()),
    uid: uuid(entropy.bytes(16)),
    suffix: generateSuffix(entropy),
  };
}

export function targetOf(context: RequestContext, kind: Kind): VerbTarget {
  return { kind, namespace: kind.namespaced ? context.info.namespace : "", name: context.info.name };
}

export function keyOfTarget(target: VerbTarget): string {
  return storageKey(target.kind, target.namespace, target.name);
}

/** Options of a read-modify-write on the object of `target`. */
export function modifyOptions(
  objects: ObjectStore,
  context: RequestContext,
  target: VerbTarget,
  dryRun: boolean,
): ModifyOptions {
  return {
    cause: causeOf(context),
    guard: fenceOf(objects, context),
    dryRun,
    progress: context.progress,
    latencies: context.latencies,
    missing: () => notFound(target.kind, target.name),
    exhausted: () => modifiedConflict(target.kind, target.name),
  };
}
