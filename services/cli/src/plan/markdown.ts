// Writes a report as a comment for a pull request: the verdict, its cause, the deletions, the harm, and folded details. It fits into a
// comment on GitHub, and nothing that came from a manifest or the cluster can become a link, an image, a mention or a command.
import { consequenceName } from "@keelson/plan";
import {
  type ChangedField,
  type Gate,
  grades,
  type ObjectChange,
  type ObjectRef,
  type Report,
} from "@keelson/plan/report";
import { nameOf, type Section, sectionsOf, verdictText } from "@keelson/plan/sections";
import { type ClusterName, describeCluster } from "../history/cluster-name.ts";
import { printable } from "../history/output.ts";
import {
  leadingObjectsMax,
  markdownBytesMax,
  markdownFieldsMax,
  markdownLinesMax,
  markdownTextCharsMax,
} from "./limits.ts";
import { remarksOf } from "./text.ts";

/** A part of the comment. Each item is a whole block of Markdown, so that any of them can be left out. */
type Part = { readonly title: string; readonly isFolded: boolean; readonly items: readonly string[] };

type MarkdownOptions = { readonly gate?: Gate | undefined; readonly cluster?: ClusterName | undefined };

/**
 * Returns at most `markdownBytesMax` bytes. What does not fit is left out from the end, and counted. With a `gate`, the comment has
 * the lines that accept what fails it.
 */
export function markdownOf(report: Report, { gate, cluster }: MarkdownOptions = {}): string {
  const parts = partsOf(report, gate).filter(({ items }) => items.length > 0);
  const where = cluster === undefined ? "" : `\nCluster: ${code(describeCluster(cluster))}\n`;
  const heading = `### ${prose(verdictText(report))}\n${where}`;
  // Every part keeps its title and its count, however little room the earlier ones leave.
  let room = markdownBytesMax - Buffer.byteLength(heading + parts.map((part) => partText(part, 0)).join(""));
  const texts = parts.map((part) => {
    let shown = 0;
    for (const size of part.items.map((one) => Buffer.byteLength(one))) {
      if (size > room) break;
      room -= size;
      shown++;
    }
    return partText(part, shown);
  });
  return heading + texts.join("");
}

function partsOf(report: Report, gate: Gate | undefined): readonly Part[] {
  const idOf = (ref: ObjectRef): string => `${ref.resource} ${nameOf(ref)}`;
  const changes = Map.groupBy(report.objects, ({ object }) => idOf(object));
  const blamed = report.consequences.flatMap(({ grade, causes, object }) =>
    grade === "harmless" ? [] : (causes ?? object ?? []),
  );
  const causes = [...new Set(blamed.flatMap((ref) => changes.get(idOf(ref)) ?? []))]
    .filter(({ isDirect }) => isDirect)
    .slice(0, leadingObjectsMax);
  const deleted = report.objects.filter((one) => one.action === "deleted" && !causes.includes(one));
  const leading = new Set([...causes, ...deleted.slice(0, leadingObjectsMax)]);
  const sections = sectionsOf(report).filter(({ title }) => title !== "Objects");
  const { graded = [], others = [] } = Object.groupBy(sections, ({ grade }) =>
    grade === undefined ? "others" : "graded",
  );
  const itemsOf = ({ rows }: Section): readonly string[] => rows.map(({ object, text }) => item(object, text));
  const [only, ...further] = graded.flatMap(({ rows }) => rows);
  const isInVerdict = further.length === 0 && verdictText(report).includes(only?.text ?? "");
  return [
    { title: "Cause", isFolded: false, items: causes.map(objectItem) },
    {
      title: deleted.length > leadingObjectsMax ? `Deleted (${leadingObjectsMax} of ${deleted.length})` : "Deleted",
      isFolded: false,
      items: deleted.slice(0, leadingObjectsMax).map(objectItem),
    },
    ...(isInVerdict ? [] : graded).map((section) => ({
      title: section.title,
      isFolded: false,
      items: itemsOf(section),
    })),
    { title: "To accept this, add to the description", isFolded: false, items: acceptanceItems(report, gate) },
    {
      title: "Assumptions and details",
      isFolded: true,
      items: [...remarksOf(report).map((message) => item(undefined, message)), ...others.flatMap(itemsOf)],
    },
    {
      title: "Changed objects",
      isFolded: true,
      items: inReviewOrder(report.objects.filter((one) => !leading.has(one))).map(objectItem),
    },
  ];
}

function acceptanceItems({ consequences }: Report, gate: Gate | undefined): readonly string[] {
  if (gate === undefined) return [];
  const failing = consequences.filter(
    ({ grade, object, isAccepted }) =>
      object !== undefined && isAccepted !== true && grades.indexOf(grade) <= grades.indexOf(gate),
  );
  return [...new Set(failing.map(consequenceName))].map((name) => `- ${code(`Plan-Accept: ${name}`)}\n`);
}

function partText({ title, isFolded, items }: Part, shown: number): string {
  const rest = shown < items.length ? `- and ${items.length - shown} more, which \`-o json\` lists\n` : "";
  const list = items.slice(0, shown).join("") + rest;
  if (!isFolded) return `\n**${title}**\n\n${list}`;
  return `\n<details><summary>${title} (${items.length})</summary>\n\n${list}\n</details>\n`;
}

function inReviewOrder(objects: readonly ObjectChange[]): readonly ObjectChange[] {
  return ["deleted", "updated", "created"].flatMap((action) => objects.filter((one) => one.action === action));
}

function item(object: ObjectRef | undefined, text: string): string {
  return `- ${object === undefined ? "" : `${code(nameOf(object))} `}${prose(text)}\n`;
}

function objectItem({ object, action, fields }: ObjectChange): string {
  const all = fields.slice(0, markdownFieldsMax).flatMap(fieldLines);
  const lines = all.slice(0, markdownLinesMax);
  if (all.length > lines.length) lines.push(`# and ${all.length - lines.length} more lines`);
  if (fields.length > markdownFieldsMax) lines.push(`# and ${fields.length - markdownFieldsMax} more fields`);
  // Each line begins with a sign, so none can close the block.
  const block = lines.length === 0 ? [] : ["```diff", ...lines, "```"];
  return item(object, action) + block.map((line) => `  ${line}\n`).join("");
}

function fieldLines({ path, before, after, lines }: ChangedField): readonly string[] {
  if (lines !== undefined) return [`# ${plain(path)}`, ...lines.map(plain)];
  return [
    ...(before === undefined ? [] : [`- ${plain(`${path}: ${before}`)}`]),
    ...(after === undefined ? [] : [`+ ${plain(`${path}: ${after}`)}`]),
  ];
}

/** A word or a number with ordinary punctuation, which means nothing to Markdown, GitHub or GitLab. */
const plainWord = /^\(?(?:[A-Za-z]+(?:['-][A-Za-z]+)*|\d{1,6}|→)\)?[,.:;]?$/;

/**
 * Escaping is not enough, because GitHub and GitLab find mentions, references and addresses in the rendered text. They leave
 * code alone, so whatever is not a plain word becomes code.
 */
function prose(text: string): string {
  const runs: { isCode: boolean; words: string[] }[] = [];
  for (const word of plain(text)
    .split(" ")
    .filter((one) => one !== "")) {
    const last = runs.at(-1);
    // At the start of an item, "1." would begin a list.
    const startsList = last === undefined && /^\d+[.)]/.test(word);
    const isNamespace = last?.words.at(-1) === "-n";
    const isCode = !plainWord.test(word) || startsList || isNamespace;
    if (last?.isCode === isCode) last.words.push(word);
    else runs.push({ isCode, words: [word] });
  }
  const withPunctuation = (run: string): string =>
    run.replace(/^(.+?)([,.:;]?)$/s, (_, name: string, mark: string) => code(name) + mark);
  return runs.map(({ isCode, words }) => (isCode ? withPunctuation(words.join(" ")) : words.join(" "))).join(" ");
}

/** A code span ends at a run of backticks as long as its first, so that is longer than any inside. */
function code(text: string): string {
  const content = plain(text);
  const fence = "`".repeat(1 + Math.max(0, ...(content.match(/`+/g) ?? []).map(({ length }) => length)));
  return fence.length === 1 ? `\`${content}\`` : `${fence} ${content} ${fence}`;
}

/** Returns one line of bounded length. */
function plain(text: string): string {
  const line = printable(text);
  return line.length > markdownTextCharsMax ? `${line.slice(0, markdownTextCharsMax).toWellFormed()}…` : line;
}
