// The strategy of ServiceAccount.
import type { ServiceAccount } from "../../gen/core-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";

const serviceAccountPrinter = printer<ServiceAccount>(["Name", "Age"], (account, nowMs) => [
  nameOf(account),
  ageOf(account, nowMs),
]);

export const serviceAccountStrategy = defineStrategy<ServiceAccount>({
  printer: serviceAccountPrinter,
});
