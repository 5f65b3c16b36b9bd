// Compares what a program said when it failed with what a change did. A match makes the change likelier, and proves
// nothing: a program also prints settings that are not at fault.
import { textAt } from "@keelson/api";
import { signOf, type SignKind } from "@keelson/findings";
import { isSecret, type Path } from "@keelson/history";
import type { Edit } from "./edits.ts";
import { settingsLengthMax } from "./limits.ts";
import type { RunFailure } from "./run-dependencies.ts";
import type { Step } from "./steps.ts";

/** Whether the program's error has the name of a changed setting, or a word that the change brought in or took out. */
export function isNamedIn(error: string, { change, edits, lead }: Step): boolean {
  if (lead.reason === "permission") return /forbidden|unauthorized|\b40[13]\b/i.test(error);
  const said = wordsOf(error);
  return edits.some(({ path, before, after }) => {
    if (said.has(settingOf(path).toLowerCase())) return true;
    // Matching the values of a Secret would tell a caller who can write the error what they were.
    if (path.length === 0 || isSecret(change.row.ref)) return false;
    const [old, now] = [wordsOf(textsOf(before)), wordsOf(textsOf(after))];
    return [...old, ...now].some((word) => old.has(word) !== now.has(word) && said.has(word));
  });
}

/** The classes of error that the lines of a text show. */
export function signsIn(error: string): ReadonlySet<SignKind> {
  return new Set(error.split("\n").flatMap((line) => signOf(line) ?? []));
}

/** A class of error, the HTTP statuses that a probe or a client reports for it, and the names of settings about it. */
type Topic = { readonly signs: readonly SignKind[]; readonly status?: RegExp; readonly names: RegExp };

const topics: readonly Topic[] = [
  { signs: ["credentials"], status: /\b40[13]\b/, names: /pass|pwd|token|secret|auth|credential|user|key$/i },
  { signs: ["tls"], status: /statuscode: 400\b/, names: /tls|ssl|cert|https/i },
  {
    signs: ["connect", "dns"],
    status: /\b(?:40[347]|50[234])\b/,
    names: /host|ur[li]|addr|port$|proxy|endpoint|bind|listen/i,
  },
  { signs: ["connections-exhausted"], names: /pool|conn/i },
  { signs: ["out-of-memory"], names: /heap|mem|cache|buffer|workers|threads|_opt(?:ion)?s$/i },
];

/** Whether the change is to a setting that is named after the class of the error, such as a password for a 401. */
export function isOnTopic({ error, kind }: RunFailure, { edits }: Step): boolean {
  const shown = kind === "out-of-memory" ? new Set<SignKind>([kind]) : signsIn(error);
  return topics
    .filter(({ signs, status }) => signs.some((sign) => shown.has(sign)) || status?.test(error) === true)
    .some(({ names }) => edits.some(({ path }) => names.test(settingOf(path))));
}

/** The key of a ConfigMap or Secret, or the name of a variable; empty for any other field. */
function settingOf(path: Path): string {
  const step = path[0] === "data" ? path[1] : path.includes("env") ? path[path.indexOf("env") + 1] : "";
  return typeof step === "object" ? step.value : String(step ?? "");
}

function textsOf(value: Edit["after"]): string {
  if (typeof value !== "object" || value === null) return textAt(value);
  return Object.values(value).map(textsOf).join(" ");
}

function wordsOf(text: string): ReadonlySet<string> {
  return new Set(
    text
      .slice(0, settingsLengthMax)
      .toLowerCase()
      .match(/\w[\w.-]+\w/g),
  );
}
