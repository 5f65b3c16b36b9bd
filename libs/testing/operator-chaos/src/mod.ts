// `keelson chaos operator`: finds the faults under which an operator leaves a cluster in another state than without.
export { parseIgnoreRule } from "./compare/ignore.ts";
export { faultClasses, parseFault } from "./faults/fault.ts";
export { findingLines, reportJson, reportLines } from "./report.ts";
export { loadScenario } from "./scenario/scenario.ts";
export type { OperatorTest } from "./test-operator.ts";
export { testOperator } from "./test-operator.ts";
export { chart, type ChartCall, type ChartMark } from "./html/chart.ts";
export { badge, markup, type Markup, page, table } from "./html/page.ts";
export type { LedgerChange, LedgerFinding, LedgerVerdict } from "./ledger/contract.ts";
export { Ledger, type LedgerOptions } from "./ledger/ledger.ts";
export { changeOfRecord, readChanges } from "./ledger/read-changes.ts";
export { type WorkloadName, workloadNames } from "./ledger/workloads/catalogue.ts";
