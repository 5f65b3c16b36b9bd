// What is wrong in a namespace, in the cluster or with one object. Watched tables give the counts at once, and tell when
// the costlier examination is worth repeating.
import { setTimeout as sleep } from "node:timers/promises";
import { hasStatus } from "@keelson/control";
import type { Health } from "../cluster/health.ts";
import { isSaved, requireSaved } from "../cluster/history.ts";
import { historyScope, type Target } from "../cluster/kinds.ts";
import type { Table } from "../cluster/table.ts";
import type { User } from "../cluster/user.ts";
import { examinedNamespacesMax, examinedPodsMax, reexamination } from "../limits.ts";
import { type Operation, poll, type Scope } from "../operation.ts";
import { type Diagnosis, diagnosisOf } from "./diagnosis.ts";

export type Tally = { readonly resource: string; readonly counts: Partial<Record<Health, number>> };

export type Overview = {
  /** Undefined until the first examination has ended. */
  readonly diagnosis: Diagnosis | undefined;
  /** Of the kinds that have been listed whole. Empty for one object. */
  readonly tallies: readonly Tally[];
};

type Tables = ReadonlyMap<string, Table>;

const watched = [
  "nodes",
  "deployments.apps",
  "statefulsets.apps",
  "daemonsets.apps",
  "jobs.batch",
  "pods",
  "persistentvolumeclaims",
  "namespaces",
  "services",
];

/** The first result waits this long for the diagnosis. */
const firstResultMs = 500;
const pollMs = 250;

/** With a `target`, it is about that object alone. */
export const problems: Operation<Scope & { readonly target?: Target | undefined }, Overview> = async (
  context,
  { at, namespace, target },
) => {
  const { user, signal } = context;
  requireSaved(user, undefined, namespace);
  const all = target === undefined ? await user.kinds() : [];
  const kinds = all.filter((kind) => isSaved(user, kind, { namespace, name: "" }));
  const tables: Tables = new Map(
    watched
      .flatMap((id) => kinds.filter((kind) => kind.id === id))
      .map((kind) => [kind.id, user.table(kind, namespace, at, signal)]),
  );
  const diagnose = (): Promise<Diagnosis> =>
    target === undefined ? diagnoseScope(user, tables, { at, namespace }) : diagnosisOf(user, historyScope(target), at);
  const requireTables = (): void => {
    const failed = tables.values().find(({ error }) => error !== undefined && !hasStatus(error, 403));
    if (failed !== undefined) throw failed.error;
  };
  requireTables();
  const latest: Latest = {};
  const following = follow(latest, { diagnose, tables, signal, isOnce: at !== undefined });
  const compute = async (): Promise<Overview> => {
    requireTables();
    if ("failure" in latest) throw latest.failure;
    const counted = [...tables].filter(([id, { remaining }]) => id !== "services" && remaining === 0);
    return { diagnosis: latest.diagnosis, tallies: counted.map(tallyOf) };
  };
  const isReady = (): boolean => latest.diagnosis !== undefined || latest.failure !== undefined;
  for (let waitedMs = 0; waitedMs < firstResultMs && !isReady(); waitedMs += 10) await sleep(10);
  if (at !== undefined) {
    if (!isReady()) await context.emit(await compute());
    await Promise.all([following, ...tables.values().map((table) => table.settled())]);
  }
  await poll(context, { at, intervalMs: 1_000 }, compute);
};

type Latest = { diagnosis?: Diagnosis; failure?: unknown };

type Following = {
  readonly diagnose: () => Promise<Diagnosis>;
  readonly tables: Tables;
  readonly signal: AbortSignal;
  readonly isOnce: boolean;
};

/** Keeps `latest` current. The pauses grow with the time that an examination takes, which bounds its share of the load. */
async function follow(latest: Latest, { diagnose, tables, signal, isOnce }: Following): Promise<void> {
  const version = (): number => tables.values().reduce((sum, table) => sum + table.version, 0);
  let previousMs = 0;
  while (!signal.aborted) {
    const startMs = performance.now();
    const examined = version();
    try {
      latest.diagnosis = await diagnose();
    } catch (error) {
      latest.failure = error;
      return;
    }
    if (isOnce) return;
    const endMs = performance.now();
    // One examination that an outage has held up says nothing about the cluster's size.
    const tookMs = Math.min(previousMs, endMs - startMs);
    previousMs = endMs - startMs;
    const isDue = (): boolean => {
      const { pauseMsMin, pauseFactor } = version() !== examined ? reexamination.changed : reexamination.quiet;
      return performance.now() - endMs >= Math.max(pauseMsMin, pauseFactor * tookMs);
    };
    while (!signal.aborted && !isDue()) await sleep(pollMs, undefined, { ref: false });
  }
}

/** Of a cluster that is too large to be read whole again and again, the worst namespaces are examined. */
async function diagnoseScope(user: User, tables: Tables, { at, namespace }: Scope): Promise<Diagnosis> {
  const pods = tables.get("pods");
  await pods?.settled();
  if (pods === undefined || pods.rows.size <= examinedPodsMax) return diagnosisOf(user, { namespace }, at);
  const parts: Diagnosis[] = [];
  const names = worstNamespaces(pods);
  for (const name of names) parts.push(await diagnosisOf(user, { namespace: name }, at));
  const unique = new Map(parts.flatMap((part) => part.problems).map((problem) => [problem.id, problem]));
  const rest = `there are more than ${examinedPodsMax.toLocaleString("en")} pods, so the rest was not checked: run keelson why`;
  return {
    health: unique.size > 0 ? "problems" : "unknown",
    problems: [...unique.values()],
    moreProblems: parts.reduce((sum, { moreProblems }) => sum + moreProblems, 0),
    checkedText: names.length === 0 ? "" : `Checked the namespaces with the most unhealthy pods: ${names.join(", ")}.`,
    unknownTexts: [rest, ...new Set(parts.flatMap(({ unknownTexts }) => unknownTexts))],
    underway: parts.flatMap(({ underway }) => underway),
    over: parts.flatMap(({ over }) => over),
    states: [],
  };
}

function worstNamespaces({ rows }: Table): readonly string[] {
  return [...Map.groupBy(rows.values(), ({ namespace }) => namespace)]
    .filter(([, own]) => own.length <= examinedPodsMax)
    .map(([name, own]) => ({
      name,
      count: own.filter(({ health }) => health === "failed" || health === "pending").length,
    }))
    .filter(({ count }) => count > 0)
    .sort((a, b) => b.count - a.count)
    .slice(0, examinedNamespacesMax)
    .map(({ name }) => name);
}

function tallyOf([resource, { rows }]: readonly [string, Table]): Tally {
  const counts: Tally["counts"] = {};
  for (const { health } of rows.values()) counts[health] = (counts[health] ?? 0) + 1;
  return { resource, counts };
}
