// Says what is wrong with any cluster: it reads what the model of findings asks for, then the logs that it asks for, and
// adds the change behind each root cause where there is a history. It sends nothing but GET requests.
import { AppError, must } from "@keelson/base";
import {
  diagnose,
  type Diagnosis,
  type Input,
  type Log,
  type LogRequest,
  logsWorthReading,
  type Read,
  type Scope,
  type Unknown,
  wantedLogs,
  wantedResources,
} from "@keelson/findings";
import { builtinRef, keyOfRef, type ObjectRef } from "@keelson/history";
import type { HistoryClient } from "@keelson/history/client";
import { SecretMask } from "@keelson/history/redaction";
import { changesBehind, findingsFromPast } from "./changes-behind.ts";
import { isInScope, readClusterState, unlistedCluster } from "./cluster-problems.ts";
import { ClusterReader, forbidden } from "./cluster-reader.ts";
import { discover, kindNamed, type Served } from "./discovery.ts";
import { clusterLogsMax, logRoundsMax, logsMsMax, namespaceLogsMax, roundsMax } from "./limits.ts";
import { liveSecrets, type PodMask, PodSecrets } from "./pod-secrets.ts";
import { podOf, readLogs, unreadLogs } from "./read-logs.ts";
import { type Report, reportOf } from "./report.ts";
import { type Access, Requests } from "./requests.ts";
import { chainsOf, rootCausesOf } from "./root-causes.ts";
import { gapsAt, notSaved, type SavedState } from "./saved-state.ts";
import { allLogsHint } from "./wording.ts";

/** What is asked about. */
export type Question = {
  /** `KIND/NAME`, with any name of the kind that kubectl accepts. Without it, the question is about every object. */
  readonly object?: string | undefined;
  /** Empty for all namespaces. */
  readonly namespace: string;
};

/** Which logs are read. */
export type LogOptions = {
  /** Whether the logs of containers are read. A saved state has none. */
  readonly readsLogs: boolean;
  /** Lifts the limits on the number of logs, and on the time for all of them. */
  readonly readsAllLogs?: boolean;
  /** The values of a pod's Secrets are not masked in what it has written, and no Secret needs to be readable. */
  readonly showsSecrets?: boolean;
};

/** How a cluster is examined. */
export type ExamineOptions = LogOptions & {
  /** By default the present of a live cluster is examined. */
  readonly saved?: SavedState | undefined;
  /** The client of the cluster's history, if it has one. */
  readonly history?: HistoryClient | undefined;
  /** The namespace that is examined instead of all, if the caller may not list the pods of all. */
  readonly fallbackNamespace?: string | undefined;
  /** It learns the values that the report masks, for a caller that adds other text about the same pods. */
  readonly mask?: SecretMask;
};

/**
 * Examines a cluster. What it cannot read is part of the report. It throws only if it cannot begin: ApiError or
 * AppError `api.unreachable` if discovery fails, and `history.bad-request` if the question names no served kind.
 */
export async function examine(access: Access, question: Question, options: ExamineOptions): Promise<Report> {
  const requests = new Requests(access);
  const [served, cluster] = await Promise.all([
    discover(requests),
    options.saved === undefined ? readClusterState(requests) : unlistedCluster,
  ]);
  const asked = scopeOf(served, question);
  const report = cluster.hasQuorum
    ? await examineObjects({ requests, served, asked, unknown: asked.type === "all" ? cluster.unknown : [] }, options)
    : unreadReport(asked, requests.nowMs());
  const hasProblem = cluster.problems.some((problem) => isInScope(problem, report.scope));
  return { ...report, clusterProblems: cluster.problems, health: hasProblem ? "problems" : report.health };
}

function unreadReport(scope: Scope, atMs: number): Report {
  const ref = builtinRef("namespaces", "", "");
  const unknown = [{ reason: "Unreadable", ref, text: "no object can be read while the store has no quorum" } as const];
  const diagnosis = { findings: [], subject: [], checked: [], unknown, missed: [] };
  return reportOf(diagnosis, { scope, atMs, problems: [], skipsLogs: false });
}

type Start = {
  readonly requests: Requests;
  readonly served: Served;
  readonly asked: Scope;
  /** What is not known of the cluster itself. */
  readonly unknown: readonly Unknown[];
};

async function examineObjects(start: Start, options: ExamineOptions): Promise<Report> {
  const { requests, served, asked } = start;
  const { saved, history, mask = new SecretMask() } = options;
  const reader = new ClusterReader(requests, served, saved);
  // The time is taken first. After a long read, what was read early would seem to have stalled meanwhile.
  const atMs = saved?.atMs ?? requests.nowMs();
  const scope = await narrowed(reader, asked, options.fallbackNamespace);
  await reader.read(firstReads(served, scope).filter((read) => !reader.hasTried(read)));

  const secrets = options.showsSecrets === true ? undefined : new PodSecrets(liveSecrets(requests, history), mask);
  const plain = await settleMasked(reader, scope, { nowMs: atMs, secrets });
  const readsLogs = options.readsLogs && saved === undefined;
  const skipsLogs = !readsLogs && logsWorthReading({ ...reader.input, nowMs: atMs }, scope, plain).length > 0;
  const examination = { requests, reader, scope, secrets, nowMs: atMs, readsAllLogs: options.readsAllLogs ?? false };
  const { diagnosis, skippedLogs } = readsLogs
    ? await withLogs(plain, examination)
    : { diagnosis: plain, skippedLogs: [] };

  const asksPast = history !== undefined && scope.type === "object" && diagnosis.subject.length === 0;
  const fromPast = asksPast ? await findingsFromPast(history, scope.ref, saved?.revision) : [];
  const findings = [...diagnosis.findings, ...fromPast];
  const chains = chainsOf(findings);
  const verdicts = history === undefined ? [] : await changesBehind(history, chains, saved?.revision);
  const problems = rootCausesOf(chains, verdicts);
  const unknown = [
    ...(scope === asked ? [] : [otherNamespaces]),
    ...(saved === undefined ? [] : gapsAt(saved)),
    ...start.unknown,
    ...diagnosis.unknown,
    ...unavailableGroups(served),
  ];
  const subject = [...diagnosis.subject, ...fromPast.map(({ id }) => id)];
  const { unreadable } = reader.input;
  return mask.maskAnswer({
    ...reportOf(
      { ...diagnosis, findings, subject, unknown },
      { scope, atMs, problems, skipsLogs, skippedLogs, unreadable },
    ),
    hasHistory: history !== undefined,
    missing: [namedBy(scope)].find((ref) => ref !== undefined && reader.isMissing(ref)),
  });
}

type Examination = {
  readonly requests: Requests;
  readonly reader: ClusterReader;
  readonly scope: Scope;
  readonly secrets: PodSecrets | undefined;
  readonly nowMs: number;
  readonly readsAllLogs: boolean;
};

/**
 * Runs the model again with the logs that it wants. Those that it does not get are among the unknown. Pods without a
 * finding are only sampled: those beyond the limit are returned as skipped, and do not keep a cluster from being healthy.
 */
async function withLogs(
  plain: Diagnosis,
  { requests, reader, scope, secrets, nowMs, readsAllLogs }: Examination,
): Promise<{ readonly diagnosis: Diagnosis; readonly skippedLogs: readonly ObjectRef[] }> {
  const logsMax = readsAllLogs ? Infinity : scope.type === "all" ? clusterLogsMax : namespaceLogsMax;
  const logs: Log[] = [];
  const unknown: Unknown[] = [];
  let tried: readonly LogRequest[] = [];
  let diagnosis = plain;
  const budgetMs = readsAllLogs ? Infinity : logsMsMax;
  const maskOf =
    secrets &&
    ((pod: ObjectRef): Promise<PodMask> =>
      secrets.maskOf(must(reader.objectOf(pod), "a log is wanted only of a known pod")));
  for (let round = 0; round < logRoundsMax; round++) {
    const wanted = wantedLogs({ ...reader.input, nowMs }, scope, { diagnosis, tried });
    const room = Math.max(0, logsMax - tried.length);
    const read = await readLogs(requests, wanted.slice(0, room), { budgetMs, maskOf });
    tried = [...tried, ...wanted];
    logs.push(...read.logs);
    unknown.push(...read.unknown);
    if (read.logs.length === 0) break;
    diagnosis = await settle(reader, scope, { nowMs, logs });
  }
  const troubled = new Set(plain.findings.map(({ ref }) => keyOfRef(ref)));
  const isNeeded = (request: LogRequest): boolean => troubled.has(keyOfRef(podOf(request)));
  const unread = tried.slice(logsMax);
  unknown.push(...unreadLogs(unread.filter(isNeeded), `were not read: the limit is ${logsMax}; ${allLogsHint}`));
  return {
    diagnosis: { ...diagnosis, unknown: [...diagnosis.unknown, ...unknown] },
    skippedLogs: unread.filter((request) => !isNeeded(request)).map(podOf),
  };
}

/** The kinds of a group that does not answer are unknown, so no rule asks for them. The metrics APIs have no objects. */
function unavailableGroups({ unavailable }: Served): readonly Unknown[] {
  return unavailable
    .filter((group) => !group.endsWith("metrics.k8s.io"))
    .map((group) => ({
      reason: "Unreadable",
      ref: { group, resource: "", namespace: "", name: "" },
      text: `the API group ${group || "core"} does not answer`,
    }));
}

const otherNamespaces: Unknown = {
  reason: "Unreadable",
  ref: builtinRef("namespaces", "", ""),
  text: "other namespaces were not checked, because their pods cannot be listed",
};

/** The scope of a question. Throws AppError `history.bad-request`. */
export function scopeOf(served: Served, { object, namespace }: Question): Scope {
  if (object === undefined) return namespace === "" ? { type: "all" } : { type: "namespace", namespace };
  const [word = "", name = "", ...more] = object.split("/");
  if (name === "" || more.length > 0)
    throw new AppError("history.bad-request", `${JSON.stringify(object)} is not KIND/NAME`);
  const kind = kindNamed(served, word);
  if (kind === undefined)
    throw new AppError("history.bad-request", `the server does not have a resource type ${JSON.stringify(word)}`);
  if (kind.namespaced && namespace === "") throw new AppError("history.bad-request", `${object} needs a namespace`);
  const { group, resource } = kind;
  return { type: "object", ref: { group, resource, namespace: kind.namespaced ? namespace : "", name } };
}

async function narrowed(reader: ClusterReader, scope: Scope, namespace: string | undefined): Promise<Scope> {
  if (scope.type !== "all" || namespace === undefined) return scope;
  const pods = builtinRef("pods", "", "");
  await reader.read([pods]);
  const failure = reader.failureOf(pods);
  return failure === forbidden || failure === notSaved ? { type: "namespace", namespace } : scope;
}

function namedBy(scope: Scope): Read | undefined {
  if (scope.type === "all") return undefined;
  return scope.type === "object" ? scope.ref : builtinRef("namespaces", "", scope.namespace);
}

/** These save rounds. For one object, and outside a namespace, only what the rules ask for is read. */
function firstReads({ kinds }: Served, scope: Scope): readonly Read[] {
  if (scope.type === "object") return [scope.ref];
  const namespace = scope.type === "namespace" ? scope.namespace : "";
  const lists = wantedResources.map((resource) => ({ ...resource, namespace, name: "" }));
  if (scope.type === "all") return lists;
  const isNamespaced = ({ group, resource }: Read): boolean =>
    kinds.some((kind) => kind.namespaced && kind.group === group && kind.resource === resource);
  return [builtinRef("namespaces", "", namespace), ...lists.filter(isNamespaced)];
}

/** A finding quotes only the beginning of a message, and half a value cannot be masked. So the messages are masked first. */
async function settleMasked(
  reader: ClusterReader,
  scope: Scope,
  { nowMs, secrets }: Pick<Examination, "nowMs" | "secrets">,
): Promise<Diagnosis> {
  const unmasked = await settle(reader, scope, { nowMs });
  const masked = (await secrets?.maskMessages(reader.input.objects, unmasked)) ?? [];
  if (masked.length === 0) return unmasked;
  reader.replace(masked);
  return settle(reader, scope, { nowMs });
}

/** Runs the model until it misses nothing. What it still misses after the last round, it reports as unknown. */
async function settle(reader: ClusterReader, scope: Scope, rest: Pick<Input, "nowMs" | "logs">): Promise<Diagnosis> {
  for (let round = 1; ; round++) {
    const diagnosis = diagnose({ ...reader.input, ...rest }, scope);
    if (diagnosis.missed.length === 0 || round === roundsMax) return diagnosis;
    await reader.read(diagnosis.missed);
  }
}
