// Cuts the values of a report's changed fields to what differs, so that a long one never looks unchanged.
import { formatYaml, parseJson } from "@keelson/api";
import { changedLinesMax, linePairsMax, valueCharsMax } from "./limits.ts";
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

function commonStart(a: ArrayLike<string>, b: ArrayLike<string>): number {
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
  const start = commonStart(before, after);
  const end = commonStart(before.slice(start).reverse(), after.slice(start).reverse());
  const old = before.slice(start, before.length - end);
  const now = after.slice(start, after.length - end);
  const lines = hunksOf(old, now).flatMap(({ removed, added }) => [
    ...removed.map((line, at) => `- ${excerpt(line, added[at])}`),
    ...added.map((line, at) => `+ ${excerpt(line, removed[at])}`),
  ]);
  const rest = lines.length - changedLinesMax;
  return rest > 0 ? [...lines.slice(0, changedLinesMax), `# and ${rest} more lines`] : lines;
}

type Hunk = { readonly removed: string[]; readonly added: string[] };

function hunksOf(old: string[], now: string[]): readonly Hunk[] {
  if (old.length * now.length > linePairsMax) return [{ removed: old, added: now }];
  const width = now.length + 1;
  const table = new Uint16Array((old.length + 1) * width);
  /** The length of a longest common subsequence of the lines from these two on. */
  const common = (i: number, j: number): number => table[i * width + j] ?? 0;
  for (let i = old.length - 1; i >= 0; i--)
    for (let j = now.length - 1; j >= 0; j--)
      table[i * width + j] =
        old[i] === now[j] ? common(i + 1, j + 1) + 1 : Math.max(common(i + 1, j), common(i, j + 1));
  let hunk: Hunk = { removed: [], added: [] };
  const hunks = [hunk];
  for (let i = 0, j = 0; i < old.length || j < now.length;) {
    if (old[i] === now[j]) {
      hunk = { removed: [], added: [] };
      hunks.push(hunk);
      i++;
      j++;
    } else if (j === now.length || (i < old.length && common(i + 1, j) >= common(i, j + 1)))
      hunk.removed.push(old[i++] ?? "");
    else hunk.added.push(now[j++] ?? "");
  }
  return hunks;
}
