// The sentences with which a report says what it checked and what it does not know. Pure.
import { humanAge } from "@keelson/api";
import type { Checked, Finding, Scope, Unknown, Unreadable } from "@keelson/findings";
import { builtinRef, displayName, keyOfRef, type ObjectRef, resourceName } from "@keelson/history";
import { forbidden } from "./cluster-reader.ts";
import { namedKindsMax } from "./limits.ts";

/** The kinds that people ask about come first in a sentence. The others follow by their number. */
const firstKinds = ["deployments.apps", "statefulsets.apps", "daemonsets.apps", "pods", "services", "nodes"];

/** For one object it says what was checked of it, and for a wider scope how many objects were. */
export function checkedText(scope: Scope, checked: readonly Checked[]): string {
  if (scope.type !== "object")
    return checked.length === 0 ? "Found nothing to check." : `Checked ${countsText(checked)}.`;
  const own = checked.find(({ resource }) => resource === resourceName(scope.ref));
  if (own === undefined) return "Checked nothing of it.";
  const others = checked
    .map((one) => (one === own ? { ...one, count: one.count - 1 } : one))
    .filter(({ count }) => count > 0);
  const { what } = own;
  return others.length === 0 ? `Checked ${what}.` : `Checked ${what}; and with it ${countsText(others)}.`;
}

/** How to lift the limit on the number of logs. */
export const allLogsHint = "keelson why --all-logs reads them";

/** A sentence after a space that names the ready pods whose logs were skipped. Empty if there are none. */
export function skippedLogsText([first, ...others]: readonly ObjectRef[]): string {
  if (first === undefined) return "";
  const more = others.length === 0 ? "" : ` and ${others.length} more`;
  return ` Skipped the logs of ready ${displayName(first)} in ${first.namespace}${more}; ${allLogsHint}.`;
}

function countsText(checked: readonly Checked[]): string {
  const rank = ({ resource }: Checked): number => (firstKinds.indexOf(resource) + 1 || firstKinds.length + 1) - 1;
  const sorted = checked.toSorted((a, b) => rank(a) - rank(b) || b.count - a.count);
  const shown = sorted.length > namedKindsMax + 1 ? namedKindsMax : sorted.length;
  const named = sorted.slice(0, shown).map(({ resource, count }) => `${count} ${nounOf(resource, count)}`);
  const rest = sorted.slice(shown).reduce((sum, { count }) => sum + count, 0);
  return enumerated(rest === 0 ? named : [...named, `${rest} other objects`]);
}

function nounOf(resource: string, count: number): string {
  const ref = builtinRef(resource, "", "");
  const singular = displayName(ref).slice(0, -1);
  return count === 1 || singular === resource ? singular : ref.resource;
}

/** One sentence for each workload or other object that is on its way, about its topmost finding. */
export function underwayTexts(findings: readonly Finding[]): readonly string[] {
  const progressing = findings.filter(({ severity }) => severity === "progressing");
  return [...Map.groupBy(progressing, ({ owner }) => keyOfRef(owner)).values()]
    .flatMap((same) => same.slice(-1))
    .map(({ object, summary }) => `${object} ${summary}`);
}

/** One sentence for the past failures of each kind and namespace, about the latest of them. */
export function overTexts(findings: readonly Finding[], nowMs: number): readonly string[] {
  const over = findings.filter(({ severity }) => severity === "over");
  return [...Map.groupBy(over, ({ ref }) => keyOfRef({ ...ref, name: "" })).values()].flatMap(([first, ...others]) => {
    if (first === undefined) return [];
    const { object, ref, reason, summary, sinceMs } = first;
    const when = sinceMs === undefined ? "more than a day" : humanAge(nowMs - sinceMs);
    const event = reason === "NodeRestarted" ? summary : "failed";
    return `${object}${ref.namespace === "" ? "" : ` in ${ref.namespace}`} ${event} ${when} ago${likeMore(others.length)}`;
  });
}

function likeMore(count: number): string {
  return count === 0 ? "" : `, like ${count} more`;
}

/** Each statement once. A reader with few rights gets one sentence, and not one for each forbidden read. */
export function unknownTexts(unknown: readonly Unknown[], unreadable: readonly Unreadable[]): readonly string[] {
  const denied = new Set(unreadable.filter(({ reason }) => reason === forbidden).map(({ read }) => resourceName(read)));
  const isDenied = ({ reason, ref, text }: Unknown): boolean =>
    reason === "Unreadable" && denied.has(resourceName(ref)) && text.endsWith(forbidden);
  const kinds = [...new Set(unknown.filter(isDenied).map(({ ref }) => ref.resource))].sort();
  const more = kinds.length - namedKindsMax;
  const named = more > 1 ? [...kinds.slice(0, namedKindsMax), `${more} more kinds`] : kinds;
  const alike = Map.groupBy(
    unknown.filter((one) => !isDenied(one)),
    ({ ref, text }) =>
      text.startsWith(`${displayName(ref)} `) ? text.replace(displayName(ref), resourceName(ref)) : text,
  );
  const others = [...alike.values()].map((same) => {
    const [first, ...rest] = new Set(same.map(({ text }) => text));
    return `${first}${likeMore(rest.length)}`;
  });
  return [...(kinds.length === 0 ? [] : [`you may not read all ${enumerated(named)}`]), ...others];
}

/** Words as a list for a sentence: "a, b and c". */
export function enumerated(words: readonly string[]): string {
  return words.length < 2 ? words.join("") : `${words.slice(0, -1).join(", ")} and ${words.at(-1)}`;
}
