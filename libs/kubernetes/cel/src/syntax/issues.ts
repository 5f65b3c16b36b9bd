// Compile errors, laid out as cel-go lays them out:
//   ERROR: <input>:1:5: undefined field 'foo'
//    | self.foo
//    | ....^
import { issuesMax } from "../limits.ts";

/** `at` is an offset into the expression. */
export type Issue = { readonly at: number; readonly message: string };

/** An issue after which compilation cannot continue. */
export class FatalIssue extends Error {
  readonly at: number;
  constructor(at: number, message: string) {
    super(message);
    this.at = at;
  }
}

/** Characters of a source line that are shown with an issue. */
const snippetLengthMax = 16_384;

export function formatIssues(source: string, issues: readonly Issue[]): string {
  const shown = issues
    .slice(0, issuesMax)
    .toSorted((a, b) => a.at - b.at)
    .map((issue) => formatIssue(source, issue));
  if (issues.length > issuesMax) shown.push(`${issues.length - issuesMax} more errors were truncated`);
  return shown.join("\n");
}

function formatIssue(source: string, { at, message }: Issue): string {
  const before = source.slice(0, at).split("\n");
  const column = Array.from(before.at(-1) ?? "").length;
  const line = (source.split("\n")[before.length - 1] ?? "").replaceAll("\t", " ");
  const heading = `ERROR: <input>:${before.length}:${column + 1}: ${message}`;
  return line.length > snippetLengthMax ? heading : `${heading}\n | ${line}\n | ${".".repeat(column)}^`;
}
