// Whether a cluster has a history, whether that is up to date, and what a saved state lacks.
import { setTimeout as sleep } from "node:timers/promises";
import { hasStatus } from "@keelson/control";
import type { Gap, Retention } from "@keelson/history";
import { lastStateOf, type SavedState } from "@keelson/why/examine";
import { orElse } from "./api.ts";
import type { KindInfo, Target } from "./kinds.ts";
import { Unavailable } from "./unavailable.ts";
import type { User } from "./user.ts";

type Moment = { readonly atMs?: number; readonly oldest: { readonly atMs: number }; readonly gaps?: readonly Gap[] };

const freshMs = 10_000;
/** A server that has no history says so at once. One that has lost its quorum does not answer. */
const refusalWaitMs = 2_000;

/** Upstream answers 403 to whoever has no rights on the group that it does not serve. A history that fails is one. */
export function hasHistory(user: User): Promise<boolean> {
  return user.remember("history", freshMs, () => {
    const answer = user.api.history.get("revisions/now").then(
      () => true,
      (error: unknown) => !hasStatus(error, 403, 404),
    );
    return Promise.race([answer, sleep(refusalWaitMs, true, { ref: false })]);
  });
}

export async function requireHistory(user: User): Promise<void> {
  if (await hasHistory(user)) return;
  throw new Unavailable(
    "no-history",
    "to see who changed what, run keelson record DIRECTORY, and start the dashboard with --recording DIRECTORY",
  );
}

/** False if the present must be read from the cluster: there is no history, or its recorder has stopped following. */
export async function hasCurrentHistory(user: User): Promise<boolean> {
  if (user.api.router === undefined) return hasHistory(user);
  if (user.recorderProbe?.outage !== undefined) return false;
  return user.api.history.get<Moment>("revisions/now").then(
    ({ gaps = [] }) => gaps.every(({ untilMs, resources }) => untilMs !== undefined || resources.length > 0),
    () => false,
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

/** For what only a running cluster has. `what` is the subject of a sentence, in the plural. */
export function requireLive(user: User, what: string): void {
  if (user.source !== "cluster") throw new Unavailable("not-saved", `${what} are not in this ${user.source}`);
}

/**
 * An export of one namespace answers for everything else with nothing, which would read as absence. An empty namespace
 * stands for all that the file has, and no kind for every kind that has namespaces.
 */
export function isSaved(
  user: User,
  kind: KindInfo | undefined,
  { namespace, name }: Omit<Target, "resource">,
): boolean {
  const only = user.isSaved ? user.api.config.namespace : undefined;
  if (only === undefined || kind?.resource === "customresourcedefinitions") return true;
  if (kind?.id === "namespaces") return name === "" || name === only;
  return kind?.isNamespaced !== false && (namespace === "" || namespace === only);
}

export function requireSaved(user: User, kind: KindInfo | undefined, namespace: string, name = ""): void {
  if (isSaved(user, kind, { namespace, name })) return;
  throw new Unavailable("not-saved", `this file holds only the namespace ${user.api.config.namespace}`);
}
