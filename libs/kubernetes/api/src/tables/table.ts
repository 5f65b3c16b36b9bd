// Tables: the rows `kubectl get` prints, made by the server. Kinds without a printer of their own show name and age.
import { builtinStrategies } from "../groups/builtin-strategies.ts";
import type { Kind } from "../kinds/kind.ts";
import type { KubeObject } from "../object/kube-object.ts";
import {
  ageOf,
  nameOf,
  printer,
  type AnyPrinter,
  type Cell,
  type Column,
  type Row,
  type RowCondition,
} from "./printer.ts";

export type TableRow = {
  readonly cells: readonly Cell[];
  readonly conditions?: readonly RowCondition[];
  readonly object?: unknown;
};
export type TableColumns = { readonly columnDefinitions: readonly Column[]; readonly rows: readonly TableRow[] };

export type TableFormOptions = {
  /** Wall clock, for ages. */
  readonly nowMs: number;
  /** What each row includes besides its cells: nothing, the metadata, or the whole object. */
  readonly includeObject: "None" | "Metadata" | "Object";
  /** A printer for kinds that have none built in (custom resources). */
  readonly printer?: AnyPrinter | undefined;
};

const plainPrinter = printer(["Name", "Age"], (object, nowMs) => [nameOf(object), ageOf(object, nowMs)]);

/** Columns and rows for objects of a kind, in their order. */
export function tableOf(
  kind: Pick<Kind, "definition">,
  objects: readonly KubeObject[],
  options: TableFormOptions,
): TableColumns {
  const chosen = options.printer ?? builtinStrategies[kind.definition ?? ""]?.printer ?? plainPrinter;
  return {
    columnDefinitions: chosen.columns,
    rows: objects.map((object) => rowOf(chosen.row(object, options.nowMs, objects), object, options)),
  };
}

/** Whether a table of this kind can be made row by row. */
export function hasIndependentRows(kind: Pick<Kind, "definition">): boolean {
  return builtinStrategies[kind.definition ?? ""]?.printer?.comparesRows !== true;
}

function rowOf({ cells, conditions }: Row, object: KubeObject, { includeObject }: TableFormOptions): TableRow {
  const beside =
    includeObject === "None"
      ? undefined
      : includeObject === "Object"
        ? object
        : { kind: "PartialObjectMetadata", apiVersion: "meta.k8s.io/v1", metadata: object.metadata };
  return {
    cells,
    ...(conditions === undefined ? {} : { conditions }),
    ...(beside === undefined ? {} : { object: beside }),
  };
}
