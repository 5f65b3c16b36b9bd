// Whether a cluster has a history, and which state an examination of it sees.
import { hasStatus } from "@keelson/control";
import type { Gap, Retention } from "@keelson/history";
import { lastStateOf, type SavedState } from "@keelson/why/examine";
import { orElse } from "./api.ts";
import type { User } from "./user.ts";

type Moment = { readonly atMs?: number; readonly oldest: { readonly atMs: number }; readonly gaps?: readonly Gap[] };

const freshMs = 10_000;

/** Upstream answers 403 to whoever has no rights on the group that it does not serve. A history that fails is one. */
export function hasHistory(user: User): Promise<boolean> {
  return user.remember("history", freshMs, () =>
    user.api.history.get("revisions/now").then(
      () => true,
      (error: unknown) => !hasStatus(error, 403, 404),
    ),
  );
}

/** The state at a revision, or that of a file or of a recording without its cluster. Undefined for a live present. */
export async function savedStateAt(user: User, at: number | undefined): Promise<SavedState | undefined> {
  const { history, router, config } = user.api;
  if (at === undefined && (router !== undefined || !(await hasHistory(user)))) return undefined;
  // The present of a live cluster is examined even while its history fails.
  const moment = await history
    .get<Moment>(`revisions/${at ?? "now"}`)
    .catch((error: unknown) => (at === undefined && !user.isSaved ? undefined : Promise.reject(error)));
  const isRecording = moment?.gaps !== undefined;
  const recording = isRecording ? (await orElse(history.get<Retention>("retention"), undefined))?.recording : undefined;
  if (at === undefined && !user.isSaved) return recording && lastStateOf(recording, Date.now());
  const atMs = at === undefined ? user.nowMs() : moment?.atMs || (moment?.oldest.atMs ?? 0);
  return { revision: at, atMs, recording, namespace: user.isSaved ? config.namespace : undefined };
}
