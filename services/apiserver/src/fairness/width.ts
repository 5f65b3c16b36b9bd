// Collects the inputs for estimating a request's width (its number of seats).
import { first } from "@keelson/rest";
import type { KindTable } from "@keelson/api";
import { collectionOf } from "../cache/collection-of.ts";
import type { WatchCache } from "../cache/watch-cache.ts";
import { attributesOf, type RequestContext } from "../request/request-context.ts";
import type { SeatRequest } from "./fairness.ts";

export type WidthParts = { readonly cache: WatchCache; readonly kinds: () => KindTable };

export function seatRequestOf(parts: WidthParts, context: RequestContext): SeatRequest {
  const { info, query, response, user } = context;
  const asked = attributesOf(info, user);
  const onGone = (callback: () => void): void => response.onClose(callback);
  // A list by name reads one object, and the pods of a node come from an index.
  const isNarrow = info.name !== "" || (info.nodeName !== "" && info.resource === "pods");
  const startsWithList =
    info.verb === "watch" &&
    (first(query, "sendInitialEvents") === "true" || ["", "0"].includes(first(query, "resourceVersion")));
  if ((info.verb !== "list" && !startsWithList) || isNarrow) return { asked, list: undefined, onGone };
  const kind = parts.kinds().byResource(info.group, info.version, info.resource);
  if (kind === undefined || kind.keyPrefix === "") return { asked, list: undefined, onGone };
  const limit = Number(first(query, "limit"));
  const isPaged = !startsWithList && Number.isSafeInteger(limit) && first(query, "resourceVersion") !== "0";
  return { asked, list: { stored: collectionOf(parts.cache, kind).objects.size, limit: isPaged ? limit : 0 }, onGone };
}
