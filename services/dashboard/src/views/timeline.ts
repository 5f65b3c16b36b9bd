// The states of workloads, pods and nodes over time, including those that are gone, with Events and people's changes.
import { type JsonObject, listAt, textAt } from "@keelson/api";
import { hasStatus } from "@keelson/control";
import { type Change, type ChangeRecord, type PastEvent, resourceName } from "@keelson/history";
import { accessTo, noAccess } from "../cluster/access.ts";
import { orElse } from "../cluster/api.ts";
import { requireSaved } from "../cluster/history.ts";
import { atRevision, type KindInfo, pathOf, type Target } from "../cluster/kinds.ts";
import { latestItems } from "../cluster/latest-items.ts";
import type { User } from "../cluster/user.ts";
import { timelineObjectsMax, timelineRecordsMax, timelineRowsMax } from "../limits.ts";
import { type Operation, poll, type Scope } from "../operation.ts";
import { resolveWhen, timeOf } from "./clock.ts";
import { Lanes, type Lane } from "./lanes.ts";

export type Timeline = {
  readonly fromMs: number;
  readonly lanes: readonly Lane[];
  readonly isTruncated: boolean;
};

type Parameters = Scope & { readonly spanMs: number; readonly target: Target | undefined };

const shown: ReadonlySet<string> = new Set([
  ...["deployments.apps", "replicasets.apps", "statefulsets.apps", "daemonsets.apps"],
  ...["cronjobs.batch", "jobs.batch", "pods", "nodes"],
]);
/** Most changes of a large command are to objects that have no row, and must not hide the earlier marks. */
const changesReadMax = 10_000;
const eventsReadMax = 1_000;

export const timeline: Operation<Parameters, Timeline> = async (context, { at, spanMs, target, ...scope }) => {
  const { user } = context;
  const { api } = user;
  const namespace = target?.namespace ?? scope.namespace;
  requireSaved(user, undefined, namespace);
  if (target === undefined && namespace !== "" && (await accessTo(user, namespace)) === "none")
    throw noAccess(namespace);
  const kinds = (await user.kinds()).filter(({ id, isNamespaced }) => {
    const isInScope = target === undefined ? isNamespaced || namespace === "" : isNamespaced && namespace !== "";
    return id === target?.resource || (shown.has(id) && isInScope);
  });
  const { oldest } = await resolveWhen(api, "now");
  let fromMs = Math.max(oldest.atMs, (await timeOf(user, at)) - spanMs);
  let since =
    fromMs === oldest.atMs ? oldest.revision : (await resolveWhen(api, new Date(fromMs).toISOString())).revision;
  // It begins no earlier than the user's permissions.
  const starts = kinds.map(({ id }) => resolveWhen(api, since, { all: true, object: id, namespace }));
  for (const { revision, atMs = 0 } of await Promise.all(starts)) {
    if (revision <= since || revision > (at ?? Infinity)) continue;
    since = revision;
    fromMs = Math.max(fromMs, atMs);
  }
  const lanes = new Lanes(kinds);
  let [isTruncated, read] = [false, 0];
  for (const kind of kinds) {
    const { objects, hasMore } = await objectsAt(user, kind, namespace, since);
    for (const object of objects) lanes.update(kind.id, object, { atMs: fromMs, revision: since });
    isTruncated ||= hasMore;
  }
  const noteWithheld = (error: unknown): void => {
    if (!hasStatus(error, 403)) throw error;
    isTruncated = true;
  };
  await poll(context, { at, intervalMs: 2_000 }, async () => {
    const range = { namespace, since, until: at ?? (await resolveWhen(api, "now")).revision };
    if (range.until < since) throw new Error("the history has gone back to an earlier revision");
    const recordsOf = async ({ id }: KindInfo): Promise<void> => {
      for await (const { ref, revision, cause, object } of api.history.items<ChangeRecord>("records", {
        ...range,
        object: id,
        limit: 500,
      })) {
        if (++read > timelineRecordsMax) return void (isTruncated = true);
        const moment = { atMs: cause.at ?? fromMs, revision };
        if (object !== undefined) lanes.update(id, object, moment);
        else lanes.remove({ resource: resourceName(ref), namespace: ref.namespace, name: ref.name }, moment);
      }
    };
    if (read <= timelineRecordsMax) await Promise.all(kinds.map((kind) => recordsOf(kind).catch(noteWithheld)));
    const [changes, events] = await Promise.all([
      latestItems<Change>(api, "changes", { ...range, limit: changesReadMax }),
      latestItems<PastEvent>(api, "events", { ...range, limit: eventsReadMax }),
    ]);
    for (const change of changes) lanes.addChange(change);
    for (const event of events) lanes.addEvent(event);
    since = range.until;
    const ordered = lanes.inOrder(target);
    return {
      fromMs,
      lanes: ordered.slice(0, timelineRowsMax),
      isTruncated: isTruncated || ordered.length > timelineRowsMax,
    };
  });
};

async function objectsAt(
  { api }: User,
  kind: KindInfo,
  namespace: string,
  revision: number,
): Promise<{ readonly objects: readonly JsonObject[]; readonly hasMore: boolean }> {
  const request = api.get(pathOf(kind, namespace), { limit: timelineObjectsMax, ...atRevision(revision) });
  // The oldest revision can be compacted at any moment. Objects then appear at their first change.
  const list = await orElse(request, {}).catch((error: unknown) =>
    hasStatus(error, 410) ? {} : Promise.reject(error),
  );
  return { objects: listAt(list, "items") as JsonObject[], hasMore: textAt(list, "metadata", "continue") !== "" };
}
