// The strategy of CSINode.
import type { CSINode } from "../../gen/storage-v1.ts";
import { jsonEqual } from "../../object/json.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { labelKeyProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { byteLength } from "../../values/byte-length.ts";
import { validateCsiDriverName } from "../core/volume-sources.ts";

const nodeIdBytesMax = 256;

const csiNodePrinter = printer<CSINode>(["Name", "#Drivers", "Age"], (node, nowMs) => [
  nameOf(node),
  node.spec.drivers.length,
  ageOf(node, nowMs),
]);

export const csiNodeStrategy = defineStrategy<CSINode>({
  allowUnconditionalUpdate: false,
  validate: validateCsiNode,
  validateUpdate: validateCsiNodeUpdate,
  printer: csiNodePrinter,
});

function validateCsiNode({ spec }: CSINode, problems: Problems): void {
  const names = new Set<string>();
  problems.at("spec.drivers").each(spec.drivers, ({ name, nodeID, allocatable, topologyKeys }, at) => {
    validateCsiDriverName(name, at.at("name"));
    at.at("name").unique(name, names);
    at.at("nodeID").requiredText(nodeID, (id) =>
      byteLength(id) > nodeIdBytesMax ? [`must be ${nodeIdBytesMax} characters or less`] : [],
    );
    at.at("allocatable.count").nonNegative(allocatable?.count);
    const keys = new Set<string>();
    for (const key of topologyKeys ?? []) {
      at.requiredText(key);
      at.unique(key, keys);
      at.optionalText(key, labelKeyProblems);
    }
  });
}

/** Drivers come and go. Of one that stays, only the number of volumes changes. */
function validateCsiNodeUpdate({ spec }: CSINode, old: CSINode, problems: Problems): void {
  const before = new Map(old.spec.drivers?.map((driver) => [driver.name, driver]));
  for (const driver of spec.drivers ?? []) {
    const was = before.get(driver.name) ?? driver;
    if (driver.nodeID !== was.nodeID || !jsonEqual(driver.topologyKeys ?? [], was.topologyKeys ?? []))
      problems.at("spec.drivers").invalid(driver, "field is immutable");
  }
}
