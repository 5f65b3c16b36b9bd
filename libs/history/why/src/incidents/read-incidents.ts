// The cluster's incidents, with what the history adds to each: the workloads that were down, and what the cluster did.
import { AppError } from "@keelson/base";
import { hasStatus } from "@keelson/control";
import { type ObjectRef, presentable, refKey } from "@keelson/findings";
import type { Incident, IncidentLog } from "@keelson/findings/problems";
import type { HistoryClient } from "@keelson/history/client";
import { type Action, readActions } from "./actions.ts";
import { type Affected, readAffected } from "./affected.ts";
import { detailedIncidentsMax } from "./limits.ts";

/** An incident as `keelson incidents --json` prints it. */
export type IncidentReport = Incident &
  Affected & {
    readonly actions: readonly Action[];
    /** What could not be read, as sentences without a full stop. */
    readonly unknown: readonly string[];
  };

/** The incidents of a time, newest first. */
export type IncidentReports = {
  /** The log knows of no incident that ended before this time. */
  readonly knownSinceMs: number;
  readonly incidents: readonly IncidentReport[];
};

/** Which incidents are wanted. */
export type IncidentQuestion = {
  /** Those that had not ended by then. */
  readonly sinceMs: number;
  readonly nowMs: number;
  /** Only those that concern this node, workload, pod or claim, and only its part in them. */
  readonly about?: ObjectRef | undefined;
  /** Leaves out what the cluster did, which takes the longest to read. */
  readonly skipsActions?: boolean;
};

const unaffected: Affected = { workloads: [], volumes: [], moreWorkloads: 0 };
const concernedResources: ReadonlySet<string> = new Set([
  "nodes",
  "pods",
  "deployments",
  "statefulsets",
  "replicasets",
  "replicationcontrollers",
  "persistentvolumeclaims",
]);

/** Throws ApiError if the cluster does not list its incidents. It needs no quorum, but the details do. */
export async function readIncidents(history: HistoryClient, question: IncidentQuestion): Promise<IncidentReports> {
  const { sinceMs, about } = question;
  const log = await history.get<IncidentLog>("incidents");
  const hasQuorum = !log.incidents.some(({ problems }) =>
    problems.some(({ check, endMs }) => check === "Quorum" && endMs === undefined),
  );
  const wanted = log.incidents
    .filter(({ endMs = Infinity }) => endMs >= sinceMs)
    .filter(({ machines }) => about === undefined || mayConcern(about, machines));
  const reports: IncidentReport[] = [];
  for (const incident of wanted) {
    const obstacle = !hasQuorum
      ? "the history cannot be read without a quorum"
      : reports.length >= detailedIncidentsMax
        ? `only the newest ${detailedIncidentsMax} incidents are looked up in the history`
        : undefined;
    const bare = { ...incident, ...unaffected, actions: [], unknown: [`which workloads were down: ${obstacle}`] };
    reports.push(obstacle === undefined ? await withDetails(history, incident, question) : bare);
  }
  const isAboutWorkload = about !== undefined && about.resource !== "nodes";
  const incidents = isAboutWorkload ? reports.flatMap((report) => partOf(report, about)) : reports;
  return { knownSinceMs: log.sinceMs, incidents };
}

function mayConcern({ resource, name }: ObjectRef, machines: readonly string[]): boolean {
  return resource === "nodes" ? machines.includes(name) : concernedResources.has(resource) && machines.length > 0;
}

async function withDetails(
  history: HistoryClient,
  incident: Incident,
  { nowMs, about, skipsActions = false }: IncidentQuestion,
): Promise<IncidentReport> {
  const unknown: string[] = [];
  const orElse = <T>(reading: Promise<T>, what: string, fallback: T): Promise<T> =>
    reading.catch((error: unknown) => {
      if (!(error instanceof AppError) || hasStatus(error, 401)) throw error;
      unknown.push(`${what}: ${presentable(error.message)}`);
      return fallback;
    });
  const reading = readAffected(history, incident, about?.namespace ?? "");
  const affected = await orElse(reading, "which workloads were down", unaffected);
  const { workloads } = affected;
  const actions = skipsActions
    ? []
    : await orElse(readActions(history, incident, { workloads, nowMs }), "what the cluster did", []);
  const shown = actions.map((action) => ({ ...action, text: presentable(action.text) }));
  return { ...incident, ...affected, actions: shown, unknown };
}

/** Empty if the incident has not concerned the object. */
function partOf(report: IncidentReport, about: ObjectRef): readonly IncidentReport[] {
  const key = refKey(about);
  const ownVolumes = report.volumes.filter(({ ref }) => refKey(ref) === key);
  const workloads = report.workloads.filter(
    ({ ref, pods }) =>
      refKey(ref) === key ||
      (about.resource === "pods" && pods.includes(about.name)) ||
      ownVolumes.some(({ user }) => refKey(user) === refKey(ref)),
  );
  const users = new Set(workloads.map(({ ref }) => refKey(ref)));
  const volumes = report.volumes.filter(({ user }) => users.has(refKey(user)));
  return workloads.length === 0 ? [] : [{ ...report, workloads, volumes, moreWorkloads: 0 }];
}
