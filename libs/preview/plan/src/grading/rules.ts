// All rules, in the order in which they are asked: harms, then proofs that a difference is harmless, and last the rules that only
// explain why it is not known.
import { compareGrades } from "../grades.ts";
import type { Rule } from "./rule.ts";
import { accessRules } from "./rules/access.ts";
import { chartVersionRules } from "./rules/chart-versions.ts";
import { classRules } from "./rules/classes.ts";
import { configurationRules } from "./rules/configuration.ts";
import { containerRules } from "./rules/containers.ts";
import { extensionRules } from "./rules/extensions.ts";
import { findingRules } from "./rules/findings.ts";
import { installationRules } from "./rules/installations.ts";
import { lifecycleRules } from "./rules/lifecycle.ts";
import { metadataRules } from "./rules/metadata.ts";
import { podRules } from "./rules/pods.ts";
import { policyRules } from "./rules/policies.ts";
import { renderedChartRules } from "./rules/rendered-charts.ts";
import { routeRules } from "./rules/routes.ts";
import { serviceRules } from "./rules/services.ts";
import { storageRules } from "./rules/storage.ts";
import { workloadRules } from "./rules/workloads.ts";

const all = [
  findingRules,
  podRules,
  storageRules,
  metadataRules,
  lifecycleRules,
  workloadRules,
  containerRules,
  configurationRules,
  serviceRules,
  routeRules,
  policyRules,
  accessRules,
  classRules,
  extensionRules,
  installationRules,
  chartVersionRules,
  renderedChartRules,
].flat();

/** The rules by which a plan is graded. */
export const rules: readonly Rule[] = [
  ...all.filter(({ grade }) => grade !== "unknown").sort((a, b) => compareGrades(a.grade, b.grade)),
  ...all.filter(({ grade }) => grade === "unknown"),
];
