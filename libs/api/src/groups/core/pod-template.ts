// The strategy of PodTemplate.
import type { PodTemplate } from "../../gen/core-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer } from "../../tables/printer.ts";
import { formatLabels, templateCells } from "../../tables/template-cells.ts";
import { defaultTemplate } from "./pod/defaults.ts";
import { validateTemplate } from "./pod/spec.ts";

const podTemplatePrinter = printer<PodTemplate>(["Name", "Containers", "Images", "Pod Labels"], (template) => [
  nameOf(template),
  ...templateCells(template.template),
  formatLabels(template.template?.metadata?.labels),
]);

export const podTemplateStrategy = defineStrategy<PodTemplate>({
  hasGeneration: true,
  defaults: ({ template }) => defaultTemplate(template),
  validate: (object, problems) => validateTemplate(object.template, problems.at("template")),
  printer: podTemplatePrinter,
});
