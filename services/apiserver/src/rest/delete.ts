// DELETE of one object or of a collection.
import {
  deletedStatus,
  type FailureStatus,
  formatApiVersion,
  formatTime,
  type Kind,
  type KubeObject,
  notFound,
  storageKey,
  strategyOf,
} from "@keelson/api";
import { decideDelete, type DeleteOptions, parseDeleteOptions, type VerbTarget, withMeta } from "@keelson/rest";
import { requestAttributesOf } from "../admission/request-attributes.ts";
import { CachedObject, encodeStored } from "../cache/cached-object.ts";
import { atVersion } from "../extensions/at-version.ts";
import type { Conversions } from "../extensions/conversions.ts";
import type { Outcome } from "../outcome.ts";
import { type Answer, answerFailure, answerObject } from "../request/answer.ts";
import { readDeleteOptions } from "../request/body.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { Modification, ObjectStore } from "../storage/object-store.ts";
import type { Stored, Transaction } from "../storage/transaction.ts";
import type { ApiserverWorld } from "../world.ts";
import { admit, type AdmitParts, asMutated } from "./admit.ts";
import {
  ignoresReadErrors,
  refusalForCollection,
  removeUnreadable,
  type UnreadableParts,
} from "./delete-unreadable.ts";
import { listItem, partialMetadata } from "./forms.ts";
import type { HooksOf } from "./kind-hooks.ts";
import { type ListParts, readRequestedPage } from "./list.ts";
import { present, type PresentParts } from "./present.ts";
import type { ObjectSelector } from "./selectors.ts";
import { keyOfTarget, modifyOptions, targetOf } from "./target.ts";

export type DeleteParts = PresentParts &
  AdmitParts &
  ListParts &
  UnreadableParts & {
    readonly config: { readonly marksPodsFirst?: boolean | undefined };
    readonly conversions: Conversions;
    readonly hooksOf: HooksOf;
    readonly objects: ObjectStore;
    readonly world: Pick<ApiserverWorld, "clock">;
  };

/** What an eviction, or the deletion of a collection, adds to the deletion of one object. */
export type RemovalRules = {
  /** Runs first in each attempt, on the version that the attempt would delete. It can refuse, or change the object. */
  readonly check?: (stored: Stored, transaction: Transaction) => Promise<Outcome<KubeObject>> | Outcome<KubeObject>;
  /** The response after too many conflicts; by default 409. */
  readonly exhausted?: () => FailureStatus;
  /** The request has been admitted as what it is. An eviction is a CREATE, and rules about DELETE do not apply to it. */
  readonly isAdmitted?: boolean;
};

export async function remove(parts: DeleteParts, context: RequestContext, kind: Kind): Promise<Answer> {
  const options = await optionsOf(context);
  if (!options.ok) return answerFailure(options.status);
  if (options.value.isUnsafe) return removeUnreadable(parts, context, kind, options.value);
  const target = targetOf(context, kind);
  const deleted = await removeObject(parts, context, target, options.value);
  if (!deleted.ok) return answerFailure(deleted.status);
  const { object, gone } = deleted.value;
  if (gone && parts.hooksOf(kind).returnsDeleted !== true) {
    return answerObject(deletedStatus(kind, target.name, object.metadata.uid ?? ""));
  }
  return present(parts, context, kind, object, !gone && options.value.orphanDependents === false ? 202 : 200);
}

/** Deletes the objects that a list with the same query would return, and returns them as a list. */
export async function removeCollection(parts: DeleteParts, context: RequestContext, kind: Kind): Promise<Answer> {
  const options = await optionsOf(context);
  if (!options.ok) return answerFailure(options.status);
  if (options.value.isUnsafe) return answerFailure(refusalForCollection());
  const listed = await readRequestedPage(parts, context, kind);
  if (!listed.ok) return answerFailure(listed.status);
  const { page, metadata, selector } = listed.value;
  // As upstream, the response has the objects as they were listed.
  const items: KubeObject[] = [];
  for (const selected of page.objects) {
    const { object } = selected;
    const { name = "", namespace = "" } = object.metadata;
    const deleted = await removeObject(parts, context, { kind, namespace, name }, options.value, {
      check: (stored) =>
        isStillSelected(stored, selected, selector)
          ? { ok: true, value: stored.object }
          : { ok: false, status: notFound(kind, name) },
    });
    if (deleted.ok) items.push(object);
    else if (deleted.status.code !== 404) return answerFailure(deleted.status);
  }
  const failed = await parts.conversions.prepare(kind, items);
  if (failed !== undefined) return answerFailure(failed);
  if (/as=PartialObjectMetadataList/.test(context.request.headers["accept"] ?? "")) {
    return answerObject({
      kind: "PartialObjectMetadataList",
      apiVersion: "meta.k8s.io/v1",
      metadata,
      items: items.map((object) => partialMetadata(atVersion(object, kind), "v1")),
    });
  }
  return answerObject({
    kind: kind.listKind,
    apiVersion: formatApiVersion(kind),
    metadata,
    items: items.map((object) => listItem(object, kind)),
  });
}

/** Since it was listed, the object may have been relabelled, or replaced by another of its name. */
function isStillSelected({ object, revision }: Stored, listed: CachedObject, selector: ObjectSelector): boolean {
  if (revision === listed.revision) return true;
  if (object.metadata.uid !== listed.object.metadata.uid) return false;
  return selector.matches(
    new CachedObject(listed.key, encodeStored(object), revision, listed.createRevision, { object }),
  );
}

async function optionsOf(context: RequestContext): Promise<Outcome<DeleteOptions & { readonly isUnsafe: boolean }>> {
  const body = await readDeleteOptions(context);
  if (!body.ok) return body;
  const parsed = parseDeleteOptions(context.query, body.value);
  if (!parsed.ok) return parsed;
  return { ok: true, value: { ...parsed.value, isUnsafe: ignoresReadErrors(context, body.value) } };
}

/** Deletes one object: at once, or by marking it; `gone` says which. */
export async function removeObject(
  parts: DeleteParts,
  context: RequestContext,
  target: VerbTarget,
  options: DeleteOptions,
  { check, exhausted, isAdmitted = false }: RemovalRules = {},
): Promise<Outcome<{ readonly object: KubeObject; readonly gone: boolean }>> {
  const { kind, namespace, name } = target;
  const hooks = parts.hooksOf(kind);
  const warning = options.propagationPolicy === undefined ? hooks.defaultPropagationWarning : undefined;
  if (warning !== undefined && !context.warnings.includes(warning)) context.warnings.push(warning);
  const effective = hooks.ignoresPropagation === true ? { ...options, propagationPolicy: undefined } : options;
  let answer: KubeObject | undefined;
  let isMarkedFirst = false;
  const how = modifyOptions(parts.objects, context, target, options.dryRun);
  const result = await parts.objects.modify(
    storageKey(kind, namespace, name),
    exhausted === undefined ? how : { ...how, exhausted },
    async (stored, transaction): Promise<Modification> => {
      isMarkedFirst = false;
      const failed = await parts.conversions.prepare(kind, [stored.object]);
      if (failed !== undefined) return { kind: "fail", status: failed };
      const checked = check && (await check(stored, transaction));
      if (checked?.ok === false) return { kind: "fail", status: checked.status };
      const current = checked?.value ?? stored.object;
      const object = atVersion(current, kind);
      const nowMs = parts.world.clock.wallMs();
      const leaving = strategyOf(kind).prepareForDelete(object, formatTime(nowMs));
      const decision = decideDelete(leaving, target, effective, nowMs);
      if (decision.kind === "refuse") return { kind: "fail", status: decision.status };
      const refused = isAdmitted ? undefined : await admitDelete(parts, context, { ...target, object }, options);
      if (refused !== undefined) return { kind: "fail", status: refused };
      switch (decision.kind) {
        case "pending":
          return current === stored.object ? { kind: "keep" } : { kind: "write", object: current };
        case "mark": {
          const marked = await parts.conversions.toStorage(kind, decision.object);
          return marked.ok ? { kind: "write", object: marked.value } : { kind: "fail", status: marked.status };
        }
        case "remove":
          answer = strategyOf(kind).deletion.graceSeconds === undefined ? undefined : decision.object;
          // What `check` has changed must be stored, or the deletion's event would not show it.
          isMarkedFirst =
            (parts.config.marksPodsFirst === true || current !== stored.object) &&
            !options.dryRun &&
            needsMarking(kind, object);
          if (isMarkedFirst) return { kind: "write", object: decision.object };
          await hooks.beforeCommit?.(undefined, object, transaction);
          return { kind: "remove" };
      }
    },
  );
  if (!result.ok) return { ok: false, status: result.status };
  if (isMarkedFirst) return removeMarked(parts, context, target, result.object);
  const failed = await parts.conversions.prepare(kind, [result.object]);
  if (failed !== undefined) return { ok: false, status: failed };
  return {
    ok: true,
    value: { object: result.removed ? (answer ?? result.object) : result.object, gone: result.removed },
  };
}

async function admitDelete(
  parts: DeleteParts,
  context: RequestContext,
  about: VerbTarget & { readonly object: KubeObject },
  options: DeleteOptions,
): Promise<FailureStatus | undefined> {
  // Plugins see the grace period that will apply, so that a rule against forced deletion needs no default of its own.
  const asked = options.gracePeriodSeconds;
  const effective = strategyOf(about.kind).deletion.graceSeconds?.(about.object, asked) ?? asked;
  const gracePeriodSeconds = effective !== undefined && effective < 0 ? 1 : effective;
  const attributes = requestAttributesOf(context, "DeleteOptions", { ...options, gracePeriodSeconds });
  const request = { operation: "DELETE" as const, ...about, subresource: "", ...attributes, old: about.object };
  const admitted = await admit(parts, request, asMutated);
  return admitted.ok ? undefined : admitted.status;
}

/**
 * Upstream gives a kind with graceful deletion its deletionTimestamp in a write of its own even if the grace period is
 * zero. Some operators' tests wait for a reaction to that state.
 */
function needsMarking(kind: Kind, { metadata }: KubeObject): boolean {
  return strategyOf(kind).deletion.graceSeconds !== undefined && typeof metadata.deletionTimestamp !== "string";
}

/** Removes an object that this request has just marked. Another request may have removed or replaced it since. */
async function removeMarked(
  parts: DeleteParts,
  context: RequestContext,
  target: VerbTarget,
  marked: KubeObject,
): Promise<Outcome<{ readonly object: KubeObject; readonly gone: boolean }>> {
  const how = modifyOptions(parts.objects, context, target, false);
  const result = await parts.objects.modify(keyOfTarget(target), how, ({ object }): Modification => ({
    kind: object.metadata.uid === marked.metadata.uid ? "remove" : "keep",
  }));
  if (!result.ok && result.status.code !== 404) return { ok: false, status: result.status };
  const resourceVersion = (result.ok && result.removed ? result.object : marked).metadata.resourceVersion;
  return { ok: true, value: { object: withMeta(marked, { resourceVersion }), gone: true } };
}
