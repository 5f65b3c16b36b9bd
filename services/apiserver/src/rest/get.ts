// GET of one object. Without a resource version the read is consistent: it is served from the cache once that has
// caught up with the store, or else from the store.
import { badRequest, type Kind, type KubeObject, notFound, tooLargeResourceVersion } from "@keelson/api";
import { first, parseRevision } from "@keelson/rest";
import { CachedObject } from "../cache/cached-object.ts";
import type { WatchCache } from "../cache/watch-cache.ts";
import type { Conversions } from "../extensions/conversions.ts";
import { futureRevisionWaitMs } from "../limits.ts";
import type { Outcome } from "../outcome.ts";
import { type Answer, answerFailure, answerJson } from "../request/answer.ts";
import { formFor } from "../request/negotiate.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { Stored } from "../storage/transaction.ts";
import { storedBytes } from "./forms.ts";
import { present, type PresentParts } from "./present.ts";
import { keyOfTarget, targetOf } from "./target.ts";

export type GetParts = PresentParts & {
  readonly cache: WatchCache;
  readonly conversions: Conversions;
  readonly objects: ObjectStore;
};

export async function get(parts: GetParts, context: RequestContext, kind: Kind): Promise<Answer> {
  const found = await find(parts, context, kind);
  if (!found.ok) return answerFailure(found.status);
  const { value } = found;
  // Most objects are cached only as bytes, which a JSON response can use without parsing them.
  const form = formFor(context, kind.definition);
  const isPlainJson = form.ok && form.value.media === "json" && form.value.shape.kind === "object";
  const bytes = isPlainJson && value instanceof CachedObject ? storedBytes(value, kind) : undefined;
  return bytes === undefined ? present(parts, context, kind, value.object, 200) : answerJson(bytes, 200);
}

/** The object that the path names, at least as fresh as the query requires. */
export async function readObjectOf(parts: GetParts, context: RequestContext, kind: Kind): Promise<Outcome<KubeObject>> {
  const found = await find(parts, context, kind);
  return found.ok ? { ok: true, value: found.value.object } : found;
}

async function find(parts: GetParts, context: RequestContext, kind: Kind): Promise<Outcome<CachedObject | Stored>> {
  const target = targetOf(context, kind);
  const key = keyOfTarget(target);
  const text = first(context.query, "resourceVersion");
  const revision = text === "" ? undefined : parseRevision(text);
  if (text !== "" && revision === undefined) {
    return {
      ok: false,
      status: badRequest(
        `invalid resource version: strconv.ParseUint: parsing ${JSON.stringify(text)}: invalid syntax`,
      ),
    };
  }
  let stored: CachedObject | Stored | undefined;
  if (revision === undefined) {
    stored = (await parts.objects.catchUp()) ? parts.objects.inCache(key) : await parts.objects.fresh(key);
  } else {
    if (revision > 0 && !(await parts.cache.reached(revision, futureRevisionWaitMs))) {
      return { ok: false, status: tooLargeResourceVersion(revision, parts.cache.revision) };
    }
    stored = parts.objects.inCache(key);
  }
  if (stored === undefined) return { ok: false, status: notFound(kind, target.name) };
  if (kind.custom?.conversion === undefined) return { ok: true, value: stored };
  const failed = await parts.conversions.prepare(kind, [stored.object]);
  return failed === undefined ? { ok: true, value: stored } : { ok: false, status: failed };
}
