// The rows of one kind as the API server prints them, listed page by page and then kept current by a watch. A table
// of a past revision is only listed. Rows keep no spec and no annotations.
import { setTimeout as sleep } from "node:timers/promises";
import {
  controllerReference,
  type JsonObject,
  type JsonValue,
  type Labels,
  listAt,
  objectAt,
  textAt,
} from "@keelson/api";
import { backoffMs } from "@keelson/base";
import { ApiError, hasStatus, withQuery } from "@keelson/control";
import { firstPageRows, pageRows, restartPauseMsMax, retryMs, watchSeconds } from "../limits.ts";
import type { Api } from "./api.ts";
import { isAgeColumn, parseAge, textOfCell } from "./cells.ts";
import { type Health, healthOfRow } from "./health.ts";
import { atRevision, type KindInfo, pathOf } from "./kinds.ts";

/** The cells of an `isAge` column count the time since something. */
export type Column = { readonly name: string; readonly isWide: boolean; readonly isAge: boolean };

export type Row = {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly cells: readonly string[];
  /** For each cell that counts time, by its index: since when. It is as precise as the cell was. */
  readonly sinceMs?: Readonly<Record<number, number>>;
  readonly health: Health;
  readonly createdMs: number;
  /** When the grace period of its deletion ends. */
  readonly deletionMs: number | undefined;
  readonly labels: Labels;
  /** The reference to its controller, or else to its first owner. */
  readonly owner: JsonValue | undefined;
};

export type TableSource = {
  readonly api: Api;
  readonly kind: KindInfo;
  readonly namespace: string;
  readonly at: number | undefined;
  /** Throws if the user's tables hold too many rows. */
  readonly checkSize: () => void;
};

const accept = "application/json;as=Table;v=v1;g=meta.k8s.io";

export class Table {
  columns: readonly Column[] = [];
  /** By `namespace/name`. */
  rows = new Map<string, Row>();
  /** Rows that the server has announced and not sent yet. Undefined before the first page. */
  remaining: number | undefined;
  /** The last failure, until a request succeeds again. */
  error: unknown;
  /** Increases with every change. */
  version = 0;
  readonly #source: TableSource;
  readonly #stop = new AbortController();
  /** Ends the present watch. */
  #watching = new AbortController();
  #changed = Promise.withResolvers<void>();

  constructor(source: TableSource) {
    this.#source = source;
    void this.#run();
  }

  /** Resolves at the next change. */
  get changed(): Promise<void> {
    return this.#changed.promise;
  }

  /** Resolves once it is listed whole, has failed, or was closed. */
  async settled(): Promise<void> {
    while (this.remaining !== 0 && this.error === undefined && !this.#stop.signal.aborted) await this.changed;
  }

  cell(row: Row, column: string): string {
    return row.cells[this.columns.findIndex(({ name }) => name === column)] ?? "";
  }

  /** Continues with a new watch. */
  resume(): void {
    this.#watching.abort();
  }

  close(): void {
    this.#stop.abort();
    this.#watching.abort();
    this.#notify();
  }

  async #run(): Promise<void> {
    let revision: string | undefined;
    for (let failures = 0; !this.#stop.signal.aborted;) {
      try {
        revision ??= await this.#list();
        if (this.#source.at !== undefined || this.#stop.signal.aborted) return;
        await this.#watch(revision, (seen) => {
          [revision, failures] = [seen, 0];
        });
        failures = 0;
      } catch (error) {
        if (hasStatus(error, 401, 403, 404, 410)) revision = undefined;
        // A user who has lost a permission must not go on seeing what it allowed.
        if (hasStatus(error, 401, 403, 404)) [this.rows, this.remaining] = [new Map(), undefined];
        // A watch that broke once, as when an API server restarts, is resumed without a word.
        if (failures > 0 || this.remaining !== 0) this.error = error;
        this.#notify();
        await sleep(backoffMs(++failures, retryMs / 8, restartPauseMsMax), undefined, { ref: false });
      }
    }
  }

  /** The first list shows page by page. A later one replaces the rows when it is complete. */
  async #list(): Promise<string> {
    const { api, kind, namespace, at, checkSize } = this.#source;
    const isFirst = this.remaining !== 0;
    const rows = new Map<string, Row>();
    let query: Record<string, string | number> = { limit: firstPageRows, ...atRevision(at) };
    for (;;) {
      const page = await api.get(pathOf(kind, namespace), query, { accept });
      for (const row of this.#rowsOf(page)) rows.set(keyOf(row), row);
      const token = this.#stop.signal.aborted ? "" : textAt(page, "metadata", "continue");
      if (isFirst || token === "") {
        const remaining = token === "" ? 0 : Number(textAt(page, "metadata", "remainingItemCount")) || 1;
        [this.rows, this.remaining, this.error] = [rows, remaining, undefined];
        this.#notify();
      }
      if (token === "") return textAt(page, "metadata", "resourceVersion");
      checkSize();
      query = { limit: pageRows, continue: token };
    }
  }

  async #watch(resourceVersion: string, onRevision: (revision: string) => void): Promise<void> {
    const { api, kind, namespace } = this.#source;
    // After a failure, a short watch shows soon that the server answers again.
    const timeoutSeconds = this.error === undefined ? watchSeconds : 1;
    const query = { watch: true, allowWatchBookmarks: true, timeoutSeconds, resourceVersion };
    const { signal } = (this.#watching = new AbortController());
    for await (const lines of api.lines(withQuery(pathOf(kind, namespace), query), signal, { accept })) {
      for (const line of lines.filter((one) => one !== "")) {
        const { type, object } = JSON.parse(line) as { type: string; object: JsonObject };
        if (type === "ERROR") throw new ApiError({ code: Number(textAt(object, "code")), body: object });
        for (const row of type === "BOOKMARK" ? [] : this.#rowsOf(object)) {
          if (type === "DELETED") this.rows.delete(keyOf(row));
          else this.rows.set(keyOf(row), row);
        }
        const revision = textAt(object, "metadata", "resourceVersion");
        if (revision !== "") onRevision(revision);
      }
      this.#notify();
    }
    this.error = undefined;
    this.#notify();
  }

  #rowsOf(table: JsonObject): readonly Row[] {
    const definitions = listAt(table, "columnDefinitions");
    if (definitions.length > 0)
      this.columns = definitions.map((one) => ({
        name: textAt(one, "name"),
        isWide: Number(textAt(one, "priority")) > 0,
        isAge: isAgeColumn(one),
      }));
    const indexes = new Map(this.columns.map(({ name }, index) => [name, index]));
    return listAt(table, "rows").map((row) => {
      const object = objectAt(row, "object");
      const metadata = objectAt(object, "metadata");
      const cells = listAt(row, "cells").map(textOfCell);
      const cell = (column: string): string => cells[indexes.get(column) ?? -1] ?? "";
      const isRunningJob = this.#source.kind.id === "jobs.batch" && cell("Status") === "Running";
      const times = this.columns.flatMap(({ name, isAge }, index) => {
        const ageMs = isAge || (isRunningJob && name === "Duration") ? parseAge(cell(name)) : undefined;
        return ageMs === undefined ? [] : [[index, Date.now() - ageMs] as const];
      });
      return {
        namespace: textAt(metadata, "namespace"),
        name: textAt(metadata, "name"),
        uid: textAt(metadata, "uid"),
        cells,
        ...(times.length > 0 && { sinceMs: Object.fromEntries(times) }),
        health: healthOfRow(this.#source.kind.id, cell),
        createdMs: Date.parse(textAt(metadata, "creationTimestamp")),
        deletionMs: Date.parse(textAt(metadata, "deletionTimestamp")) || undefined,
        labels: objectAt(metadata, "labels") as Labels,
        owner: controllerReference(object) ?? listAt(metadata, "ownerReferences")[0],
      };
    });
  }

  #notify(): void {
    this.version++;
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }
}

function keyOf({ namespace, name }: Row): string {
  return `${namespace}/${name}`;
}
