// `keelson chaos operator`: finds the faults under which an operator leaves a cluster in another state than without.
export { parseIgnoreRule } from "./compare/ignore.ts";
export { faultClasses, parseFault } from "./faults/fault.ts";
export { findingLines, reportJson, reportLines } from "./report.ts";
export { loadScenario } from "./scenario/scenario.ts";
export type { OperatorTest } from "./test-operator.ts";
export { testOperator } from "./test-operator.ts";
