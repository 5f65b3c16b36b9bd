// The strategy of RuntimeClass.
import type { RuntimeClass } from "../../gen/node-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";

const runtimeClassPrinter = printer<RuntimeClass>(["Name", "Handler", "Age"], (entry, nowMs) => [
  nameOf(entry),
  entry.handler,
  ageOf(entry, nowMs),
]);

export const runtimeClassStrategy = defineStrategy<RuntimeClass>({
  printer: runtimeClassPrinter,
});
