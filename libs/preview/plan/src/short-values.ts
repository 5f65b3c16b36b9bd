// Cuts the values of a report's changed fields to what differs, so that a long one never looks unchanged.
import { formatYaml, parseJson } from "@keelson/api";
import { diffArrays } from "diff";
import { changedLinesMax, lineEditsMax, valueCharsMax } from "./limits.ts";
import type { ChangedField, Report } from "./report.ts";

/** Returns the report with each of its changed fields passed through `change`. */
export function mapFields(report: Report, change: (field: ChangedField) => ChangedField): Report {
  return {
    ...report,
    objects: report.objects.map((one) => ({ ...one, fields: one.fields.map(change) })),
    consequences: report.consequences.map((one) => ({ ...one, fields: one.fields.map(change) })),
  };
}

/** Returns the report with values of at most `valueCharsMax`, and with the changed lines of those that have several. */
export function withShortValues(report: Report): Report {
  return mapFields(report, ({ path, before, after }) => {
    const isLong = [before, after].some((json = "") => json.length > valueCharsMax || json.includes(String.raw`\n`));
    const old = isLong ? linesOf(before) : [];
    const now = isLong ? linesOf(after) : [];
    const lines = Math.max(old.length, now.length) > 1 ? changedLines(old, now) : [];
    return {
      path,
      ...(before !== undefined && { before: excerpt(before, after) }),
      ...(after !== undefined && { after: excerpt(after, before) }),
      ...(lines.length > 0 && { lines }),
    };
  });
}

function linesOf(json: string | undefined): readonly string[] {
  if (json === undefined) return [];
  const parsed = parseJson(json);
  if (!parsed.ok) return [json];
  return (typeof parsed.value === "string" ? parsed.value : formatYaml(parsed.value).trimEnd()).split("\n");
}

function commonStart(a: string, b: string): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}

/** Returns the part of a text around the place where it first differs from the other. */
function excerpt(text: string, other = ""): string {
  if (text.length <= valueCharsMax) return text;
  const start = commonStart(text, other) - valueCharsMax / 2;
  const rest = start > 0 ? `…${text.slice(start)}` : text;
  return (rest.length <= valueCharsMax ? rest : `${rest.slice(0, valueCharsMax - 1)}…`).toWellFormed();
}

/** Returns the lines outside a longest common subsequence, each after its sign. */
export function changedLines(before: readonly string[], after: readonly string[]): readonly string[] {
  const lines = hunksOf(before, after).flatMap(({ removed, added }) => [
    ...removed.map((line, at) => `- ${excerpt(line, added[at])}`),
    ...added.map((line, at) => `+ ${excerpt(line, removed[at])}`),
  ]);
  const rest = lines.length - changedLinesMax;
  return rest > 0 ? [...lines.slice(0, changedLinesMax), `# and ${rest} more lines`] : lines;
}

/** Adjacent lines that were removed, and those that took their place. */
type Hunk = { readonly removed: readonly string[]; readonly added: readonly string[] };

function hunksOf(before: readonly string[], after: readonly string[]): readonly Hunk[] {
  const changes = diffArrays([...before], [...after], { maxEditLength: lineEditsMax });
  if (changes === undefined) return [{ removed: before, added: after }];
  return changes.flatMap(({ value, removed, added }, at): readonly Hunk[] => {
    const next = changes[at + 1];
    if (removed) return [{ removed: value, added: next?.added === true ? next.value : [] }];
    return added && changes[at - 1]?.removed !== true ? [{ removed: [], added: value }] : [];
  });
}
