// The answer of `keelson why` as data, for any connection: a cluster with or without a history, a recording or a file.
import { createNodeClock } from "@keelson/adapters/node";
import { objectsAt, textAt } from "@keelson/api";
import { AppError, closest } from "@keelson/base";
import { ApiError, hasStatus } from "@keelson/control";
import type { ProblemList } from "@keelson/findings/problems";
import { displayName, isResource, type ObjectRef } from "@keelson/history";
import { SecretMask } from "@keelson/history/redaction";
import type { Explanation } from "@keelson/why";
import {
  examine,
  lastStateOf,
  type LogOptions,
  type Question,
  type Report,
  type SavedState,
} from "@keelson/why/examine";
import { type IncidentReport, readIncidents, recentMs } from "@keelson/why/incidents";
import type { Connection } from "../history/connection.ts";

/** The problems of a scope. For one object in a cluster with a history, it also has the object's changes. */
export type Answer = {
  /** Undefined for an object whose kind is no longer served. */
  readonly report: Report | undefined;
  readonly explanation: Explanation | undefined;
  /** Those of the last day that concern the cluster, or the object in question. */
  readonly incidents: readonly IncidentReport[];
};

type Latest = { readonly atMs?: number; readonly oldest: { readonly atMs?: number } };

/** Namespaces among which a similar name is looked for. */
const candidatesMax = 500;

/** Throws if the cluster cannot be reached, or if the object or the namespace is unknown to it and to its history. */
export async function askWhy(connection: Connection, question: Question, logOptions: LogOptions): Promise<Answer> {
  const latest = (await lacksQuorum(connection)) ? undefined : await latestOf(connection);
  const hasChanges = latest !== undefined && question.object !== undefined;
  const explanation = hasChanges ? await explanationOf(connection, question) : undefined;
  const saved = latest && savedStateOf(connection, latest);
  const options = {
    ...logOptions,
    saved,
    history: latest && connection,
    fallbackNamespace: connection.namespace,
    mask: new SecretMask(),
  };
  try {
    const report = await examine({ api: connection.api, clock: createNodeClock() }, question, options);
    if (report.missing !== undefined && explanation === undefined) throw await notFound(connection, report.missing);
    const incidents = await recentIncidents(connection, report);
    return { report, explanation: options.mask.maskAnswer(explanation), incidents };
  } catch (error) {
    const isFormerKind = error instanceof AppError && error.code === "history.bad-request" && explanation !== undefined;
    if (isFormerKind) return { report: undefined, explanation, incidents: [] };
    throw error;
  }
}

/** The history would only answer with an error then, and late. */
async function lacksQuorum(connection: Connection): Promise<boolean> {
  const list = await ofLiveCluster(connection, () => connection.get<Partial<ProblemList>>("problems"));
  return list?.problems?.some(({ check }) => check === "Quorum") ?? false;
}

async function recentIncidents(connection: Connection, { scope, atMs }: Report): Promise<readonly IncidentReport[]> {
  if (scope.type === "namespace") return [];
  const about = scope.type === "object" ? scope.ref : undefined;
  const question = { sinceMs: atMs - recentMs, nowMs: atMs, about, skipsActions: true };
  return (await ofLiveCluster(connection, () => readIncidents(connection, question)))?.incidents ?? [];
}

/** Undefined unless it is a running Keelson cluster that lets the user read its problems. */
async function ofLiveCluster<T>(connection: Connection, read: () => Promise<T>): Promise<T | undefined> {
  if (connection.isFile || connection.recording !== undefined) return undefined;
  return read().catch((error: unknown) => {
    if (error instanceof ApiError && !hasStatus(error, 401)) return undefined;
    throw error;
  });
}

/** Undefined without a history. Upstream answers 403 to whoever has no rights on the group that it does not serve. */
async function latestOf(connection: Connection): Promise<Latest | undefined> {
  try {
    return await connection.get<Latest>("revisions/now");
  } catch (error) {
    // A history that fails must not keep anybody from learning what is wrong now.
    if (error instanceof ApiError && !hasStatus(error, 401) && connection.isLive) return undefined;
    throw error;
  }
}

/** Undefined if the history cannot answer, as when the object has too many changes. A wrong question is an error. */
async function explanationOf(connection: Connection, question: Question): Promise<Explanation | undefined> {
  try {
    return await connection.get<Explanation>("explanations", question);
  } catch (error) {
    if (error instanceof ApiError && !hasStatus(error, 400, 401, 403, 404)) return undefined;
    throw error;
  }
}

function savedStateOf({ isLive, isFile, recording, api }: Connection, latest: Latest): SavedState | undefined {
  if (isLive) return undefined;
  if (!isFile && recording !== undefined) return lastStateOf(recording, Date.now());
  return { atMs: latest.atMs || latest.oldest.atMs || Date.now(), recording, namespace: api.config.namespace };
}

async function notFound({ api }: Connection, ref: ObjectRef): Promise<AppError> {
  const where = ref.namespace === "" ? "" : ` in the namespace ${ref.namespace}`;
  const list = isResource(ref, "namespaces")
    ? await api.send("GET", `/api/v1/namespaces?limit=${candidatesMax}`)
    : undefined;
  const names = objectsAt(list?.body, "items").map((item) => textAt(item, "metadata", "name"));
  const meant = closest(ref.name, names);
  const hint = meant === undefined ? "" : `; did you mean ${meant}?`;
  return new AppError("cli.history", `${displayName(ref)} does not exist${where}${hint}`);
}
