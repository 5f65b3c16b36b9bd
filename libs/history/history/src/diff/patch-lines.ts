// Shows the difference between two versions of an object like a unified diff of their YAML. The context of a change is
// the chain of its parents, and the key of each list item on the way.
import { type JsonValue } from "@keelson/api";
import { lostText, whyLost } from "../lost-version.ts";
import type { Versions } from "../presentation.ts";
import { fieldChanges, type Pair, pairsOf } from "./field-changes.ts";
import type { Path } from "./path.ts";
import { entryLines, headOf, innerIndent, withDash, yamlLines } from "./yaml-lines.ts";

export type PatchLine = { readonly mark: " " | "-" | "+"; readonly text: string };

/** Unchanged lines that are shown around the changed lines of a long value. */
const contextLines = 2;

export function patchLines({ before, after }: Versions): readonly PatchLine[] {
  const [lostBefore, lostAfter] = [whyLost(before), whyLost(after)];
  // Beside a lost version every field would seem to change, so a whole later one is only context.
  if (lostAfter !== undefined) return [{ mark: " ", text: `# not known: these contents ${lostText[lostAfter]}` }];
  if (lostBefore !== undefined) {
    const note = `# what changed is not known: the earlier contents ${lostText[lostBefore]}`;
    return [note, ...(after === undefined ? [] : yamlLines(after).map(({ text }) => text))].map((text) => ({
      mark: " ",
      text,
    }));
  }
  return (pairsOf(before ?? {}, after ?? {}) ?? []).flatMap((pair) => pairLines(pair, [], ""));
}

function pairLines({ step, before, after }: Pair, parent: Path, indent: string): readonly PatchLine[] {
  if (fieldChanges(before, after).length === 0) return [];
  const path = [...parent, step];
  const texts = (value: JsonValue | undefined): readonly string[] =>
    value === undefined ? [] : entryLines(path, value, indent).map(({ text }) => text);
  const pairs = pairsOf(before, after);
  if (pairs === undefined || before === undefined) return replaced(texts(before), texts(after));
  const inner = innerIndent(path, before, indent);
  const lines = pairs.flatMap((pair) => pairLines(pair, path, inner));
  if (typeof step !== "object") return [{ mark: " ", text: headOf(path, indent) }, ...lines];
  const key = pairs.find((pair) => pair.step === step.key)?.before ?? step.value;
  const [keyLine] = entryLines([step.key], key, inner);
  return [{ mark: " ", text: withDash(keyLine?.text ?? "", indent) }, ...lines];
}

/** Lines that both versions begin or end with are context. */
function replaced(before: readonly string[], after: readonly string[]): readonly PatchLine[] {
  const shorter = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < shorter && before[head] === after[head]) head++;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const marked = (mark: PatchLine["mark"], lines: readonly string[]): PatchLine[] =>
    lines.map((text) => ({ mark, text }));
  return [
    ...marked(
      " ",
      before.slice(0, head).filter((_, index) => index === 0 || index >= head - contextLines),
    ),
    ...marked("-", before.slice(head, before.length - tail)),
    ...marked("+", after.slice(head, after.length - tail)),
    ...marked(" ", before.slice(before.length - tail).slice(0, contextLines)),
  ];
}
