// The CRD controller: accepts the names of CustomResourceDefinitions, and deletes the custom resources of a terminating
// one. Several API servers may run it concurrently, because every write is conditional on the revisions it read.
import { AppError, messageOf } from "@keelson/base";
import {
  type CustomResourceDefinition,
  formatTime,
  type FailureStatus,
  internalError,
  jsonEqual,
  type Kind,
  type KindTable,
  type KubeObject,
} from "@keelson/api";
import { acceptNames, cleanupFinalizer, finishedCleanup } from "@keelson/crd";
import type { Scope } from "@keelson/ports";
import { decideDelete } from "@keelson/rest";
import type { CachedObject } from "../cache/cached-object.ts";
import { collectionNameOf } from "../cache/collection-of.ts";
import type { WatchCache } from "../cache/watch-cache.ts";
import { definitionIn, definitionsResource } from "../catalog/served-kinds.ts";
import { definitionRetryMs, definitionRivalsMax } from "../limits.ts";
import type { Modification, ObjectStore } from "../storage/object-store.ts";
import { systemCause } from "../storage/system-writes.ts";
import type { Transaction } from "../storage/transaction.ts";
import type { ApiserverWorld } from "../world.ts";

export type CrdControllerParts = {
  readonly cache: WatchCache;
  readonly kinds: () => KindTable;
  readonly objects: ObjectStore;
  readonly world: Pick<ApiserverWorld, "clock" | "telemetry">;
};

/** Runs until the scope stops. */
export async function runCrdController(parts: CrdControllerParts, scope: Scope): Promise<void> {
  let wake: (() => void) | undefined;
  let seen = -1;
  const isNew = (): boolean => parts.cache.collection(definitionsResource).lastRevision !== seen;
  const forget = parts.cache.onAdvance(() => {
    if (isNew()) wake?.();
  });
  scope.onStop(() => wake?.());
  while (!scope.stopped) {
    seen = parts.cache.collection(definitionsResource).lastRevision;
    wakeWatches(parts);
    dropUnservedCollections(parts);
    const isDone = await reconcileDefinitions(parts);
    if (!isDone) await scope.sleep(definitionRetryMs);
    else if (!isNew())
      await new Promise<void>((resolve) => {
        wake = resolve;
        if (scope.stopped) resolve();
      });
    wake = undefined;
  }
  forget();
}

/** Makes watches of custom resources check whether their CRD has changed. */
function wakeWatches(parts: CrdControllerParts): void {
  for (const { name, watchers } of parts.cache.collections()) if (name.includes(".")) watchers.wakeAll();
}

/** Frees the history of deleted CRDs. One whose watches have not ended yet is freed at the next change of any CRD. */
export function dropUnservedCollections({ cache, kinds }: CrdControllerParts): void {
  const served = new Set(kinds().all.map(collectionNameOf));
  for (const collection of cache.collections())
    if (collection.name.includes(".") && !served.has(collection.name)) cache.dropIfUnused(collection);
}

/** Reconciles every CRD. Returns false if work remains. */
export async function reconcileDefinitions(parts: CrdControllerParts): Promise<boolean> {
  let isDone = true;
  for (const definition of unsettledOf(parts)) {
    try {
      if ((definition.metadata.finalizers ?? []).includes(cleanupFinalizer) && isGoing(definition))
        isDone = (await cleanUp(parts, definition)) && isDone;
      else if (!isGoing(definition)) await accept(parts, definition);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      const { name } = definition.metadata;
      parts.world.telemetry.logger.log("warn", "failed to reconcile a CustomResourceDefinition", {
        name,
        cause: messageOf(error),
      });
      isDone = false;
    }
  }
  return isDone;
}

function storedDefinitions({ cache }: CrdControllerParts): CachedObject[] {
  const { objects } = cache.collection(definitionsResource);
  return Array.from(objects.range(new Uint8Array(0), undefined), ([, cached]) => cached);
}

/** The CRDs that may need a write. Oldest first, so that the older CRD wins a name conflict. */
function unsettledOf(parts: CrdControllerParts): CustomResourceDefinition[] {
  return storedDefinitions(parts)
    .filter((cached) => !isSettled(cached))
    .sort((a, b) => a.createRevision - b.createRevision)
    .flatMap((cached) => definitionIn(cached) ?? []);
}

const settled = new WeakMap<CachedObject, boolean>();

/**
 * Whether a CRD has every name that it asks for, and its status says so. No other CRD can take a name from it, so it
 * needs no work until it is written again. Every change of a CRD starts a pass over all of them, which this keeps cheap.
 */
function isSettled(cached: CachedObject): boolean {
  let known = settled.get(cached);
  if (known === undefined) {
    const definition = definitionIn(cached);
    // The time is used only for a condition that changes, and then the statuses differ anyway.
    known =
      definition === undefined ||
      (!isGoing(definition) && jsonEqual(acceptNames(definition, [], "").status, definition.status));
    settled.set(cached, known);
  }
  return known;
}

function isGoing({ metadata }: CustomResourceDefinition): boolean {
  return (metadata.deletionTimestamp ?? null) !== null;
}

async function accept(parts: CrdControllerParts, definition: CustomResourceDefinition): Promise<void> {
  const now = formatTime(parts.world.clock.wallMs());
  if (jsonEqual(acceptNames(definition, rivalsOf(parts, definition), now).status, definition.status)) return;
  await modify(parts, definition, async (stored, transaction) => {
    // A rival may have been given the name a moment ago, even by this pass.
    const rivals: CustomResourceDefinition[] = [];
    for (const key of rivalsOf(parts, stored).map(keyOfDefinition)) {
      const current = await parts.objects.fresh(key);
      const rival = current && definitionIn(current);
      if (rival !== undefined) rivals.push(rival);
      if (rivals.length <= definitionRivalsMax) transaction.require(key, current?.revision ?? 0);
    }
    const next = acceptNames(stored, rivals, now);
    return jsonEqual(next.status, stored.status) ? { kind: "keep" } : { kind: "write", object: next as KubeObject };
  });
}

/** The other CRDs of the group that have, or ask for, one of this CRD's names. Oldest first. */
function rivalsOf(parts: CrdControllerParts, definition: CustomResourceDefinition): CustomResourceDefinition[] {
  const own = new Set(claimedNames(definition));
  return storedDefinitions(parts)
    .sort((a, b) => a.createRevision - b.createRevision)
    .flatMap((cached) => definitionIn(cached) ?? [])
    .filter(({ metadata, spec }) => spec.group === definition.spec.group && metadata.name !== definition.metadata.name)
    .filter((other) => claimedNames(other).some((name) => own.has(name)));
}

function claimedNames({ spec, status }: CustomResourceDefinition): string[] {
  return [spec.names, status?.acceptedNames]
    .flatMap((names) => [names?.plural, names?.singular, names?.kind, names?.listKind, ...(names?.shortNames ?? [])])
    .filter((name): name is string => name !== undefined && name !== "");
}

function keyOfDefinition({ metadata }: CustomResourceDefinition): string {
  return `/registry/${definitionsResource}/${metadata.name ?? ""}`;
}

/** True once all its custom resources are deleted and the CRD can be removed. */
async function cleanUp(parts: CrdControllerParts, definition: CustomResourceDefinition): Promise<boolean> {
  const plural = definition.status?.acceptedNames?.plural ?? "";
  const kind = parts.kinds().all.find((one) => one.group === definition.spec.group && one.resource === plural);
  // A CRD that was never served has no objects.
  if (kind !== undefined && !(await deleteObjects(parts, definition, kind))) return false;
  return modify(parts, definition, (stored, transaction) => {
    if (!isGoing(stored)) return { kind: "keep" };
    // There must be no object at all.
    if (kind !== undefined) transaction.requireNoneCreated(`${kind.keyPrefix}/`, 0);
    const object = finishedCleanup(stored, formatTime(parts.world.clock.wallMs()));
    return (object.metadata.finalizers ?? []).length === 0 ? { kind: "remove" } : { kind: "write", object };
  });
}

/**
 * Deletes the objects of a terminating CRD, and returns true if none is left. Each deletion is conditional on the CRD:
 * while this server is paused, another can finish the clean-up, and a user can install the CRD and its objects again.
 */
async function deleteObjects(
  parts: CrdControllerParts,
  definition: CustomResourceDefinition,
  kind: Kind,
): Promise<boolean> {
  const prefix = `${kind.keyPrefix}/`;
  const replaced = internalError("the CustomResourceDefinition was deleted or replaced");
  const checkSame = (current: KubeObject | undefined): FailureStatus | undefined =>
    current !== undefined && current.metadata.uid === definition.metadata.uid ? undefined : replaced;
  for (const object of parts.objects.cachedBelow(prefix)) {
    const { name = "", namespace = "" } = object.metadata;
    const key = kind.namespaced ? `${prefix}${namespace}/${name}` : prefix + name;
    const result = await parts.objects.modify(key, systemWrite, async (stored, transaction): Promise<Modification> => {
      const status = await transaction.guard(keyOfDefinition(definition), checkSame);
      if (status !== undefined) return { kind: "fail", status };
      const decision = decideDelete(stored.object, { kind, namespace, name }, anyway, parts.world.clock.wallMs());
      if (decision.kind === "remove") return { kind: "remove" };
      return decision.kind === "mark" ? { kind: "write", object: decision.object } : { kind: "keep" };
    });
    if (!result.ok && result.status === replaced) return false;
  }
  return (await parts.objects.catchUp()) && parts.objects.cachedBelow(prefix).length === 0;
}

const anyway = {
  dryRun: false,
  gracePeriodSeconds: undefined,
  propagationPolicy: undefined,
  preconditions: { uid: "", resourceVersion: "" },
};
const gone = (): ReturnType<typeof internalError> =>
  internalError("the CustomResourceDefinition was deleted or keeps being modified");
const systemWrite = { cause: systemCause, dryRun: false, missing: gone, exhausted: gone };

/** False if the CRD is gone, or the write kept conflicting. */
async function modify(
  parts: CrdControllerParts,
  seen: CustomResourceDefinition,
  change: (stored: CustomResourceDefinition, transaction: Transaction) => Promise<Modification> | Modification,
): Promise<boolean> {
  const result = await parts.objects.modify(keyOfDefinition(seen), systemWrite, (stored, transaction) => {
    const definition = definitionIn(stored);
    if (definition === undefined || definition.metadata.uid !== seen.metadata.uid) return { kind: "keep" };
    return change(definition, transaction);
  });
  return result.ok;
}
