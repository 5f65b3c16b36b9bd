// Merges the reports of several runs of a benchmark into one, with the median and the range of each figure.
import { median } from "./median.ts";

/** A number that is not part of a name, date or version, such as `store-1`, `p99` or `3.7.1`. */
const figure = /(?<![\w.,-])-?\d+(?:,\d{3})*(?:\.\d+)?(?![.,-]?\d)/g;

/**
 * Lines correspond if they differ only in their figures and spacing, and repeated ones correspond in their order. A line
 * that some run lacks has no median, and is marked as such.
 */
export function mergeReports(reports: readonly string[]): string {
  const variants = new Map<string, string[]>();
  for (const report of reports) {
    const seen = new Map<string, number>();
    for (const line of report.trimEnd().split("\n")) {
      const words = line.replace(figure, "#").replace(/\s+/g, "");
      const occurrence = seen.get(words) ?? 0;
      seen.set(words, occurrence + 1);
      const key = `${occurrence} ${words}`;
      variants.set(key, [...(variants.get(key) ?? []), line]);
    }
  }
  return [...variants.values()]
    .flatMap((lines) =>
      lines.length === reports.length
        ? mergeLines(lines)
        : lines.map((line) => `${line}  [in ${lines.length} of ${reports.length} runs]`),
    )
    .map((line) => `${line}\n`)
    .join("");
}

function mergeLines(lines: readonly string[]): string {
  const figures = lines.map((line) => line.match(figure) ?? []);
  let column = -1;
  return (lines[0] ?? "").replace(figure, () => {
    column++;
    return summarize(figures.map((ofLine) => ofLine[column] ?? ""));
  });
}

function summarize(texts: readonly string[]): string {
  if (new Set(texts).size === 1) return texts[0] ?? "";
  const values = texts.map((text) => Number(text.replaceAll(",", "")));
  const digits = Math.max(...texts.map((text) => text.split(".")[1]?.length ?? 0));
  const show = (value = NaN): string =>
    value.toLocaleString("en", { minimumFractionDigits: digits, maximumFractionDigits: digits });
  return `${show(median(values))} (${show(Math.min(...values))}–${show(Math.max(...values))})`;
}
