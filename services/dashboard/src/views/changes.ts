// The feed of changes, and one change with its patch, causes and effects.
import { type Change, type PatchLine, patchLines, type Shown } from "@keelson/history";
import { historyScope, type Target, targetOf } from "../cluster/kinds.ts";
import type { User } from "../cluster/user.ts";
import { changesMax } from "../limits.ts";
import { type At, type Operation, poll, type Scope } from "../operation.ts";
import { commandKeyOf, resolveWhen } from "./clock.ts";

/** The changes of one command, oldest first. */
export type Entry = { readonly changes: readonly [Change, ...Change[]]; readonly mayUndo: boolean };

export type Feed = {
  readonly entries: readonly Entry[];
  readonly hasMore: boolean;
  readonly warning?: string | undefined;
};

type FeedParameters = Scope & {
  readonly target: Target | undefined;
  readonly by: string;
  /** Also status updates, and what the cluster's components did. */
  readonly isAll: boolean;
  readonly limit: number;
};

export const changes: Operation<FeedParameters, Feed> = (
  context,
  { at, namespace, target, by, isAll, limit: wanted },
) => {
  const { user } = context;
  const limit = Math.min(wanted, changesMax);
  const scope = target === undefined ? { namespace } : historyScope(target);
  let [known, since]: [readonly Change[], number | undefined] = [[], undefined];
  let warning: string | undefined;
  return poll(context, { at, intervalMs: 1_000 }, async () => {
    const until = at ?? (await resolveWhen(user.api, "now")).revision;
    const fresh: Change[] = [];
    const query = { ...scope, by, all: isAll, since, until, limit };
    for await (const page of user.api.history.pages<Change>("changes", query)) {
      warning ??= page.warning;
      if (fresh.push(...page.items) > limit) break;
    }
    [known, since] = [[...fresh, ...known].slice(0, limit + 1), until];
    const entries = commandsOf(known.slice(0, limit)).map(async (group) => ({
      changes: group,
      mayUndo: await mayUndo(user, group[0]),
    }));
    return { entries: await Promise.all(entries), hasMore: known.length > limit && limit < changesMax, warning };
  });
};

/** Takes changes newest first. */
function commandsOf(all: readonly Change[]): readonly Entry["changes"][] {
  const byCommand = Map.groupBy(all, commandKeyOf);
  return [...byCommand.values()].map((group) => group.toReversed() as [Change, ...Change[]]);
}

const undoVerbs = { create: "delete", update: "update", delete: "create" } as const;

export async function mayUndo(user: User, { type, ref, isReport }: Change): Promise<boolean> {
  return !isReport && user.may(undoVerbs[type], { ...targetOf(ref), name: "" });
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
