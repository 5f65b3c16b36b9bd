// The cluster's own problems now, and its incidents. An API server has both without a quorum.
import type { IncidentLog, ProblemList } from "@keelson/findings/problems";
import { type IncidentReport, type IncidentRow, incidentRows, readIncidents } from "@keelson/why/incidents";
import { hasStatus } from "@keelson/control";
import { hasHistory, requireLive } from "../cluster/history.ts";
import { type Operation, poll } from "../operation.ts";

/** An incident as its card shows it. */
export type ShownIncident = Pick<IncidentReport, "id" | "title" | "severity" | "startMs" | "endMs"> & {
  readonly rows: readonly IncidentRow[];
};

/** Null for a cluster that keeps no incidents. */
export type Incidents = { readonly knownSinceMs: number; readonly incidents: readonly ShownIncident[] } | null;

const problemsEveryMs = 2_000;
/** What the history adds to the incidents takes many requests. It is read at once when the log changes. */
const detailsEveryMs = 15_000;

/** Null for a file, for a cluster that keeps no such list, and for a user who may not read it. */
export const clusterProblems: Operation<object, ProblemList | null> = (context) => {
  const { api, source } = context.user;
  return poll(context, { at: undefined, intervalMs: problemsEveryMs }, async () => {
    if (source !== "cluster" || api.router !== undefined) return null;
    return api.history
      .get<ProblemList>("problems")
      .catch((error: unknown) => (hasStatus(error, 403, 404) ? null : Promise.reject(error)));
  });
};

/** Those of the last `spanMs`. */
export const incidents: Operation<{ readonly spanMs: number }, Incidents> = (context, { spanMs }) => {
  const { user } = context;
  requireLive(user, "incidents");
  let last: { readonly log: string; readonly atMs: number; readonly shown: Incidents } | undefined;
  return poll(context, { at: undefined, intervalMs: problemsEveryMs }, async () => {
    const { history, router } = user.api;
    const orNone = (error: unknown): null | Promise<never> => (hasStatus(error, 404) ? null : Promise.reject(error));
    const isKeelson = router === undefined && (await hasHistory(user));
    const log = isKeelson ? await history.get<IncidentLog>("incidents").catch(orNone) : null;
    if (log === null) return null;
    const nowMs = Date.now();
    if (last?.log === JSON.stringify(log) && nowMs - last.atMs < detailsEveryMs) return last.shown;
    const read = await readIncidents(history, { sinceMs: nowMs - spanMs, nowMs });
    const shown = { ...read, incidents: read.incidents.map((report) => shownIncident(report, nowMs)) };
    last = { log: JSON.stringify(log), atMs: Date.now(), shown };
    return shown;
  });
};

function shownIncident(report: IncidentReport, nowMs: number): ShownIncident {
  const { id, title, severity, startMs, endMs } = report;
  return { id, title, severity, startMs, ...(endMs !== undefined && { endMs }), rows: incidentRows(report, nowMs) };
}
