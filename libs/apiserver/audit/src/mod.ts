// Audit logging: policy, events and log formats.
export type { AuditEvent, AuditStage } from "./event.ts";
export { legacyLine, truncated } from "./event.ts";
export { readAuditPolicy, recordingOf } from "./policy.ts";
export { AuditTrail } from "./trail.ts";
