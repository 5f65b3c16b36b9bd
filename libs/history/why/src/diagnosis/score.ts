// How likely one change is to have made a running container fail: the weight of its lead, multiplied by what the order
// of events and the program's error say about it.
import { jsonEqual, type JsonObject, textAt } from "@keelson/api";
import { containerStatusesOf, templatePathOf } from "@keelson/findings";
import { formatPath, isSecret, keyOfRef, valueAt } from "@keelson/history";
import { type Edit, isCreation } from "./edits.ts";
import { isNamedIn, isOnTopic } from "./error-words.ts";
import type { Timeline } from "./last-healthy.ts";
import { startedAtOf } from "./pod-life.ts";
import type { RunFailure } from "./run-dependencies.ts";
import { type Step, weakWeightMax } from "./steps.ts";
import type { WhatIf } from "./what-if.ts";
import { inTemplate, type Subject } from "./workload.ts";

/** A container that has started and fails. */
export type RunCase = { readonly subject: Subject; readonly failure: RunFailure; readonly timeline: Timeline };

/** What a lead's weight is multiplied by. */
export const factors = {
  namedInError: 3,
  /** The setting is named after the class of the error. */
  onTopic: 2.5,
  /** Its pods worked for a while with this change. */
  survived: 0.4,
  /** A later change set the same field again, before anything failed. */
  overwritten: 0.3,
  /** The change reaches running pods, and some of them are ready. */
  sparesOthers: 0.8,
  /** Pods that do not have this change of the template fail too. */
  failsWithout: 0.3,
  /** The container read the change only at a restart that the failure itself, or an accident, brought about. */
  readAtRestart: 0.7,
  afterOnset: 0.05,
};

/** A step's score, and whether the container still has the value from before it. */
export type Score = { readonly score: number; readonly isStale: boolean };

/** Scores one of `steps`, which are all the candidates. */
export async function scoreOf(
  present: WhatIf,
  step: Step,
  { runCase, steps }: { readonly runCase: RunCase; readonly steps: readonly Step[] },
): Promise<Score> {
  const { change, edits, lead } = step;
  const { failure, timeline } = runCase;
  const { revision, ref } = change.row;
  const none = { score: 0, isStale: false };
  const hasSurvived = lead.isUntried !== true && revision < (timeline.worked?.createdRevision ?? 0);
  // Everything that a pod uses was created once. That says nothing, unless a pod is known to have worked without it.
  const isInstallation =
    timeline.worked === undefined ? failure.kind === "logs-errors" && lead.weight <= weakWeightMax : hasSurvived;
  if (isInstallation && edits.some(isCreation)) return none;
  // The template's edits were compared with the pod, which keeps them whatever the workload says by now.
  const now = templatePathOf(ref) === undefined && !isSecret(ref) ? await present.get(ref) : undefined;
  if (now !== undefined && edits.every((edit) => isTakenBack(edit, now))) return none;
  const { revision: onset = Infinity, startRevision = Infinity } = timeline.onset ?? {};
  const isSetting = lead.isReadAtStart === true && lead.staleWeight !== undefined;
  const deadline = lead.isReadAtStart === true && !isSetting ? startRevision : onset;
  const isStale = isSetting && revision <= onset && isRunningSinceBefore(runCase, step);
  const isReplaced = (edit: Edit): boolean =>
    steps.some(
      ({ change: { row }, edits: later }) =>
        row.revision > revision &&
        row.revision < deadline &&
        row.key === change.row.key &&
        later.some((other) => replaces(other, edit)),
    );
  const score = [
    isNamedIn(failure.error, step) ? factors.namedInError : isOnTopic(failure, step) ? factors.onTopic : 1,
    hasSurvived ? factors.survived : 1,
    edits.every(isReplaced) ? factors.overwritten : 1,
    lead.isReadAtStart !== true && timeline.hasReadyPod ? factors.sparesOthers : 1,
    failsWithout(runCase, step) ? factors.failsWithout : 1,
    isSetting && !isStale && revision > startRevision ? factors.readAtRestart : 1,
    revision > deadline ? factors.afterOnset : 1,
  ].reduce((product, factor) => product * factor, (isStale ? lead.staleWeight : undefined) ?? lead.weight);
  return { score, isStale };
}

/** Whether the latest run of the failing container began before the change. Its start has whole seconds. */
function isRunningSinceBefore({ subject, failure }: RunCase, { change }: Step): boolean {
  const statuses = containerStatusesOf(subject.pod);
  const status = statuses.find((one) => textAt(one, "name") === failure.container) ?? statuses.at(-1);
  return Date.parse(startedAtOf(status)) + 1_000 <= change.row.timeMs;
}

/** Whether the step edited the pod's template, and a pod that worked without those edits has failed since. */
function failsWithout({ subject: { workload }, timeline }: RunCase, { change, edits }: Step): boolean {
  if (change.row.key !== keyOfRef(workload)) return false;
  const own = edits.flatMap((edit) => inTemplate(workload, edit) ?? []);
  const lacksAll = (pod: JsonObject): boolean => own.every(({ path, before }) => jsonEqual(valueAt(pod, path), before));
  return own.length > 0 && timeline.failed.some(({ pod, readyMs }) => readyMs !== undefined && lacksAll(pod));
}

function isTakenBack({ path, before }: Edit, now: JsonObject): boolean {
  return path.length > 0 && jsonEqual(valueAt(now, path), before);
}

/** A list or a file can be edited again without losing the earlier edit. A single value cannot. */
function replaces(later: Edit, earlier: Edit): boolean {
  const isSingleValue = typeof earlier.after !== "object" && !textAt(earlier.after).includes("\n");
  return earlier.path.length > 0 && isSingleValue && formatPath(later.path) === formatPath(earlier.path);
}
