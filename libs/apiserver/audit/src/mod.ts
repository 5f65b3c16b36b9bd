// Audit logging: policy, events and log formats.
export type { AuditEvent, AuditLevel, AuditObjectRef, AuditStage, AuditStatus, AuditUser } from "./event.ts";
export { legacyLine, truncated } from "./event.ts";
export type { AuditPolicy, Recording } from "./policy.ts";
export { readAuditPolicy, recordingOf } from "./policy.ts";
export type { AuditedRequest } from "./trail.ts";
export { AuditTrail } from "./trail.ts";
