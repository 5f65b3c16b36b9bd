// The feed of changes, and one change with its patch, causes and effects.
import { type Change, type PatchLine, patchLines, type Shown } from "@keelson/history";
import { accessTo, noAccess } from "../cluster/access.ts";
import { requireSaved } from "../cluster/history.ts";
import { historyScope, type Target, targetOf } from "../cluster/kinds.ts";
import type { User } from "../cluster/user.ts";
import { changesMax } from "../limits.ts";
import { type At, type Operation, poll, type Scope } from "../operation.ts";
import { resolveWhen } from "./clock.ts";
import { type Command, LatestCommands } from "./commands.ts";

export type Entry = Command & { readonly mayUndo: boolean };

export type Feed = {
  readonly entries: readonly Entry[];
  readonly hasMore: boolean;
  /** True if the entries are all that the history has: the user may read everything, and all of it was searched. */
  readonly isComplete: boolean;
  readonly warning?: string | undefined;
};

type FeedParameters = Scope & {
  readonly target: Target | undefined;
  readonly by: string;
  /** Also status updates, and what the cluster's components did. */
  readonly isAll: boolean;
  /** Of commands. */
  readonly limit: number;
};

export const changes: Operation<FeedParameters, Feed> = (
  context,
  { at, namespace, target, by, isAll, limit: wanted },
) => {
  const { user } = context;
  const limit = Math.min(wanted, changesMax);
  const scope = target === undefined ? { namespace } : historyScope(target);
  requireSaved(user, undefined, scope.namespace);
  const latest = new LatestCommands(user.api, { ...scope, by, all: isAll }, limit);
  return poll(context, { at, intervalMs: 1_000 }, async () => {
    await latest.readUntil(at ?? (await resolveWhen(user.api, "now")).revision);
    const { commands, hasMore, warning } = latest;
    const access = target === undefined && commands.length === 0 ? await accessTo(user, namespace) : "all";
    if (access === "none") throw noAccess(namespace);
    return {
      entries: await Promise.all(commands.map(async (one) => ({ ...one, mayUndo: await mayUndo(user, one.first) }))),
      hasMore: hasMore && limit < changesMax,
      isComplete: access === "all" && !hasMore,
      warning,
    };
  });
};

const undoVerbs = { create: "delete", update: "update", delete: "create" } as const;

export async function mayUndo(user: User, { type, ref, isReport }: Change): Promise<boolean> {
  // A recording can be read while its cluster does not answer.
  if (isReport || user.clusterProbe.outage !== undefined) return false;
  return user.may(undoVerbs[type], { ...targetOf(ref), name: "" });
}

export type ChangeDetail = Omit<Shown, "change"> & {
  readonly change: Change;
  readonly patch: readonly PatchLine[];
  readonly mayUndo: boolean;
};

export const change: Operation<At & { readonly revision: number }, ChangeDetail> = (context, { at, revision }) =>
  poll(context, { at, intervalMs: 2_000 }, async () => {
    const until = at === undefined || at < revision ? undefined : at;
    const shown = await context.user.api.history.get<Shown>(`changes/${Math.trunc(revision)}`, { until });
    const { before, after, ...rest } = shown.change;
    return { ...shown, change: rest, patch: patchLines({ before, after }), mayUndo: await mayUndo(context.user, rest) };
  });
