// The Events of one object: from the history, which keeps them longer, or else from the cluster.
import { type JsonObject, numberAt, objectsAt, textAt } from "@keelson/api";
import { pageItemsDefault, type PastEvent } from "@keelson/history";
import { hasCurrentHistory } from "../cluster/history.ts";
import { historyScope, pathOf, type Target } from "../cluster/kinds.ts";
import { latestItems } from "../cluster/latest-items.ts";
import type { User } from "../cluster/user.ts";
import { detailObjectsMax } from "../limits.ts";
import { type Operation, poll } from "../operation.ts";
import type { ObjectParameters } from "./object.ts";

export type ShownEvent = Pick<PastEvent, "atMs" | "type" | "reason" | "message" | "count">;

/** Newest first. An Event that repeats is listed once. */
export const events: Operation<ObjectParameters, readonly ShownEvent[]> = (context, { target, at }) =>
  poll(context, { at, intervalMs: 3_000 }, async () => {
    const { user } = context;
    const query = { ...historyScope(target), until: at, limit: pageItemsDefault };
    const isInHistory = at !== undefined || (await hasCurrentHistory(user));
    const items = isInHistory
      ? await latestItems<PastEvent>(user.api, "events", query)
      : await presentEvents(user, target);
    return [...Map.groupBy(items, ({ reason, message }) => `${reason} ${message}`).values()].flatMap((same) =>
      same.slice(0, 1),
    );
  });

async function presentEvents(user: User, { resource, namespace, name }: Target): Promise<readonly ShownEvent[]> {
  const { kind } = await user.kind(resource);
  const fieldSelector = `involvedObject.kind=${kind},involvedObject.name=${name.replaceAll(/[\\,=]/g, "\\$&")}`;
  const list = await user.api.get(pathOf(await user.kind("events"), namespace), {
    fieldSelector,
    limit: detailObjectsMax,
  });
  return objectsAt(list, "items")
    .map(shownOf)
    .sort((a, b) => b.atMs - a.atMs)
    .slice(0, pageItemsDefault);
}

function shownOf(event: JsonObject): ShownEvent {
  const text = (...path: readonly string[]): string => textAt(event, ...path);
  return {
    atMs: Date.parse(
      text("series", "lastObservedTime") || text("lastTimestamp") || text("metadata", "creationTimestamp"),
    ),
    type: text("type"),
    reason: text("reason"),
    message: text("message"),
    count: numberAt(event, "series", "count") ?? numberAt(event, "count") ?? 1,
  };
}
