// The strategy of CSINode.
import type { CSINode } from "../../gen/storage-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";

const csiNodePrinter = printer<CSINode>(["Name", "#Drivers", "Age"], (node, nowMs) => [
  nameOf(node),
  node.spec.drivers.length,
  ageOf(node, nowMs),
]);

export const csiNodeStrategy = defineStrategy<CSINode>({
  printer: csiNodePrinter,
});
