// Lays a report out for a terminal: each root cause with what it breaks, its evidence, the change behind it and the next
// command, and then what was checked. Pure. `Output.line` escapes the texts.
import { humanAge } from "@keelson/api";
import { counted } from "@keelson/base";
import { type Change, displayName } from "@keelson/history";
import type { Verdict } from "@keelson/why";
import { type Effect, isUndoable, type Quote, quotesOf, type Report, type RootCause } from "@keelson/why/examine";
import type { IncidentReport } from "@keelson/why/incidents";
import type { Span } from "../history/output.ts";
import { formatTime } from "../history/render.ts";
import { clusterProblemLines, incidentLines } from "./render-incidents.ts";

/** One line of output. */
export type Line = readonly Span[];

/** How a report is laid out. */
export type Layout = {
  /** Whether every problem, effect and piece of evidence is shown at its full length. */
  readonly isComplete: boolean;
  /** The flags with which kubectl reaches the same cluster, each after a space. */
  readonly kubectlFlags: string;
  /** The same for `keelson undo`. Undefined if nothing can be undone, as in a file. */
  readonly undoFlags: string | undefined;
  /** Whether the state is that of a file or a recording, and so has a time. */
  readonly isSaved: boolean;
};

/** What the short layout shows. */
const shownMax = {
  problems: 10,
  effects: 4,
  evidence: 3,
  suspects: 3,
  unknown: 4,
  incidents: 5,
  characters: 240,
  remark: 600,
} as const;
const labelWidth = 9;

/** The lines of a report, with the recent incidents of its scope. */
export function renderReport(
  report: Report,
  layout: Layout,
  incidents: readonly IncidentReport[] = [],
): readonly Line[] {
  const { problems } = report;
  const shown = layout.isComplete ? problems : problems.slice(0, shownMax.problems);
  const blocks = shown.map((problem, index) => {
    const number = problems.length > 1 ? `${index + 1}. ` : "";
    return problemLines(problem, { report, layout, number });
  });
  const hidden = problems.length - shown.length;
  const rest = hidden === 0 ? [] : [[[`… and ${hidden} more; --all shows them`]]];
  const ofCluster = report.clusterProblems.map((problem) => clusterProblemLines(problem, report.atMs));
  const past = recentIncidentLines(report, layout, incidents);
  const sections = [headline(report, layout, incidents.length), ...ofCluster, ...blocks, ...rest, past].filter(
    (lines) => lines.length > 0,
  );
  const apart = sections.flatMap((lines, index) => (index === 0 ? lines : [[], ...lines]));
  return [
    ...apart,
    ...(problems.length + ofCluster.length + past.length > 0 ? [[]] : []),
    ...coverageLines(report, layout),
  ];
}

function recentIncidentLines({ atMs }: Report, layout: Layout, incidents: readonly IncidentReport[]): readonly Line[] {
  if (incidents.length === 0) return [];
  const shown = layout.isComplete ? incidents : incidents.slice(0, shownMax.incidents);
  return [
    [["bold", `${counted(incidents.length, "incident")} in the last 24 hours; keelson incidents has the details.`]],
    ...shown.flatMap((incident) => incidentLines(incident, atMs, ["down", "volume"])),
  ];
}

function headline(report: Report, { isSaved }: Layout, incidentCount: number): readonly Line[] {
  const { scope, problems, health, findings, subject } = report;
  const when = isSaved ? ` as of ${formatTime(report.atMs)} UTC` : "";
  if (scope.type !== "object") {
    const where = scope.type === "all" ? "the cluster" : `the namespace ${scope.namespace}`;
    const after = incidentCount === 0 ? "" : ` now, after ${counted(incidentCount, "incident")}`;
    if (health === "healthy") return [[["green", `No problem in ${where}${when}${after}.`]]];
    if (health === "unknown")
      return [[["yellow", `No problem found in ${where}${when}, but not everything is known.`]]];
    const count = problems.length + (scope.type === "all" ? report.clusterProblems.length : 0);
    return [[["bold", `${counted(count, "problem")} in ${where}${when}`]]];
  }
  const own = findings.filter(({ id }) => subject.includes(id));
  const name = displayName(scope.ref);
  if (own.length === 0 && health === "healthy") return [[["green", `${name} is healthy${when}.`]]];
  if (own.length === 0 && health === "problems") return [];
  if (own.length === 0) return [[["yellow", `No problem found with ${name}${when}, but not everything is known.`]]];
  // A finding that is a root cause gets its own block.
  return own
    .filter(({ id }) => !problems.some((problem) => problem.id === id))
    .map(({ object, summary }) => [["bold", `${object} ${summary}`]]);
}

type Setting = { readonly report: Report; readonly layout: Layout; readonly number: string };
type Row = readonly [label: string, ...spans: readonly Span[]];

function problemLines(problem: RootCause, setting: Setting): readonly Line[] {
  const { report, layout, number } = setting;
  const { title, severity, isInferred, sinceMs, ref } = problem;
  const remarks = [
    ...(severity === "latent" ? ["no harm yet"] : []),
    ...(problem.isChronic === true ? ["chronic"] : []),
    ...(isInferred ? ["inferred"] : []),
    ...(sinceMs === undefined || sinceMs > report.atMs ? [] : [`for ${humanAge(report.atMs - sinceMs)}`]),
  ];
  const isElsewhere = ref.namespace !== "" && ref.namespace !== namespaceOf(report);
  const quotes = quotesOf(problem);
  const evidence = quotes.filter(({ label }) => label !== "changed");
  const quoteRow = ({ label, text, atMs }: Quote): Row => [
    label,
    atMs === undefined ? "" : ["yellow", `${formatTime(atMs)} `],
    cut(text, layout),
  ];
  const rows: readonly Row[] = [
    ...alikeRows(problem, layout),
    ...(layout.isComplete ? evidence : evidence.slice(0, shownMax.evidence)).map(quoteRow),
    ...effectRows(problem, setting),
    ...quotes.filter(({ label }) => label === "changed").map(quoteRow),
    ...historyRows(problem.history, layout),
    ...(problem.advice === undefined
      ? []
      : [["advice", problem.advice.replaceAll('"kubectl', (word) => word + layout.kubectlFlags)] as const]),
    ["next", problem.next.replace(/^kubectl/, (word) => word + layout.kubectlFlags)],
    ...undoRows(problem, layout),
  ];
  const indent = " ".repeat(Math.max(number.length, 2));
  return [
    [
      number,
      isElsewhere ? ["cyan", `${ref.namespace}: `] : "",
      [severity === "latent" ? "yellow" : "red", title],
      ["dim", remarks.length === 0 ? "" : ` (${remarks.join(", ")})`],
    ],
    ...rows.map(([label, ...spans], index): Line => {
      const shown = rows[index - 1]?.[0] === label ? "" : label;
      return [indent, ["dim", shown.padEnd(labelWidth)], ...spans];
    }),
  ];
}

function namespaceOf({ scope }: Report): string {
  return scope.type === "all" ? "" : scope.type === "namespace" ? scope.namespace : scope.ref.namespace;
}

function alikeRows({ alike, owner }: RootCause, { isComplete }: Layout): readonly Row[] {
  const names = alike.map((ref) => (ref.namespace === owner.namespace ? "" : `${ref.namespace}: `) + displayName(ref));
  const shown = isComplete ? names : names.slice(0, shownMax.effects);
  const rest = shown.length < names.length ? ` and ${names.length - shown.length} more` : "";
  return names.length === 0 ? [] : [["also", ["cyan", shown.join(", ")], rest]];
}

function effectRows({ symptom, breaks, ref }: RootCause, { report, layout }: Setting): readonly Row[] {
  const sentence = ({ object, ref: own, summary, similar }: Effect): readonly Span[] => [
    [
      "cyan",
      own.namespace === "" || own.namespace === (ref.namespace || namespaceOf(report))
        ? object
        : `${own.namespace}: ${object}`,
    ],
    ` ${summary}${similar > 0 ? `, like ${similar} more` : ""}`,
  ];
  // The headline has told the problems of the object in question.
  const others = breaks.filter(({ id }) => !report.subject.includes(id));
  const shown = layout.isComplete || others.length <= shownMax.effects + 1 ? others : others.slice(0, shownMax.effects);
  return [
    ...(symptom === undefined ? [] : [["symptom", ...sentence(symptom)] as const]),
    ...shown.map((effect): Row => ["breaks", ...sentence(effect)]),
    ...(shown.length < others.length ? [["breaks", `and ${others.length - shown.length} more`] as const] : []),
  ];
}

function historyRows(history: Verdict | undefined, layout: Layout): readonly Row[] {
  if (history === undefined) return [];
  if (history.change === undefined) {
    const limit = limitOf(history);
    return [...suspectRows(history, layout), ...(limit === undefined ? [] : [["history", limit] as const])];
  }
  const proof = history.evidence === undefined ? [] : [["cause", ["dim", history.evidence.text]] as const];
  return [["cause", ...changeSentence(history.change)], ...proof];
}

function suspectRows({ suspects }: Verdict, { isComplete }: Layout): readonly Row[] {
  const shown = isComplete ? suspects : suspects.slice(0, shownMax.suspects);
  const label = shown.length > 1 ? "suspects" : "suspect";
  return shown.flatMap(({ change, text, isWeak, evidence }, index): readonly Row[] => {
    const number = shown.length > 1 ? `${index + 1}. ` : "";
    const reason = `${isWeak === true ? "weak: " : ""}${text}${evidence === undefined ? "" : `; ${evidence.text}`}`;
    return [
      [label, number, ...changeSentence(change)],
      [label, " ".repeat(number.length), ["dim", reason]],
    ];
  });
}

/** "No suspect" is said only of a time that the history has. */
function limitOf({ suspects, lastHealthy, unseen }: Verdict): string | undefined {
  if (unseen !== undefined) {
    const start = formatTime(unseen.untilMs);
    return `${unseen.hasBegun ? "it began before the history does; " : ""}changes before ${start} were not seen`;
  }
  if (suspects.length > 0 || lastHealthy === undefined) return undefined;
  return `no suspect among the changes since the last healthy pod started (${formatTime(lastHealthy.atMs)})`;
}

/** `keelson undo` shows its plan and asks, so it is safe to paste. */
function undoRows(problem: RootCause, { undoFlags }: Layout): readonly Row[] {
  const change = problem.history?.change;
  if (change === undefined || undoFlags === undefined || !isUndoable(change, problem)) return [];
  return [["next", `keelson undo ${change.revision}${undoFlags}`]];
}

function changeSentence({ who, chart, object, did, revision, atMs }: Change): readonly Span[] {
  return [
    ["bold", chart === undefined ? who : `${who} with ${chart}`],
    " on ",
    ["cyan", object],
    `: ${did} (`,
    ["yellow", `revision ${revision}, ${formatTime(atMs)}`],
    ")",
  ];
}

function coverageLines({ scope, checkedText, underway, over, unknownTexts }: Report, layout: Layout): readonly Line[] {
  const linesOf = (label: string, texts: readonly string[]): readonly Line[] => {
    const isAll = layout.isComplete || texts.length <= shownMax.unknown + 1;
    const shown = isAll
      ? texts
      : [...texts.slice(0, shownMax.unknown), `${texts.length - shownMax.unknown} more; --all shows them`];
    return shown.map((text) => [["yellow", label], `${cut(text, layout, shownMax.remark)}.`]);
  };
  return [
    [["dim", checkedText]],
    // For one object, the headline has said so.
    ...linesOf("Under way: ", scope.type === "object" ? [] : underway),
    ...linesOf("Over: ", over),
    ...linesOf("Not known: ", unknownTexts),
  ];
}

/** A chain of errors names the step first and the reason last, so its middle is left out. */
function cut(text: string, { isComplete }: Layout, characters: number = shownMax.characters): string {
  if (isComplete || text.length <= characters) return text;
  return `${text.slice(0, characters / 3)} … ${text.slice((-2 * characters) / 3)}`.toWellFormed();
}
