// The cluster's own problems, their log, its incidents and their notifications. Import it as `@keelson/findings/problems`.
export { type Incident, type IncidentLog, incidentsOf } from "./incidents.ts";
export { holdMs, resendMs } from "./limits.ts";
export { isFromStaleReport, machineConditions, type MachineFacts } from "./machine-conditions.ts";
export { mergeLogs } from "./merge.ts";
export { problemMetrics, prometheusRules } from "./metrics.ts";
export {
  alertmanagerBody,
  type Notice,
  pendingNotices,
  type Receiver,
  webhookBody,
  withDelivered,
} from "./notifications.ts";
export type { ClusterProblem, Condition, Observation, ProblemList, ProblemLog } from "./problem.ts";
export { openProblems } from "./problem.ts";
export { hasQuorum, storeConditions, type StoreRemedies, type VoterState } from "./store-conditions.ts";
export { noTimers, type Timers, track, withQuorumBack } from "./track.ts";
