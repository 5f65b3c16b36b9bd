// Whether a list or watch of the ordinary API may be served at an earlier revision. Neither can leave an object out, or a
// controller would take it for deleted. So it is served whole, or the client gets 410 and lists the present.
import { type Kind, storagePrefix } from "@keelson/api";
import { AppError, equalBytes, startsWithBytes, utf8 } from "@keelson/base";
import { isSecret, type ObjectRef, refOfKind } from "@keelson/history";
import { oldSecretsPermission, type PastPermission, PastRule, withheldText } from "@keelson/history/internal";
import type { RequestInfo } from "@keelson/rest";
import { isOfEarlierNamespace } from "../auth/namespace-scope.ts";
import { collectionOf } from "../cache/collection-of.ts";
import { currentIndex } from "../history/current-index.ts";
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

/** Says why the request must get 410, or returns undefined if it may be served. */
export async function whyWithheld(
  parts: PastParts,
  context: RequestContext,
  read: PastRead,
): Promise<string | undefined> {
  if (await isOfEarlierNamespace(parts, context, read.revision)) return "it is of an earlier namespace of this name";
  if (collectionOf(parts.cache, read.kind).lastRevision <= read.revision) return undefined;
  try {
    if (await isAllowed(parts, context, read)) return undefined;
  } catch (error) {
    if (!(error instanceof AppError) || !["history.indexing", "store.no-history"].includes(error.code)) throw error;
    return `it is not known what you could read then: ${error.message}`;
  }
  const needsValues = read.isExact && isSecret(read.kind);
  return withheldText("it") + (needsValues ? `. Earlier values of Secrets also need ${oldSecretsPermission}` : "");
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
  return isExact && new PastRule(await currentIndex(parts)).allowsState(permissionOf, ref, revision);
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
