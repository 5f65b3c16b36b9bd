// The strategy of ControllerRevision.
import type { ControllerRevision } from "../../gen/apps-v1.ts";
import { controllerOf, parseApiVersion } from "../../object/kube-object.ts";
import { isJsonObject } from "../../object/json.ts";
import { resourceId } from "../../plan/resource-type.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, none, printer } from "../../tables/printer.ts";
import type { Problems } from "../../validation/problems.ts";

const controllerRevisionPrinter = printer<ControllerRevision>(
  ["Name", "Controller", "#Revision", "Age"],
  (revision, nowMs) => {
    const owner = controllerOf(revision);
    const group = owner === undefined ? "" : (parseApiVersion(owner.apiVersion)?.group ?? "");
    const controller =
      owner === undefined ? none : `${resourceId({ group, resource: owner.kind.toLowerCase() })}/${owner.name}`;
    return [nameOf(revision), controller, revision.revision, ageOf(revision, nowMs)];
  },
);

export const controllerRevisionStrategy = defineStrategy<ControllerRevision>({
  validate: validateControllerRevision,
  validateCreate({ data }, problems) {
    if (data === undefined) problems.at("data").required("data is mandatory");
    else if (!isJsonObject(data)) problems.at("data").required("data must be a valid JSON object");
  },
  validateUpdate: validateControllerRevisionUpdate,
  printer: controllerRevisionPrinter,
});

function validateControllerRevision(revision: ControllerRevision, problems: Problems): void {
  problems.at("revision").nonNegative(revision.revision);
}

function validateControllerRevisionUpdate(
  revision: ControllerRevision,
  old: ControllerRevision,
  problems: Problems,
): void {
  problems.at("data").immutable(revision.data, old.data);
}
