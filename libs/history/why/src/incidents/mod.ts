// What happened to a cluster. The command line and the dashboard import it as `@keelson/why/incidents`.
export { recentMs } from "./limits.ts";
export { type IncidentReport, readIncidents } from "./read-incidents.ts";
export { type IncidentRow, incidentRows, lastingText } from "./wording.ts";
