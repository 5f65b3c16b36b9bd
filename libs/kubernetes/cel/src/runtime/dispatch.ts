// Calls a function: picks the overload by the types of the values, and charges its cost before it runs.
import { paramOf, type StaticType } from "../check/static-type.ts";
import type { Overload } from "../library/overload.ts";
import { fail, noSuchOverload } from "./failure.ts";
import type { Meter } from "./meter.ts";
import { isList, typeNameOf, type Value } from "./value.ts";

export function dispatcher(name: string, overloads: readonly Overload[]): (args: Value[], meter: Meter) => Value {
  const isOperator = /^[_!@-]/.test(name);
  // Kubernetes charges one for these if the overload is known only at run time.
  const hasFlatCost = overloads.length > 1 && (isOperator || ["bytes", "sort", "string"].includes(name));
  return (args, meter) => {
    const overload = overloads.find(({ params }) => params.every((param, index) => fits(args[index] ?? null, param)));
    if (overload === undefined) {
      meter.spend(1);
      return isOperator ? noSuchOverload() : fail(`no such overload: ${name}(${args.map(typeNameOf).join(", ")})`);
    }
    const cost = overload.cost?.(...(args as never[]), meter as never) ?? 1;
    meter.spend(hasFlatCost ? 1 : cost);
    if (hasFlatCost) meter.work(cost);
    else if (overload.cost === undefined && typeof args[0] === "string") meter.work(args[0].length / 4);
    return overload.run(...(args as never[]), meter as never);
  };
}

/** Of a list of scalars, only the first item is looked at. */
function fits(value: Value, type: StaticType): boolean {
  if (type.kind === "dyn" || type.kind === "parameter") return true;
  if (type.kind !== "list") return typeNameOf(value) === type.name;
  return isList(value) && (value[0] === undefined || paramOf(type).kind === "list" || fits(value[0], paramOf(type)));
}
