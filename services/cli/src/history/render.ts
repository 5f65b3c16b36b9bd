// Prints changes, patches and the chain of what an object waits for.
import {
  applicationName,
  type Change,
  describeOrigin,
  type GitOpsOrigin,
  type ObjectRef,
  patchLines,
  type Versions,
} from "@keelson/history";
import type { Output, Span } from "./output.ts";

/** UTC, with the date unless it is today's. */
export function formatTime(atMs: number | undefined, { hasMs = false } = {}): string {
  if (atMs === undefined || atMs === 0) return "-";
  const time = new Date(atMs).toISOString();
  const date = time.slice(0, 10) === new Date().toISOString().slice(0, 10) ? "" : `${time.slice(0, 10)} `;
  return date + time.slice(11, hasMs ? 23 : 19);
}

/** `deployment/web -n shop`. */
export function qualified({ object, ref }: { readonly object: string; readonly ref: ObjectRef }): string {
  return ref.namespace === "" ? object : `${object} -n ${ref.namespace}`;
}

/** For a column. `show` has the service account of a GitOps controller, which would make the column twice as wide. */
export function authorOf({ who, gitOps, chart }: Change): string {
  if (gitOps !== undefined) return describeOrigin(gitOps);
  return chart === undefined ? who : `${who} with ${chart}`;
}

export type TableOptions = {
  readonly hasMs?: boolean;
  readonly isContinued?: boolean;
  readonly hasNamespace?: boolean;
};

export function printChanges(output: Output, changes: readonly Change[], options: TableOptions = {}): void {
  const namespaces = new Set(changes.map(({ ref }) => ref.namespace).filter((namespace) => namespace !== ""));
  const hasNamespace = options.hasNamespace ?? namespaces.size > 1;
  const header = ["REVISION", "TIME", "WHO", ...(hasNamespace ? ["NAMESPACE"] : []), "OBJECT", "WHAT AND WHY"];
  const rows = changes.map((change): Span[] => [
    ["yellow", String(change.revision)],
    ["dim", formatTime(change.atMs, options)],
    [change.user.startsWith("system:") && change.gitOps === undefined ? "dim" : "bold", authorOf(change)],
    ...(hasNamespace ? [change.ref.namespace] : []),
    ["cyan", change.object],
    change.did,
    ["dim", `${change.because === "" ? "" : `, because: ${change.because}`}${unverified(change)}`],
  ]);
  output.table([...(options.isContinued === true ? [] : [header]), ...rows], header.length, options);
}

/** Marks a cause that the cluster's own components did not record. */
function unverified({ cause }: Change): string {
  return cause === undefined || cause.link === "recorded" ? "" : ` [${cause.link} cause: ${cause.revision}]`;
}

/** One change in the style of `git show`. */
export function printChange(output: Output, change: Change): void {
  const { atMs, command, because, cause } = change;
  output.line(["yellow", `revision ${change.revision}`]);
  output.line(
    "Author:  ",
    change.gitOps !== undefined ? change.user : command === undefined ? change.who : `${change.user} (${command})`,
  );
  if (change.impersonator !== undefined) output.line("Sent by: ", `${change.impersonator}, impersonating the author`);
  for (let origin = change.gitOps; origin !== undefined; origin = origin.parent) printOrigin(output, origin);
  if (change.chart !== undefined) output.line("Chart:   ", change.chart);
  if (atMs !== undefined) output.line("Date:    ", new Date(atMs).toISOString());
  if (cause !== undefined)
    output.line("Cause:   ", `revision ${cause.revision}${cause.link === "recorded" ? "" : ` (${cause.link})`}`);
  if (because !== "") output.line("Reason:  ", because);
  if (change.traceId !== undefined) output.line("Trace:   ", change.traceId);
  output.line();
  output.line("    ", ["cyan", qualified(change)], `: ${change.did}`);
  output.line();
  printPatch(output, { ...change, before: change.before, after: change.after });
}

function printOrigin(output: Output, origin: GitOpsOrigin): void {
  const { revision, isReapplied, repository, path, startedBy } = origin;
  output.line("Applied: ", applicationName(origin), startedBy === undefined ? "" : `, synced by ${startedBy}`);
  const label = origin.commit === undefined ? "Version: " : "Commit:  ";
  if (revision !== undefined) output.line(label, revision, isReapplied ? " (applied before)" : "");
  if (repository !== undefined) output.line("Source:  ", repository, path === undefined ? "" : ` ${path}`);
}

export function printPatch(
  output: Output,
  patch: Versions & { readonly object: string; readonly ref: ObjectRef },
): void {
  const lines = patchLines(patch);
  if (lines.length === 0) return;
  output.line(["bold", `--- ${patch.before === undefined ? "/dev/null" : qualified(patch)}`]);
  output.line(["bold", `+++ ${patch.after === undefined ? "/dev/null" : qualified(patch)}`]);
  for (const { mark, text } of lines)
    output.line(mark === " " ? ` ${text}` : [mark === "+" ? "green" : "red", mark + text]);
}
