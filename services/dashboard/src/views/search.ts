// Finds objects by name, for the command palette.
import { setTimeout as sleep } from "node:timers/promises";
import { isSaved } from "../cluster/history.ts";
import type { Target } from "../cluster/kinds.ts";
import { searchedCustomKindsMax, searchResultsMax } from "../limits.ts";
import { type Operation, poll, type Scope } from "../operation.ts";

export type Found = {
  /** Whole names first, then beginnings of names. */
  readonly objects: readonly Target[];
  /** False while kinds are being listed, and if one cannot be. */
  readonly isComplete: boolean;
};

const searchedKinds = [
  ...["deployments.apps", "statefulsets.apps", "daemonsets.apps", "cronjobs.batch", "jobs.batch", "services"],
  ...["ingresses.networking.k8s.io", "configmaps", "secrets", "persistentvolumeclaims", "nodes", "pods"],
];

/** The first result waits this long for all kinds. */
const firstResultMs = 1_000;

export const search: Operation<Scope & { readonly text: string }, Found> = async (context, { at, namespace, text }) => {
  const { user, signal } = context;
  const all = (await user.kinds()).filter((kind) => isSaved(user, kind, { namespace, name: "" }));
  const kinds = [
    ...searchedKinds.flatMap((id) => all.filter((kind) => kind.id === id)),
    ...all.filter(({ group }) => group.includes(".") && !group.endsWith(".k8s.io")).slice(0, searchedCustomKindsMax),
  ];
  const tables = kinds.map((kind) => ({ resource: kind.id, table: user.table(kind, namespace, at, signal) }));
  const rankOf = ({ name }: Target): number => (name === text ? 0 : name.startsWith(text) ? 1 : 2);
  await Promise.race([Promise.all(tables.map(({ table }) => table.settled())), sleep(firstResultMs)]);
  await poll(context, { at: undefined, intervalMs: 500 }, async () => {
    const objects: Target[] = [];
    for (const { resource, table } of tables)
      for (const row of table.rows.values())
        if (row.name.includes(text)) objects.push({ resource, namespace: row.namespace, name: row.name });
    return {
      objects: objects.sort((a, b) => rankOf(a) - rankOf(b)).slice(0, searchResultsMax),
      isComplete: tables.every(({ table }) => table.remaining === 0 && table.error === undefined),
    };
  });
};
