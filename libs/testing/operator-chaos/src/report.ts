// The result as lines of text and as JSON.
import { formatDuration, shellWord } from "@keelson/base";
import { describeFault, formatFault } from "./faults/fault.ts";
import type { Request } from "./run/contract.ts";
import type { Scenario } from "./scenario/scenario.ts";
import type { Finding, SearchResult } from "./search/search.ts";

export type ReportContext = {
  readonly scenario: Scenario;
  readonly patienceMs: number;
  /** The command line that injects only these faults. */
  readonly commandFor: (faults: string) => readonly string[];
};

const differencesShown = 12;
const requestsShown = 30;
const fieldsShown = 3;
const valueLengthShown = 200;
const lateRetryHint =
  "Its last request failed. If it tries again after a longer pause, repeat with a longer --patience.";

export function reportJson({ findings, ...totals }: SearchResult, context: ReportContext): object {
  return {
    findings: findings.map((finding) => ({
      ...finding,
      faults: finding.faults.map((fault) => ({ fault: formatFault(fault), description: describeFault(fault) })),
      repeat: repeatCommand(finding, context),
    })),
    ...totals,
  };
}

/** The lines hold text from the cluster and the operator, which the caller has to make printable. */
export function reportLines(result: SearchResult, context: ReportContext): readonly string[] {
  const { findings, seeds, runs, injected, singleFaults, notes } = result;
  const counts = Object.entries(injected)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, count]) => `${count} ${name}`);
  const verdict = findings.length === 0 ? "No difference" : plural(findings.length, "finding");
  return [
    ...findings.flatMap((finding) => [...findingLines(finding, context), ""]),
    ...notes.flatMap((note) => `Note: ${note}`.split("\n")),
    `${verdict} in ${plural(seeds, "seed")} (${plural(runs, "run")}).`,
    `Injected: ${counts.join(", ") || "nothing"}; ${singleFaults.injected} of the ${singleFaults.known} single faults.`,
  ];
}

/** The part of `reportLines` that describes one finding. */
export function findingLines(finding: Finding, context: ReportContext): readonly string[] {
  const { seed, faults, step, differences, requests, files } = finding;
  const titleOf = (number: number): string => context.scenario.steps[number - 1]?.title ?? "the operator's start";
  const shown = differences
    .slice(0, differencesShown)
    .flatMap(({ object, field, expected, actual }) => [
      `  ${object}${field === "" ? "" : `  ${field}`}`,
      `    without faults: ${shorten(expected)}`,
      ...`    with faults:    ${object.startsWith("step ") ? actual : shorten(actual)}`.split("\n"),
    ]);
  const writes = [...Map.groupBy(withoutRepeats(requests).slice(0, requestsShown), ({ request }) => request.step)];
  return [
    `After step ${step} (${titleOf(step)}) the cluster differs, and ${formatDuration(context.patienceMs)} later it still does:`,
    ...shown,
    ...more(differences.length - differencesShown),
    "",
    `Caused by${seed === undefined ? "" : ` (from seed ${seed})`}:`,
    ...faults.map((fault) => `  ${describeFault(fault)}`),
    "",
    requests.length === 0 ? "The operator wrote nothing from then on." : "The operator's writes:",
    ...writes.flatMap(([number, all]) => [
      `  step ${number}: ${titleOf(number)}`,
      ...all.map(({ request, times }) => `    ${requestLine(request, times)}`),
    ]),
    ...more(withoutRepeats(requests).length - requestsShown),
    "",
    ...(endsWithError(requests) ? [lateRetryHint, ""] : []),
    `Repeat:  ${repeatCommand(finding, context).map(shellWord).join(" ")}`,
    `History: keelson dashboard --file ${shellWord(files.history)}`,
    `Log:     ${files.log}`,
  ];
}

function endsWithError(requests: readonly Request[]): boolean {
  return (requests.at(-1)?.code ?? 0) >= 400;
}

/** Leaves out writes that changed nothing, and counts equal failures. */
function withoutRepeats(requests: readonly Request[]): readonly { readonly request: Request; times: number }[] {
  const kept: { readonly request: Request; times: number }[] = [];
  for (const request of requests) {
    if (request.code < 300 && request.revision === undefined && request.fault === undefined) continue;
    const last = kept.at(-1);
    if (last !== undefined && JSON.stringify(last.request) === JSON.stringify(request)) last.times++;
    else kept.push({ request, times: 1 });
  }
  return kept;
}

function requestLine({ verb, object, code, revision, fields, fault }: Request, times: number): string {
  const changed =
    fields.length === 0
      ? ""
      : `: ${fields.slice(0, fieldsShown).join(", ")}${fields.length > fieldsShown ? ", …" : ""}`;
  const status = code >= 300 ? ` (got ${code}${times > 1 ? `, ${times} times` : ""})` : "";
  return `${String(revision ?? "-").padStart(6)}  ${verb} ${object}${changed}${status}${fault === undefined ? "" : `  <- ${fault.split(":")[0]}`}`;
}

function repeatCommand({ faults }: Finding, { commandFor }: ReportContext): readonly string[] {
  return commandFor(faults.map(formatFault).join(","));
}

function shorten(value: string): string {
  return value.length > valueLengthShown ? `${value.slice(0, valueLengthShown)}…` : value;
}

function more(count: number): readonly string[] {
  return count > 0 ? [`  and ${count} more, which --json lists`] : [];
}

function plural(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}
