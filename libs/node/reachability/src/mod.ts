// The public API of @keelson/reachability.
export { FailureDetector } from "./detector.ts";
export { connectTimeoutMs, roundMs } from "./limits.ts";
export type { SavedPeer, Verdict } from "./peer.ts";
export type { Report, ReportedNode } from "./report.ts";
export {
  AvoidedNodes,
  reachableReason,
  readReport,
  missedNodesPath,
  reportPath,
  reportWaitMs,
  unreachableEventRepeatMs,
  unreachableReason,
} from "./report.ts";
