// The strategy of DeviceTaintRule.
import type { DeviceTaintRule } from "../../gen/resource-v1.ts";
import { clientMetadata } from "../../strategies/status-update.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer, since } from "../../tables/printer.ts";
import { validateStatusConditions } from "../../validation/conditions.ts";
import { dnsLabelProblems } from "../../validation/names.ts";
import { validateDriverName, validatePoolName, validateTaint } from "./device-rules.ts";

const conditionsMax = 8;

const deviceTaintRulePrinter = printer<DeviceTaintRule>(
  ["Name", "Key", "Value", "Effect", "TimeAdded", "Age"],
  (rule, nowMs) => {
    const { key, value = "", effect, timeAdded } = rule.spec.taint;
    const added = timeAdded === undefined ? "" : since(timeAdded, nowMs);
    return [nameOf(rule), key, value, effect, added, ageOf(rule, nowMs)];
  },
);

export const deviceTaintRuleStrategy = defineStrategy<DeviceTaintRule>({
  hasGeneration: true,
  onCreate({ metadata, spec }) {
    if (spec?.taint !== undefined) spec.taint.timeAdded ??= metadata.creationTimestamp;
  },
  validate({ spec: { deviceSelector: { driver, pool, device } = {}, taint } }, problems) {
    const at = problems.at("spec").at("deviceSelector");
    if (driver !== undefined) validateDriverName(driver, at.at("driver"));
    if (pool !== undefined) validatePoolName(pool, at.at("pool"));
    at.at("device").optionalText(device, dnsLabelProblems);
    validateTaint(taint, problems.at("spec").at("taint"));
  },
  validateStatus({ status: { conditions = [] } = {} }, _old, problems) {
    const at = problems.at("status").at("conditions");
    if (conditions.length > conditionsMax) at.tooMany(conditions.length, conditionsMax);
    validateStatusConditions(conditions, at);
  },
  statusKeeps: clientMetadata,
  printer: deviceTaintRulePrinter,
});
