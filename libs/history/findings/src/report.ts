// Turns the graph of problems into findings: merges those that are the same, passes severity down to the causes, makes
// the texts presentable, and puts the most important root first.
import { shellWord } from "@keelson/base";
import type { Cluster } from "./cluster/cluster.ts";
import { displayName, type ObjectRef, refKey } from "./cluster/object-ref.ts";
import type { Evidence, Facts, Finding, Severity } from "./finding.ts";
import { chronicAfterMs } from "./limits.ts";
import { type Problem, severities, severityOf, worstOf } from "./rule.ts";
import { presentable } from "./text.ts";

/** The problems that have one identity. The first speaks for all. */
type Merged = {
  readonly id: string;
  readonly problem: Problem;
  readonly owner: ObjectRef;
  readonly causes: Set<Merged>;
  readonly effects: Set<Merged>;
  readonly evidence: Map<string, Evidence>;
  severity: Severity;
  similar: number;
  isChronic: boolean;
};

/** The findings, and the identities of the problems that were given. */
export type Report = { readonly findings: readonly Finding[]; readonly given: readonly string[] };

/** Reports the problems and all that they follow from. `tracesOf` adds evidence to the roots. */
export function report(
  cluster: Cluster,
  problems: readonly Problem[],
  tracesOf: (root: Problem) => readonly Evidence[],
): Report {
  const { all, given } = merge(cluster, problems);
  for (const one of all) passDown(one);
  const unranked = [...all].filter(({ causes }) => causes.size === 0);
  for (const root of unranked) {
    const sinceMs = latestOnsetMs(root);
    root.isChronic = root.severity !== "over" && sinceMs > 0 && cluster.nowMs - sinceMs > chronicAfterMs;
  }
  const roots = rank(unranked);
  for (const root of roots) for (const trace of tracesOf(root.problem)) root.evidence.set(trace.text, trace);
  const ordered = new Set(roots);
  for (const { effects } of ordered) for (const effect of effects) ordered.add(effect);
  return { findings: [...ordered].map(findingOf), given: [...new Set(given.map(({ id }) => id))] };
}

function merge(cluster: Cluster, problems: readonly Problem[]): { all: ReadonlySet<Merged>; given: Merged[] } {
  const byId = new Map<string, Merged>();
  const byProblem = new Map<Problem, Merged>();
  const add = (problem: Problem): Merged => {
    const known = byProblem.get(problem);
    if (known !== undefined) return known;
    const found = cluster.peek(problem.ref);
    const owner = found === undefined ? problem.ref : cluster.workloadOf(found).ref;
    const id = identityOf(problem, owner);
    const merged: Merged = byId.get(id) ?? {
      id,
      problem,
      owner,
      causes: new Set(),
      effects: new Set(),
      evidence: new Map(),
      severity: "over",
      similar: 0,
      isChronic: false,
    };
    byId.set(id, merged);
    byProblem.set(problem, merged);
    merged.severity = worstOf([merged.severity, severityOf(problem)]);
    merged.similar = Math.max(merged.similar, problem.similar ?? 0);
    for (const evidence of problem.evidence ?? []) merged.evidence.set(evidence.source, evidence);
    for (const cause of (problem.causes ?? []).map(add)) {
      // Problems form no cycle, but merging can close one: two workloads may each wait for the other.
      if (closureOf(cause, "causes").has(merged)) continue;
      merged.causes.add(cause);
      cause.effects.add(merged);
    }
    return merged;
  };
  const given = problems.map(add);
  return { all: new Set(byId.values()), given };
}

/** The names of pods, ReplicaSets and Jobs change with every rollout or run, so their owner stands for them. */
function identityOf({ ref, reason, part = "" }: Problem, owner: ObjectRef): string {
  const level = refKey(ref) === refKey(owner) ? "" : ref.resource;
  return presentable([refKey(owner), level, reason, part].filter((word) => word !== "").join(" "));
}

function closureOf(start: Merged, direction: "causes" | "effects"): ReadonlySet<Merged> {
  const reached = new Set([start]);
  for (const one of reached) for (const next of one[direction]) reached.add(next);
  return reached;
}

/** A state that is harmless by itself, such as a cordoned node, matters as much as what follows from it. */
function passDown({ severity, causes }: Merged): void {
  for (const cause of causes) {
    const isMilder = severities.indexOf(cause.severity) > severities.indexOf(severity);
    if (!isMilder || cause.severity === "progressing") continue;
    cause.severity = severity;
    passDown(cause);
  }
}

/** When the last of a root and its effects began, or 0 if none of them tells. */
function latestOnsetMs(root: Merged): number {
  return closureOf(root, "effects")
    .values()
    .reduce((latest, { problem }) => Math.max(latest, problem.sinceMs ?? 0), 0);
}

/** Errors in the log of a ready pod, whose cause the cluster does not show, weigh less than any other failure. */
const weakReasons: ReadonlySet<string> = new Set(["LogsErrors", "CallsFail"]);

function rank(roots: readonly Merged[]): readonly Merged[] {
  const ranked = roots.map((root) => ({
    root,
    severity: severities.indexOf(root.severity),
    weakness: Number(
      weakReasons.has(root.problem.reason) &&
        !closureOf(root, "effects")
          .values()
          .some(({ problem }) => problem.ref.resource === "pods"),
    ),
    sinceMs: latestOnsetMs(root),
    doubt: Number(root.problem.isInferred ?? false),
    reach: new Set([...closureOf(root, "effects")].map(({ owner }) => refKey(owner))).size,
  }));
  ranked.sort(
    (a, b) =>
      a.severity - b.severity ||
      Number(a.root.isChronic) - Number(b.root.isChronic) ||
      a.weakness - b.weakness ||
      b.reach - a.reach ||
      a.doubt - b.doubt ||
      b.sinceMs - a.sinceMs ||
      (a.root.id < b.root.id ? -1 : 1),
  );
  return ranked.map(({ root }) => root);
}

function findingOf({ id, problem, owner, causes, effects, evidence, severity, similar, isChronic }: Merged): Finding {
  const { ref, reason, field, next = ["describe", displayName(ref)] } = problem;
  const isClusterWide = /^(?:nodes?|persistentvolumes)$/.test(next[1] ?? "");
  const hasNamespace = ref.namespace !== "" && !isClusterWide && !next.includes("-n");
  return {
    id,
    ref,
    object: presentable(displayName(ref)),
    owner,
    reason,
    severity,
    summary: presentable(problem.summary),
    detail: presentable(problem.detail ?? ""),
    field: field && { ref: field.ref, path: presentable(field.path), value: presentable(field.value) },
    evidence: [...evidence.values()].map((one) => ({ ...one, text: presentable(one.text) })),
    facts: presentableFacts(problem.facts ?? {}),
    causes: [...causes].map((cause) => cause.id),
    effects: [...effects].map((effect) => effect.id),
    isInferred: problem.isInferred ?? false,
    similar,
    sinceMs: problem.sinceMs,
    ...(isChronic && { isChronic }),
    ...(problem.advice !== undefined && { advice: presentable(problem.advice) }),
    next: ["kubectl", ...next, ...(hasNamespace ? ["-n", ref.namespace] : [])]
      .map((word) => shellWord(presentable(word)))
      .join(" "),
  };
}

function presentableFacts(facts: Facts): Facts {
  return Object.fromEntries(Object.entries(facts).map(([name, text]) => [name, presentable(text)]));
}
