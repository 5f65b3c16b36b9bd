// Whether a list or watch of the ordinary API may be served at an earlier revision. Neither can leave an object out, or a
// controller would take it for deleted. So it is served whole, or refused: with 410 if it continues a list or
// watch, so that the client lists the present.
import {
  expired,
  failure,
  type FailureStatus,
  type Kind,
  resourceExpired,
  serviceUnavailable,
  storagePrefix,
} from "@keelson/api";
import { AppError, equalBytes, startsWithBytes, utf8 } from "@keelson/base";
import {
  isSecret,
  type ObjectRef,
  oldSecretsPermission,
  type PastPermission,
  PastRule,
  refOfKind,
  withheldText,
} from "@keelson/history";
import type { RequestInfo } from "@keelson/rest";
import { isOfEarlierNamespace } from "../auth/namespace-scope.ts";
import { collectionOf } from "../cache/collection-of.ts";
import { currentIndex } from "./current-index.ts";
import type { RequestContext } from "../request/request-context.ts";
import { type PastParts, PastPermissions, type Reading } from "./past-permissions.ts";

export type PastRead = {
  readonly kind: Kind;
  readonly revision: number;
  /**
   * The client asks for the past itself, with `resourceVersionMatch=Exact`. Otherwise it continues a list or a watch, for
   * which it needs its permission to have lasted since, and then gets what it would have got anyway, also of Secrets.
   */
  readonly isExact: boolean;
};

/** The answer to a request that may not be served; undefined if it may. */
export async function refusalOf(
  parts: PastParts,
  context: RequestContext,
  read: PastRead,
): Promise<FailureStatus | undefined> {
  const { kind, revision, isExact } = read;
  const tooOld = (why: string): FailureStatus => expired(`too old resource version: ${revision}: ${why}`);
  if (await isOfEarlierNamespace(parts, context, revision)) return tooOld("it is of an earlier namespace of this name");
  if (collectionOf(parts.cache, kind).lastRevision <= revision) return undefined;
  try {
    if (await isAllowed(parts, context, read)) return undefined;
  } catch (error) {
    if (!(error instanceof AppError) || !["history.indexing", "store.no-history"].includes(error.code)) throw error;
    if (!isExact) return tooOld(error.message);
    if (error.code === "history.indexing") return serviceUnavailable(error.message);
  }
  if (!isExact) return tooOld(withheldText("it"));
  // To an exact list, 410 says that the history is gone, and a kubelet then gives up the data of deleted volumes.
  if (revision < parts.history.index.storeStart) return resourceExpired();
  const values = isSecret(kind) ? `. Earlier values of Secrets also need ${oldSecretsPermission}` : "";
  return failure(403, "Forbidden", withheldText(`the list of ${kind.resource} at revision ${revision}`) + values);
}

/** From the cheapest proof to the dearest. The first serves every client whose roles have not changed meanwhile. */
async function isAllowed(parts: PastParts, { info, user }: RequestContext, read: PastRead): Promise<boolean> {
  const { kind, revision, isExact } = read;
  const permissions = new PastPermissions(parts, user);
  const needsValues = isExact && isSecret(kind);
  const hasLasted = (permission: PastPermission): boolean =>
    isUnchanged(parts, info, { ...read, until: permission(info.name).since });
  const reading = readingOf(info, isExact);
  if (!needsValues && hasLasted(await permissions.knownOf(reading))) return true;
  const permissionOf = async ({ namespace }: ObjectRef): Promise<PastPermission> => {
    const permission = await permissions.of({ ...reading, namespace });
    if (!needsValues) return permission;
    const revealed = await permissions.oldSecretsIn(namespace);
    return (name) => permission(name).intersect(revealed);
  };
  const ref = refOfKind(kind, info.namespace, info.name);
  if (hasLasted(await permissionOf(ref))) return true;
  if (!isExact) return false;
  const rule = new PastRule(await currentIndex(parts));
  // In all namespaces, a name selects many objects.
  const isOne = ref.name !== "" && (ref.namespace !== "" || !kind.namespaced);
  return isOne ? rule.allowsState(permissionOf, ref, revision) : rule.allowsAll(permissionOf, ref, revision);
}

function readingOf({ verb, group, resource, namespace, name, nodeName }: RequestInfo, isExact: boolean): Reading {
  const verbs = new Set([verb, "list", "watch", ...(isExact || name !== "" ? ["get"] : [])]);
  return { verbs: [...verbs], group, resource, namespace, nodeName };
}

/** Whether the cache shows that none of the request's objects changed after `revision`, up to and including `until`. */
function isUnchanged(
  { cache }: PastParts,
  { namespace, name }: RequestInfo,
  { kind, revision, until }: PastRead & { readonly until: number },
): boolean {
  if (until <= revision) return true;
  const collection = collectionOf(cache, kind);
  const isOne = name !== "" && (namespace !== "" || !kind.namespaced);
  const start = utf8(storagePrefix(kind, namespace) + (isOne ? name : ""));
  if (isOne && (collection.objects.get(start)?.revision ?? Infinity) <= revision) return true;
  const first = collection.positionAfter(revision);
  if (first === undefined) return false;
  for (let position = first; position < collection.end; position++) {
    const change = collection.changeAt(position);
    if (change === undefined || change.revision > until) break;
    if (isOne ? equalBytes(change.object.key, start) : startsWithBytes(change.object.key, start)) return false;
  }
  return true;
}
