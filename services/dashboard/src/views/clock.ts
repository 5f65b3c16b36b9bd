// What the time slider shows: how far the history goes back, the viewed moment, and people's changes.
import type { Change } from "@keelson/history";
import type { Api } from "../cluster/api.ts";
import { latestItems } from "../cluster/latest-items.ts";
import { type Operation, poll, type Scope } from "../operation.ts";

export type Moment = { readonly revision: number; readonly atMs: number };

export type Mark = Moment & { readonly label: string };

export type Clock = {
  readonly oldest: Moment;
  /** The revision in the address, or else the latest one. */
  readonly viewed: Moment;
  readonly nowMs: number;
  /** The first change of each command, oldest first. */
  readonly marks: readonly Mark[];
};

type Resolved = Partial<Moment> & { readonly revision: number; readonly oldest: Moment; readonly latest: number };

const marksMax = 200;

/** WHEN is a revision, a time, a time ago or a tag. */
export function resolveWhen(api: Api, when: string | number, { start = false } = {}): Promise<Resolved> {
  return api.history.get<Resolved>(`revisions/${encodeURIComponent(when)}`, { start });
}

/** The time of a revision; for the present, now. */
export async function timeOf(api: Api, at: number | undefined): Promise<number> {
  if (at === undefined) return Date.now();
  const { atMs, oldest } = await resolveWhen(api, at);
  return atMs || oldest.atMs;
}

export function markOf({ revision, atMs = 0, who, object, did }: Change): Mark {
  return { revision, atMs, label: `${who}: ${object}, ${did}` };
}

/** Equal for the changes of one command. Its ID alone is a hash, which another user could match. */
export function commandKeyOf({ user, commandId, revision }: Change): string {
  return commandId === 0 ? String(revision) : `${commandId} ${user}`;
}

export const clock: Operation<Scope, Clock> = (context, { at, namespace }) => {
  const { api } = context.user;
  let [changes, since]: [readonly Change[], number | undefined] = [[], undefined];
  return poll(context, { at: undefined, intervalMs: 2_000 }, async () => {
    const { revision, atMs, oldest, latest } = await resolveWhen(api, at ?? "now");
    const items = await latestItems<Change>(api, "changes", {
      namespace,
      since,
      until: latest,
      limit: marksMax,
    });
    [changes, since] = [[...changes, ...items.toReversed()].slice(-marksMax), latest];
    return {
      oldest,
      viewed: { revision, atMs: atMs || oldest.atMs },
      nowMs: Math.max(Date.now(), atMs ?? 0),
      marks: changes
        .filter((change, index) => index === 0 || commandKeyOf(change) !== commandKeyOf(changes[index - 1] ?? change))
        .map(markOf),
    };
  });
};

export const revisionAt: Operation<{ readonly when: string }, number> = async ({ user, emit }, { when }) =>
  emit((await resolveWhen(user.api, when, { start: true })).revision);
