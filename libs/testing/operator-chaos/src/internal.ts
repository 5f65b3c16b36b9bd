// The ledger and the parts of HTML reports, for `keelson chaos drill`, the chaos scenarios and Keelson's own tests.
export { chart, type ChartCall, type ChartMark } from "./html/chart.ts";
export { badge, markup, type Markup, page, table } from "./html/page.ts";
export type { LedgerChange, LedgerFinding, LedgerRequest, LedgerVerdict } from "./ledger/contract.ts";
export { Ledger, type LedgerOptions } from "./ledger/ledger.ts";
export { changeOfRecord, readChanges } from "./ledger/read-changes.ts";
export { type WorkloadName, workloadNames } from "./ledger/workloads/catalogue.ts";
