// A list of any kind. The server filters, sorts and counts; the browser gets the rows that it shows.
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import type { Health } from "../cluster/health.ts";
import { requireSaved } from "../cluster/history.ts";
import type { Column, Row } from "../cluster/table.ts";
import { windowRowsMax } from "../limits.ts";
import type { Operation, Scope } from "../operation.ts";
import { type Selection, selectRows } from "./select-rows.ts";

export type Window = { readonly offset: number; readonly count: number };

export type ListRow = Pick<Row, "namespace" | "name" | "cells" | "sinceMs" | "health" | "createdMs">;

export type ListPage = {
  readonly columns: readonly Column[];
  readonly offset: number;
  readonly rows: readonly ListRow[];
  /** Rows that match the filter, of those that are loaded. */
  readonly matching: number;
  readonly loaded: number;
  readonly total: number;
  readonly counts: Partial<Record<Health, number>>;
};

type Parameters = Scope & Selection & { readonly resource: string };

const firstWindow: Window = { offset: 0, count: 60 };
const refreshMs = 200;
/** Selecting rows again takes at most one part in this many of the server's time. */
const refreshCostFactor = 10;

export const list: Operation<Parameters, ListPage, Window> = async (context, parameters) => {
  const { user, signal, emit, warn } = context;
  let [window, scrolled] = [firstWindow, Promise.withResolvers<void>()];
  context.onInput((next) => {
    window = { offset: Math.max(0, next.offset), count: Math.min(next.count, windowRowsMax) };
    scrolled.resolve();
  });
  const kind = await user.kind(parameters.resource);
  requireSaved(user, kind, parameters.namespace);
  const table = user.table(kind, parameters.namespace, parameters.at, signal);
  void once(signal, "abort").then(() => scrolled.resolve());
  let selected = { version: -1, dueMs: 0, ...selectRows([], [], parameters) };
  for (let sent = ""; !signal.aborted;) {
    scrolled = Promise.withResolvers();
    const startMs = performance.now();
    if (selected.version !== table.version && startMs >= selected.dueMs) {
      const rows = selectRows(table.rows.values(), table.columns, parameters);
      const pauseMs = table.remaining === undefined ? 0 : refreshMs + refreshCostFactor * (performance.now() - startMs);
      selected = { ...rows, version: table.version, dueMs: startMs + pauseMs };
    }
    const page: ListPage = {
      columns: table.columns,
      offset: window.offset,
      rows: selected.rows.slice(window.offset, window.offset + window.count).map(listRowOf),
      matching: selected.rows.length,
      loaded: selected.seen,
      total: table.rows.size + (table.remaining ?? 0),
      counts: selected.counts,
    };
    const json = JSON.stringify([page, table.error === undefined]);
    if (json !== sent && table.remaining !== undefined) await emit(page);
    if (table.error !== undefined) warn(table.error);
    sent = json;
    const isBehind = selected.version !== table.version;
    await Promise.race([scrolled.promise, isBehind ? sleep(selected.dueMs - performance.now()) : table.changed]);
  }
};

function listRowOf({ namespace, name, cells, sinceMs, health, createdMs }: Row): ListRow {
  return { namespace, name, cells, ...(sinceMs && { sinceMs }), health, createdMs };
}
