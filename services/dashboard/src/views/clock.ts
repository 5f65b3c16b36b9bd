// What the time slider shows: how far the history goes back, the viewed moment, and people's changes.
import type { Query } from "@keelson/control";
import { type Change, describeGap, type Gap } from "@keelson/history";
import type { Api } from "../cluster/api.ts";
import type { User } from "../cluster/user.ts";
import { type Operation, poll, type Scope } from "../operation.ts";
import { LatestCommands } from "./commands.ts";

export type Moment = { readonly revision: number; readonly atMs: number };

export type Mark = Moment & { readonly label: string };

/** A time in which a recording did not see the cluster. Without `untilMs`, it lasts. */
export type GapMark = Pick<Gap, "fromMs" | "untilMs"> & { readonly label: string };

export type Clock = {
  readonly oldest: Moment;
  /** The revision in the address, or else the latest one. */
  readonly viewed: Moment;
  /** The time of the next change after the viewed revision, or now. */
  readonly viewedUntilMs: number;
  readonly nowMs: number;
  /** The history is that of a file, and `nowMs` its end. */
  readonly isSaved: boolean;
  /** The first change of each command, oldest first. */
  readonly marks: readonly Mark[];
  readonly gaps: readonly GapMark[];
};

type Resolved = Partial<Moment> & {
  readonly revision: number;
  readonly oldest: Moment;
  readonly latest: number;
  readonly gaps?: readonly Gap[];
};

const marksMax = 100;

/** WHEN is a revision, a time, a time ago or a tag. */
export function resolveWhen(api: Api, when: string | number, query: Query = {}): Promise<Resolved> {
  return api.history.get<Resolved>(`revisions/${encodeURIComponent(when)}`, query);
}

/** The time of a revision; for the present, now. */
export async function timeOf(user: User, at: number | undefined): Promise<number> {
  if (at === undefined) return user.nowMs();
  const { atMs, oldest } = await resolveWhen(user.api, at);
  return atMs || oldest.atMs;
}

export function markOf({ revision, atMs = 0, who, object, did }: Change): Mark {
  return { revision, atMs, label: `${who}: ${object}, ${did}` };
}

export const clock: Operation<Scope, Clock> = (context, { at, namespace }) => {
  const { api } = context.user;
  const recent = new LatestCommands(api, { namespace }, marksMax);
  return poll(context, { at: undefined, intervalMs: 2_000 }, async () => {
    const { revision, atMs, oldest, latest, gaps = [] } = await resolveWhen(api, at ?? "now");
    await recent.readUntil(latest);
    const next = gaps.length === 0 || revision >= latest ? undefined : await resolveWhen(api, revision + 1);
    return {
      oldest,
      viewedUntilMs: next?.atMs ?? context.user.nowMs(),
      viewed: { revision, atMs: atMs || oldest.atMs },
      nowMs: Math.max(context.user.nowMs(), atMs ?? 0),
      gaps: gaps.map((gap) => ({ fromMs: gap.fromMs, untilMs: gap.untilMs, label: describeGap(gap) })),
      isSaved: context.user.isSaved,
      marks: recent.commands.map(({ first }) => markOf(first)).sort((a, b) => a.revision - b.revision),
    };
  });
};

export const revisionAt: Operation<{ readonly when: string }, number> = async ({ user, emit }, { when }) =>
  emit((await resolveWhen(user.api, when, { start: true })).revision);
