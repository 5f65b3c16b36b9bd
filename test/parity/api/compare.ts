// Compares two outcomes of a case, and matches what differs against the listed differences.
import type { Outcome } from "./outcome.ts";

/** In the order of their weight. */
export const aspects = [
  "not run",
  "accepted",
  "rejected",
  "code",
  "causes",
  "object",
  "warnings",
  "message",
  "managedFields",
] as const;

export type Aspect = (typeof aspects)[number];

/** Differences in these are counted, but do not fail the run. */
export const countedOnly: ReadonlySet<Aspect> = new Set(["message", "managedFields"]);

export type Difference = { readonly aspect: Aspect; readonly detail: string };

/** A difference is listed if it matches every pattern that an entry has. */
export type ListedDifference = {
  readonly aspects: readonly Aspect[];
  /** A regular expression for the name of the case, `Kind base: operation edits`. */
  readonly case?: string;
  /** A regular expression for the detail, as the report prints it. */
  readonly detail?: string;
  readonly reason: string;
};

export function differencesOf(upstream: Outcome | undefined, ours: Outcome | undefined): Difference[] {
  if (upstream === undefined) return [{ aspect: "not run", detail: "no answer of upstream: record, or fix the base" }];
  if (ours === undefined) return [{ aspect: "not run", detail: "the base is rejected" }];
  const all = (aspect: Aspect, details: readonly string[]): Difference[] =>
    details.map((detail) => ({ aspect, detail }));
  if (upstream.code >= 300 && ours.code < 300) return all("accepted", upstream.causes);
  if (upstream.code < 300 && ours.code >= 300) return all("rejected", ours.causes);
  if (upstream.code !== ours.code) {
    const [theirs, own] = [upstream, ours].map(({ code, causes }) => `${code} ${causes[0] ?? ""}`);
    return all("code", [`upstream ${theirs}; ours ${own}`]);
  }
  const causes = unshared(upstream.causes, ours.causes, (cause) => cause.split(": ")[0] ?? "");
  const changes = unshared(upstream.changes, ours.changes);
  const managersDiffer = changes.length === 0 && upstream.managers !== ours.managers;
  return [
    ...all("causes", causes),
    ...all("message", causes.length > 0 ? [] : unshared(upstream.causes, ours.causes)),
    ...all("object", changes),
    ...all("warnings", unshared(upstream.warnings, ours.warnings)),
    ...all("managedFields", managersDiffer ? ["differ"] : []),
  ];
}

function unshared(upstream: readonly string[], ours: readonly string[], keyOf = (text: string) => text): string[] {
  const only = (these: readonly string[], those: readonly string[]): string[] =>
    these.filter((text) => !those.some((other) => keyOf(other) === keyOf(text)));
  return [
    ...only(upstream, ours).map((text) => `only upstream: ${text}`),
    ...only(ours, upstream).map((text) => `only ours: ${text}`),
  ];
}

export function isListedBy(entry: ListedDifference, name: string, { aspect, detail }: Difference): boolean {
  return (
    entry.aspects.includes(aspect) &&
    new RegExp(entry.case ?? "").test(name) &&
    new RegExp(entry.detail ?? "").test(detail)
  );
}
