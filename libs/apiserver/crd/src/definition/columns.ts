// A CRD's printer columns, which `kubectl get` shows. The default is an Age column.
import {
  type AnyPrinter,
  type Cell,
  type Column,
  type CustomResourceDefinition,
  humanAge,
  isJsonObject,
  type KubeObject,
  parseTime,
} from "@keelson/api";
import { type JsonPath, parseJsonPath, valuesAt } from "../schema/json-path.ts";

type Version = CustomResourceDefinition["spec"]["versions"][number];
type ColumnDefinition = NonNullable<Version["additionalPrinterColumns"]>[number];

const nameColumn: Column = { name: "Name", type: "string", format: "name", description: "", priority: 0 };
const age: ColumnDefinition = { name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp" };

export function printerOf({ additionalPrinterColumns = [] }: Version): AnyPrinter {
  const definitions = additionalPrinterColumns.length === 0 ? [age] : additionalPrinterColumns;
  const paths = definitions.map(({ jsonPath }) => parseJsonPath(jsonPath));
  return {
    columns: [nameColumn, ...definitions.map(columnOf)],
    row: (object, nowMs) => ({
      cells: [
        object.metadata.name ?? "",
        ...definitions.map(({ type }, index) => cellOf(object, { path: paths[index], type, nowMs })),
      ],
    }),
  };
}

function columnOf({ name, type, format = "", description = "", priority = 0 }: ColumnDefinition): Column {
  return { name, type: type as Column["type"], format, description, priority };
}

type CellPlace = { readonly path: JsonPath | undefined; readonly type: string; readonly nowMs: number };

/** Null if the value is missing or does not have the column's type. */
function cellOf(object: KubeObject, { path, type, nowMs }: CellPlace): Cell {
  const [value] = path === undefined ? [] : valuesAt(object, path);
  if (value === undefined || value === null) return null;
  switch (type) {
    case "integer":
      return typeof value === "number" ? Math.trunc(value) : typeof value === "bigint" ? value : null;
    case "number":
      return typeof value === "number" || typeof value === "bigint" ? Number(value) : null;
    case "boolean":
      return typeof value === "boolean" ? value : null;
    case "date": {
      const at = typeof value === "string" ? parseTime(value) : undefined;
      return at === undefined ? "<invalid>" : humanAge(nowMs - at);
    }
    default:
      if (typeof value === "string") return value;
      return Array.isArray(value) || isJsonObject(value) ? JSON.stringify(value) : String(value as number | boolean);
  }
}
