// GET of one object. Without a resource version the read is consistent: it is served from the cache once that has
// caught up with the store, or else from the store.
import { badRequest, type Kind, type KubeObject, notFound, tooLargeResourceVersion } from "@keelson/api";
import { first, parseRevision } from "@keelson/rest";
import { type Answer, answerFailure } from "../http/answer.ts";
import type { RequestContext } from "../http/request-context.ts";
import { CachedObject } from "../cache/cached-object.ts";
import { futureRevisionWaitMs } from "../limits.ts";
import type { Outcome } from "../outcome.ts";
import type { ApiServer } from "../server.ts";
import type { Stored } from "../storage/object-store.ts";
import { storedBytes, writtenBytes } from "./forms.ts";
import { present } from "./present.ts";
import { keyOfTarget, targetOf } from "./target.ts";

export async function get(server: ApiServer, context: RequestContext, kind: Kind): Promise<Answer> {
  const found = await find(server, context, kind);
  if (!found.ok) return answerFailure(found.status);
  const { value } = found;
  const ready = (): Uint8Array | undefined =>
    value instanceof CachedObject ? storedBytes(value, kind) : writtenBytes(value.object, kind);
  return present(server, context, kind, value.object, 200, ready);
}

/** The object that the path names, at least as fresh as the query requires. */
export async function readObjectOf(
  server: ApiServer,
  context: RequestContext,
  kind: Kind,
): Promise<Outcome<KubeObject>> {
  const found = await find(server, context, kind);
  return found.ok ? { ok: true, value: found.value.object } : found;
}

async function find(server: ApiServer, context: RequestContext, kind: Kind): Promise<Outcome<CachedObject | Stored>> {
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
    stored = (await server.objects.catchUp()) ? server.objects.inCache(key) : await server.objects.fresh(key);
  } else {
    if (revision > 0 && !(await server.cache.reached(revision, futureRevisionWaitMs))) {
      return { ok: false, status: tooLargeResourceVersion(revision, server.cache.revision) };
    }
    stored = server.objects.inCache(key);
  }
  if (stored === undefined) return { ok: false, status: notFound(kind, target.name) };
  const failed = await server.conversions.prepare(kind, [stored.object]);
  return failed === undefined ? { ok: true, value: stored } : { ok: false, status: failed };
}
