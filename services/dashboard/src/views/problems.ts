// What is wrong: unhealthy objects, grouped by the change that caused them.
import { setTimeout as sleep } from "node:timers/promises";
import { conditionOf, textAt } from "@keelson/api";
import { hasStatus } from "@keelson/control";
import type { Change, Explanation, Wait, WaitReason } from "@keelson/history";
import { orElse } from "../cluster/api.ts";
import type { Health } from "../cluster/health.ts";
import { historyScope, type Target } from "../cluster/kinds.ts";
import type { Table } from "../cluster/table.ts";
import type { User } from "../cluster/user.ts";
import { problemsExplainedMax } from "../limits.ts";
import { type Operation, poll, type Scope } from "../operation.ts";
import { mayUndo } from "./changes.ts";
import { timeOf } from "./clock.ts";
import { findSuspects, type Suspect } from "./suspects.ts";

export type Problem = Pick<
  Wait,
  "object" | "reason" | "message" | "summary" | "detail" | "change" | "evidence" | "suspects"
> & {
  readonly sinceMs: number;
  /** Whether the user may undo the cause, or else the first suspect. */
  readonly mayUndo: boolean;
  readonly affected: readonly { readonly target: Target; readonly pods: number }[];
};

export type Tally = { readonly resource: string; readonly counts: Partial<Record<Health, number>> };

export type Overview = {
  readonly problems: readonly Problem[];
  /** Unhealthy objects beyond the limit, whose causes were not looked up. */
  readonly unexplained: number;
  readonly tallies: readonly Tally[];
  /** Kinds that the user may not list. */
  readonly forbidden: readonly string[];
  readonly isLoading: boolean;
};

const checked = [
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

/** The first result waits this long for complete lists. */
const firstResultMs = 300;
const explanationFreshMs = 10_000;

export const problems: Operation<Scope, Overview> = async (context, { at, namespace }) => {
  const { user, signal } = context;
  const kinds = await user.kinds();
  const tables = new Map(
    checked
      .flatMap((id) => kinds.filter((kind) => kind.id === id))
      .map((kind) => [kind.id, user.table(kind, namespace, at, signal)]),
  );
  const settled = Promise.all(tables.values().map((table) => table.settled()));
  const compute = async (): Promise<Overview> => {
    const failed = tables.values().find(({ error }) => error !== undefined && !hasStatus(error, 403));
    if (failed !== undefined) throw failed.error;
    const suspects = findSuspects({ tables, kinds, namespace, nowMs: await timeOf(user, at) });
    const explained = await Promise.all(
      suspects.slice(0, problemsExplainedMax).map((suspect) => {
        const key = JSON.stringify([suspect.target, suspect.signature, at]);
        return user.remember(key, explanationFreshMs, () => explain(user, suspect, at));
      }),
    );
    const forbidden = [...tables.keys()].filter((id) => hasStatus(tables.get(id)?.error, 403));
    return {
      problems: merged(explained.flat()),
      unexplained: Math.max(0, suspects.length - problemsExplainedMax),
      tallies: [...tables].filter(([id]) => id !== "services" && !forbidden.includes(id)).map(tallyOf),
      forbidden,
      isLoading: tables.values().some(({ remaining, error }) => remaining !== 0 && error === undefined),
    };
  };
  const isComplete = await Promise.race([settled.then(() => true), sleep(firstResultMs, false)]);
  if (!isComplete && at !== undefined) {
    await context.emit(await compute());
    await settled;
  }
  await poll(context, { at, intervalMs: 1_000 }, compute);
};

function tallyOf([resource, { rows }]: readonly [string, Table]): Tally {
  const counts: Tally["counts"] = {};
  for (const { health } of rows.values()) counts[health] = (counts[health] ?? 0) + 1;
  return { resource, counts };
}

async function explain(
  user: User,
  { target, sample, pods }: Suspect,
  at: number | undefined,
): Promise<readonly Problem[]> {
  const query = { ...historyScope(target), until: at };
  const explanation = await orElse(user.api.history.get<Explanation>("explanations", query), undefined);
  const roots = (explanation?.waits ?? []).flatMap((wait) => rootsOf(wait));
  // A workload without unhealthy pods is only starting, unless something keeps it from creating them.
  const real = roots.filter(({ ref, reason }) => pods > 0 || !(ref.resource === "pods" || progress.has(reason)));
  return Promise.all(
    real.map(async ({ object, reason, summary, detail, change, evidence, suspects, sinceMs }) => {
      const first = change ?? suspects[0]?.change;
      return {
        object,
        reason,
        message: detail === "" ? summary : `${summary}: ${detail}`,
        summary,
        detail,
        change,
        evidence,
        suspects,
        sinceMs: sinceMs ?? Math.max(await startOf(user, sample, at), first?.atMs ?? 0),
        mayUndo: first !== undefined && isUndoable(first, target) && (await mayUndo(user, first)),
        affected: [{ target, pods }],
      };
    }),
  );
}

const progress: ReadonlySet<WaitReason> = new Set(["RollingOut", "PodsNotReady", "JobRunning"]);

/**
 * Undoing the creation of the object that has the problem would delete it, and a component's write is nobody's command.
 */
function isUndoable({ type, ref, user }: Change, target: Target): boolean {
  const isOwnCreation = type === "create" && (ref.name === target.name || ref.resource === "persistentvolumeclaims");
  return !isOwnCreation && !/^system:(?!serviceaccount:)/.test(user);
}

/** The ends of a tree of waits, and above ends that are nobody's doing, the nearest wait that is. */
function rootsOf(wait: Wait): readonly Wait[] {
  const isAttributed = ({ change, suspects }: Wait): boolean => change !== undefined || suspects.length > 0;
  const below = wait.waits.flatMap(rootsOf);
  return below.length === 0 || (isAttributed(wait) && !below.some(isAttributed)) ? [wait, ...below] : below;
}

async function startOf(user: User, target: Target, at: number | undefined): Promise<number> {
  const object = (await orElse(user.object(target, at), undefined)) ?? {};
  const unmet = ["Ready", "Available", "PodScheduled"]
    .map((type) => conditionOf(object, type))
    .find((condition) => condition !== undefined && textAt(condition, "status") !== "True");
  return Date.parse(textAt(unmet, "lastTransitionTime") || textAt(object, "metadata", "creationTimestamp")) || 0;
}

/** One problem for each cause, newest first. */
function merged(all: readonly Problem[]): readonly Problem[] {
  const byCause = Map.groupBy(
    all,
    ({ change, suspects, reason, object, affected }) =>
      change?.revision ?? `${reason} ${suspects[0]?.change.revision ?? `${affected[0]?.target.namespace} ${object}`}`,
  );
  return [...byCause.values()]
    .map((same) => ({
      ...(same[0] as Problem),
      sinceMs: Math.min(...same.map(({ sinceMs }) => sinceMs)),
      affected: [
        ...new Map(same.flatMap(({ affected }) => affected).map((one) => [JSON.stringify(one.target), one])).values(),
      ],
    }))
    .sort((a, b) => b.sinceMs - a.sinceMs);
}
