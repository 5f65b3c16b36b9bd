// What is wrong: unhealthy objects, grouped by the change that caused them.
import { setTimeout as sleep } from "node:timers/promises";
import { type Change, conditionOf, type Explanation, textAt, type Wait } from "@keelson/history";
import { hasStatus, orElse } from "../cluster/api.ts";
import type { Health } from "../cluster/health.ts";
import { historyScope, type Target } from "../cluster/kinds.ts";
import type { Table } from "../cluster/table.ts";
import type { User } from "../cluster/user.ts";
import { problemsExplainedMax } from "../limits.ts";
import { type Operation, poll, type Scope } from "../operation.ts";
import { mayUndo } from "./changes.ts";
import { timeOf } from "./clock.ts";
import { findSuspects, type Suspect } from "./suspects.ts";

export type Problem = {
  /** The object at the end of the chain of causes, and what is wrong with it. */
  readonly object: string;
  readonly message: string;
  readonly sinceMs: number;
  readonly change: Change | undefined;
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
    const suspects = findSuspects({ tables, kinds, namespace, nowMs: await timeOf(user.api, at) });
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
      tallies: [...tables].filter(([id]) => !forbidden.includes(id)).map(tallyOf),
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
  const explanation = await orElse(user.api.history<Explanation>("explanations", query), undefined);
  const roots = (explanation?.waits ?? []).flatMap((wait) => rootsOf(wait, undefined));
  // A workload without unhealthy pods is only starting, unless something keeps it from creating them.
  const real = roots.filter(
    ({ object, message }) => pods > 0 || !(object.startsWith("pod/") || isProgress.test(message)),
  );
  const sinceMs = real.length === 0 ? 0 : await startOf(user, sample, at);
  return Promise.all(
    real.map(async ({ object, message, change }) => ({
      object,
      message: message.replace(/ \(and \d+ more like it\)$/, ""),
      sinceMs: Math.max(sinceMs, change?.atMs ?? 0),
      change,
      // Undoing a creation would delete the object, and a node's failure is nobody's command.
      mayUndo:
        change !== undefined && change.type !== "create" && !isByComponent(change) && (await mayUndo(user, change)),
      affected: [{ target, pods }],
    })),
  );
}

const isProgress = /^(?:is not rolled out|has \d+ of \d+ pods ready|has not finished)/;

function isByComponent({ user }: Change): boolean {
  return /^system:(?!serviceaccount:)/.test(user);
}

/** The ends of a tree of waits, each with the nearest change on its way. */
function rootsOf(wait: Wait, above: Change | undefined): readonly Wait[] {
  // That a component created the object says nothing about why it fails.
  const isRoutine = wait.change?.type === "create" && isByComponent(wait.change);
  const change = (isRoutine ? undefined : wait.change) ?? above;
  return wait.waits.length === 0 ? [{ ...wait, change }] : wait.waits.flatMap((inner) => rootsOf(inner, change));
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
    ({ change, object, affected }) => change?.revision ?? `${affected[0]?.target.namespace} ${object}`,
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
