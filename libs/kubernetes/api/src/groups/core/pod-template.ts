// The strategy of PodTemplate.
import type { PodTemplate } from "../../gen/core-v1.ts";
import { jsonEqual } from "../../object/json.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer } from "../../tables/printer.ts";
import { formatLabels, templateCells } from "../../tables/template-cells.ts";
import { defaultTemplate } from "./pod/defaults.ts";
import { validateTemplate } from "./pod/spec.ts";
import { templateWarnings } from "./pod/warnings.ts";

const podTemplatePrinter = printer<PodTemplate>(["Name", "Containers", "Images", "Pod Labels"], (template) => [
  nameOf(template),
  ...templateCells(template.template),
  formatLabels(template.template?.metadata?.labels),
]);

export const podTemplateStrategy = defineStrategy<PodTemplate>({
  hasGeneration: true,
  defaults: (object) => defaultTemplate((object.template ??= { spec: { containers: [] } })),
  validate: (object, problems) => validateTemplate(object.template, problems.at("template")),
  warnings: ({ template = {} }, old) =>
    jsonEqual(template, old?.template) ? [] : templateWarnings(template, "template."),
  printer: podTemplatePrinter,
});
