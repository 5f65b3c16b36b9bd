// The ledger, for `keelson chaos drill` and for Keelson's own tests.
export type { LedgerChange, LedgerFinding, LedgerRequest, LedgerVerdict } from "./ledger/contract.ts";
export { Ledger, type LedgerOptions } from "./ledger/ledger.ts";
export { changeOfRecord, readChanges } from "./ledger/read-changes.ts";
export { type WorkloadName, workloadNames } from "./ledger/workloads/catalogue.ts";
