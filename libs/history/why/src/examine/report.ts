// The answer of an examination, as the command line and the dashboard show it and as `keelson why --json` prints it.
import type { Checked, Diagnosis, Finding, Scope, Unknown, Unreadable } from "@keelson/findings";
import type { ClusterProblem } from "@keelson/findings/problems";
import type { ObjectRef } from "@keelson/history";
import type { Verdict } from "../diagnosis/verdict.ts";
import { checkedText, overTexts, skippedLogsText, underwayTexts, unknownTexts } from "./wording.ts";

/** A finding that follows from a root cause. */
export type Effect = Pick<Finding, "id" | "ref" | "object" | "reason" | "summary" | "detail" | "similar">;

/** A problem that follows from no other. */
export type RootCause = Finding & {
  /** The object and what is wrong with it, as one sentence. A pod's problem is told of its workload. */
  readonly title: string;
  /** Further objects with the same problem: other nodes, or other victims of the same change. */
  readonly alike: readonly ObjectRef[];
  /** How the first pod or ReplicaSet that suffers from it fails. */
  readonly symptom: Effect | undefined;
  /** One entry for each workload, Service or other object that suffers from it, the nearest first. */
  readonly breaks: readonly Effect[];
  /** The change behind it. Undefined if there is no history, or if it says nothing about this problem. */
  readonly history: Verdict | undefined;
};

/** `healthy` needs proof: something was checked, no problem was found, and nothing is unknown. */
export type Health = "healthy" | "problems" | "unknown";

/** What is wrong in a scope, what was checked, and what is not known. */
export type Report = {
  /** It is the context's namespace instead of all, if the caller may read no more. */
  readonly scope: Scope;
  /** The time of the examined state, in Unix milliseconds. */
  readonly atMs: number;
  readonly health: Health;
  /** The most important first. */
  readonly problems: readonly RootCause[];
  /** The problems of a Keelson cluster itself, as `keelson status` lists them. They decide `health` only for the cluster and its nodes. */
  readonly clusterProblems: readonly ClusterProblem[];
  /** All findings. `causes` and `effects` refer to their identities. */
  readonly findings: readonly Finding[];
  /** For a scope of one object, the identities of its own findings. */
  readonly subject: readonly string[];
  readonly checked: readonly Checked[];
  readonly unknown: readonly Unknown[];
  /** The workloads and other objects that have not reached their goal yet, each as a sentence without a full stop. */
  readonly underway: readonly string[];
  /** The runs that failed long ago or were superseded, and the restarts of nodes, as sentences without a full stop. They are no problems. */
  readonly over: readonly string[];
  /** The ready pods whose logs lay beyond the limit. Their objects were checked, and `health` does not depend on them. */
  readonly skippedLogs: readonly ObjectRef[];
  /** `checked` and `skippedLogs` as sentences. */
  readonly checkedText: string;
  /** `unknown` as sentences without a full stop, with all kinds that RBAC forbids in one. */
  readonly unknownTexts: readonly string[];
  readonly hasHistory: boolean;
  /** The object or namespace of the question, if it does not exist. */
  readonly missing: ObjectRef | undefined;
};

type Circumstances = Pick<Report, "scope" | "atMs" | "problems"> & {
  readonly skipsLogs: boolean;
  readonly skippedLogs?: readonly ObjectRef[];
  readonly unreadable?: readonly Unreadable[];
};

/** The report of a diagnosis, without what only a history or a live cluster can add. */
export function reportOf(
  diagnosis: Diagnosis,
  { scope, atMs, problems, skipsLogs, skippedLogs = [], unreadable = [] }: Circumstances,
): Report {
  const { findings, subject, checked, unknown, missed } = diagnosis;
  const underway = underwayTexts(findings);
  const isProved = checked.length > 0 && unknown.length + missed.length + underway.length === 0;
  return {
    scope,
    atMs,
    health: problems.length > 0 ? "problems" : isProved ? "healthy" : "unknown",
    problems,
    clusterProblems: [],
    findings,
    subject,
    checked,
    unknown,
    underway,
    over: overTexts(findings, atMs),
    skippedLogs,
    checkedText: checkedText(scope, checked) + (skipsLogs ? " Logs were not read." : skippedLogsText(skippedLogs)),
    unknownTexts: unknownTexts(unknown, unreadable),
    hasHistory: false,
    missing: undefined,
  };
}
