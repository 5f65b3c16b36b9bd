// Collects the inputs for estimating a request's width (its number of seats).
import { first } from "@keelson/rest";
import { attributesOf, type RequestContext } from "../http/request-context.ts";
import { collectionOf } from "../rest/read-state.ts";
import type { ApiServer } from "../server.ts";
import type { SeatRequest } from "./fairness.ts";

export function seatRequestOf(server: ApiServer, context: RequestContext): SeatRequest {
  const { info, query, response, user } = context;
  const asked = attributesOf(info, user);
  const onGone = (callback: () => void): void => response.onClose(callback);
  // A list by name reads one object, and the pods of a node come from an index.
  const isNarrow = info.name !== "" || (info.nodeName !== "" && info.resource === "pods");
  if (info.verb !== "list" || isNarrow) return { asked, list: undefined, onGone };
  const kind = server.kinds().byResource(info.group, info.version, info.resource);
  if (kind === undefined || kind.keyPrefix === "") return { asked, list: undefined, onGone };
  const limit = Number(first(query, "limit"));
  const isPaged = Number.isSafeInteger(limit) && first(query, "resourceVersion") !== "0";
  return { asked, list: { stored: collectionOf(server, kind).objects.size, limit: isPaged ? limit : 0 }, onGone };
}
