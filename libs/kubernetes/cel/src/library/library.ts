// The functions and type names of Kubernetes' CEL environment. The tables are built when the first expression is compiled.
import {
  dynType,
  intType,
  listOf,
  mapOf,
  namedType,
  optionalOf,
  type StaticType,
  typeOf,
} from "../check/static-type.ts";
import { TypeValue, type Value } from "../runtime/value.ts";
import { addresses } from "./addresses.ts";
import { authorizer } from "./authorizer.ts";
import { calendar } from "./calendar.ts";
import { conversions } from "./conversions.ts";
import { formats } from "./formats.ts";
import { lists } from "./lists.ts";
import { operators } from "./operators.ts";
import { optionals } from "./optionals.ts";
import type { Overload } from "./overload.ts";
import { quantities } from "./quantities.ts";
import { regex } from "./regex.ts";
import { semver } from "./semver.ts";
import { storedOnly } from "./stored-only.ts";
import { strings } from "./strings.ts";
import { urls } from "./urls.ts";

const parts = [
  operators,
  conversions,
  calendar,
  optionals,
  strings,
  regex,
  lists,
  quantities,
  addresses,
  urls,
  semver,
  formats,
  authorizer,
];

const tables = new Map<boolean, ReadonlyMap<string, readonly Overload[]>>();

/** The overloads of the function `name`. */
export function overloadsOf(name: string, { isNew }: { readonly isNew: boolean }): readonly Overload[] | undefined {
  let table = tables.get(isNew);
  if (table === undefined) {
    const overloads = (isNew ? parts : [...parts, storedOnly]).flatMap((part) => part());
    table = Map.groupBy(overloads, (overload) => overload.name);
    tables.set(isNew, table);
  }
  return table.get(name);
}

type Constant = { readonly type: StaticType; readonly constant: Value };

const constants: ReadonlyMap<string, Constant> = new Map<string, Constant>([
  ...[
    ..."bool bytes double duration int null string timestamp uint net.IP net.CIDR".split(" ").map(namedType),
    listOf(dynType),
    mapOf(dynType, dynType),
    optionalOf(dynType),
    { kind: "type", name: "type", params: [] } as const,
  ].map((type) => [type.name, { type: typeOf(type), constant: new TypeValue(type.name) }] as const),
  ["google.protobuf.NullValue.NULL_VALUE", { type: intType, constant: 0n }],
]);

/** The type or enum value that `name` denotes. */
export function constantOf(name: string): Constant | undefined {
  return constants.get(name);
}
