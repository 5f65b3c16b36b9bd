// Examines the cluster as `keelson why` does, with the user's credentials, and keeps what a page shows of the report.
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeClock } from "@keelson/adapters/node";
import {
  examine,
  isUndoable,
  type Question,
  type Quote,
  quotesOf,
  type Report,
  type RootCause,
} from "@keelson/why/examine";
import type { ActionRequest } from "../actions/actions.ts";
import { hasHistory, savedStateAt } from "../cluster/history.ts";
import type { User } from "../cluster/user.ts";
import { effectsShownMax, examinationsMax, problemsShownMax } from "../limits.ts";
import { mayUndo } from "./changes.ts";
import { remedyFor } from "./remedy.ts";

/** A root cause as its card shows it. */
export type Problem = Pick<
  RootCause,
  | "id"
  | "title"
  | "severity"
  | "isInferred"
  | "sinceMs"
  | "owner"
  | "reason"
  | "alike"
  | "symptom"
  | "breaks"
  | "history"
  | "next"
  | "advice"
  | "isChronic"
> & {
  readonly quotes: readonly Quote[];
  /** The objects that it breaks beyond those in `breaks`. */
  readonly moreBroken: number;
  /** What takes back the cause, or else the first suspect. Undefined if the user may not. */
  readonly remedy: ActionRequest | undefined;
};

/** What is wrong, what was checked, and what is not known. */
export type Diagnosis = Pick<Report, "health" | "checkedText" | "underway" | "over" | "unknownTexts"> & {
  readonly problems: readonly Problem[];
  /** The root causes beyond those in `problems`. */
  readonly moreProblems: number;
  /** For one object, its own findings that are no problems, such as a rollout under way. */
  readonly states: readonly string[];
};

/** The users whose examination runs. Each may hold a whole cluster in memory. */
const examining = new Set<User>();
const turnPollMs = 50;
/** Tabs that ask the same at about the same time share one examination. */
const sharedMs = 500;
/** A remedy depends only on the past. */
const remedyFreshMs = 60_000;

/** Examines a scope at a revision, or with undefined in the present. */
export function diagnosisOf(user: User, question: Question, at: number | undefined): Promise<Diagnosis> {
  return user.remember(JSON.stringify(["diagnosis", question, at]), sharedMs, async () => {
    const saved = await savedStateAt(user, at);
    const history = (await hasHistory(user)) ? user.api.history : undefined;
    const fallbackNamespace = saved?.recording?.namespace ?? user.api.config.namespace ?? "default";
    while (examining.size >= examinationsMax || examining.has(user)) await sleep(turnPollMs);
    examining.add(user);
    const access = { api: user.api, clock: createNodeClock() };
    const report = await examine(access, question, { readsLogs: true, saved, history, fallbackNamespace }).finally(() =>
      examining.delete(user),
    );
    return shownOf(user, report);
  });
}

async function shownOf(user: User, report: Report): Promise<Diagnosis> {
  const { health, checkedText, underway, over, unknownTexts, findings, subject } = report;
  const problems = await Promise.all(report.problems.slice(0, problemsShownMax).map((root) => problemOf(user, root)));
  const states = findings
    .filter(({ id, severity }) => subject.includes(id) && (severity === "progressing" || severity === "intended"))
    .map(({ object, summary }) => `${object} ${summary}`);
  return {
    health,
    underway,
    over,
    checkedText,
    unknownTexts,
    problems,
    moreProblems: report.problems.length - problems.length,
    states,
  };
}

async function problemOf(user: User, root: RootCause): Promise<Problem> {
  const { id, title, severity, isInferred, sinceMs, owner, reason, alike, symptom, breaks, history, next } = root;
  const first = history?.change ?? history?.suspects[0]?.change;
  const isOffered = first !== undefined && isUndoable(first, root) && (await mayUndo(user, first));
  return {
    ...{ id, title, severity, isInferred, owner, reason, alike, symptom, history, next },
    sinceMs: sinceMs ?? history?.change?.atMs,
    ...(root.advice !== undefined && { advice: root.advice }),
    ...(root.isChronic && { isChronic: true }),
    quotes: quotesOf(root),
    breaks: breaks.slice(0, effectsShownMax),
    moreBroken: Math.max(0, breaks.length - effectsShownMax),
    remedy: isOffered
      ? await user.remember(`remedy ${first.revision}`, remedyFreshMs, () => remedyFor(user, first))
      : undefined,
  };
}
