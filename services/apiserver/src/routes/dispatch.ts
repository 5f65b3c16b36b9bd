// Dispatches an authorized resource request to its handler, after checking that the resource exists at that scope and
// supports the verb.
import {
  deprecationOf,
  isStored,
  type Kind,
  type KindTable,
  methodNotAllowed,
  notFound,
  pathNotFound,
  type Subresource,
  subresourceOf,
  type Verb,
  verbNotAllowed,
} from "@keelson/api";
import { must } from "@keelson/base";
import type { Aggregation } from "../aggregation/aggregation.ts";
import { type AggregatedProxyParts, proxyToAggregated } from "../aggregation/proxy-handler.ts";
import { type HistoryParts, isHistoryRequest, serveHistory } from "../history/serve-history.ts";
import type { LogsParts } from "../logs/parts.ts";
import { isLogsRequest, serveLogs } from "../logs/serve-logs.ts";
import { handlersOf, type HandlersParts } from "../registry/handlers.ts";
import { isTerminating } from "../extensions/terminating.ts";
import { type Answer, answerFailure } from "../request/answer.ts";
import { formFor } from "../request/negotiate.ts";
import type { RequestContext } from "../request/request-context.ts";
import { runAction } from "../rest/action.ts";
import { admitConnect } from "../rest/connect.ts";
import { create } from "../rest/create.ts";
import { type DeleteParts, remove, removeCollection } from "../rest/delete.ts";
import { get } from "../rest/get.ts";
import { list } from "../rest/list.ts";
import { patch, type PatchParts } from "../rest/patch.ts";
import { getScale, patchScale, type ScaleParts, updateScale } from "../rest/scale.ts";
import { update } from "../rest/update.ts";
import { watch, type WatchParts } from "../rest/watch.ts";
import type { ObjectStore } from "../storage/object-store.ts";

export type DispatchParts = AggregatedProxyParts &
  DeleteParts &
  PatchParts &
  ScaleParts &
  WatchParts &
  HistoryParts &
  LogsParts &
  HandlersParts & { readonly aggregation: Aggregation; readonly kinds: () => KindTable; readonly objects: ObjectStore };

/** Serves one resource request. */
export async function dispatch(parts: DispatchParts, context: RequestContext): Promise<Answer> {
  const { info } = context;
  if (isHistoryRequest(info)) return serveHistory(parts, context);
  if (isLogsRequest(info)) return serveLogs(parts, context);
  const remote = parts.aggregation.apis.of(info.path);
  if (remote !== undefined) return proxyToAggregated(parts, context, remote);
  const kind = await findKind(parts, context);
  if (kind === undefined) return answerFailure(pathNotFound());
  if (!scopeFits(kind, context))
    return answerFailure(kind.namespaced && info.name === "" ? verbNotAllowed() : pathNotFound());
  const deprecation = deprecationOf(kind);
  if (deprecation !== undefined) {
    context.warnings.push(deprecation);
    context.annotations.set("k8s.io/deprecated", "true");
  }
  if (info.subresource !== "") {
    const subresource = subresourceOf(kind, info.subresource);
    if (subresource === undefined)
      return answerFailure(kind.custom === undefined ? pathNotFound() : notFound(kind, info.name));
    return dispatchSubresource(parts, context, kind, subresource);
  }
  // A create takes its name from the body. A name in the path would be authorized but not used.
  if (info.verb === "" || (info.verb === "create" && info.name !== "")) return answerFailure(verbNotAllowed());
  // Discovery omits the writes of a terminating CRD, but its objects' finalizers can only be removed by one.
  if (!kind.verbs.includes(info.verb as Verb) && !(isTerminating(kind) && writeVerbs.has(info.verb)))
    return answerFailure(methodNotAllowed(kind, info.verb));
  // A write must not take effect if its response cannot be sent.
  const form = formFor(context, kind.definition);
  if (!form.ok) return answerFailure(form.status);
  const handlers = handlersOf(kind);
  const action = info.verb === "create" ? handlers?.actions?.[""] : undefined;
  if (action !== undefined) return runAction(parts, context, kind, action);
  return (handlers?.verbs?.[info.verb] ?? dispatchVerb)(parts, context, kind);
}

const writeVerbs: ReadonlySet<string> = new Set(["create", "update", "patch"]);

/** Another API server may have established the CRD a moment ago. */
async function findKind(parts: DispatchParts, { info }: RequestContext): Promise<Kind | undefined> {
  const find = (): Kind | undefined => parts.kinds().byResource(info.group, info.version, info.resource);
  const known = find();
  if (known !== undefined || !info.group.includes(".")) return known;
  await parts.objects.catchUp();
  return find();
}

/** A namespaced resource is written under its namespace; a cluster resource never is. */
function scopeFits(kind: Kind, { info }: RequestContext): boolean {
  if (!kind.namespaced) return !info.underNamespace;
  if (info.underNamespace) return true;
  if (info.subresource !== "") return false;
  return info.verb === "list" || info.verb === "watch" || (info.verb === "create" && !isStored(kind));
}

async function dispatchVerb(parts: DispatchParts, context: RequestContext, kind: Kind): Promise<Answer> {
  switch (context.info.verb) {
    case "get":
      return get(parts, context, kind);
    case "list":
      return list(parts, context, kind);
    case "watch":
      return watch(parts, context, kind);
    case "create":
      return create(parts, context, kind);
    case "update":
      return update(parts, context, kind, "");
    case "patch":
      return patch(parts, context, kind, "");
    case "delete":
      return remove(parts, context, kind);
    case "deletecollection":
      return removeCollection(parts, context, kind);
    default:
      return answerFailure(verbNotAllowed());
  }
}

async function dispatchSubresource(
  parts: DispatchParts,
  context: RequestContext,
  kind: Kind,
  subresource: Subresource,
): Promise<Answer> {
  const { verb } = context.info;
  if (!subresource.connect && !subresource.verbs.includes(verb as Verb))
    return answerFailure(methodNotAllowed(kind, verb));
  const { name } = subresource;
  const handlers = handlersOf(kind);
  const own = handlers?.subresources?.[name];
  if (subresource.connect) {
    const admitted = await admitConnect(parts, context, kind, subresource);
    if (!admitted.ok) return answerFailure(admitted.status);
    return must(own, "a subresource that is connected to has a handler")(parts, admitted.value, kind);
  }
  if (verb === "get") return (own ?? (name === "scale" ? getScale : get))(parts, context, kind);
  const form = formFor(context, subresource.definition);
  if (!form.ok) return answerFailure(form.status);
  if (verb === "create")
    return runAction(
      parts,
      context,
      kind,
      must(handlers?.actions?.[name], "a subresource that is created has an action"),
    );
  if (name === "scale") {
    return verb === "update"
      ? updateScale(parts, context, kind, subresource)
      : patchScale(parts, context, kind, subresource);
  }
  // status, finalize, approval, ephemeralcontainers: the whole object, of which only a part may change.
  return verb === "update" ? update(parts, context, kind, name) : patch(parts, context, kind, name);
}
