// Bounds on what is read from the history for a list of incidents.

/** Older incidents are listed without what the history adds. */
export const detailedIncidentsMax = 20;
export const machinesReadMax = 20;
export const workloadsReadMax = 50;
export const recordsPerWorkloadMax = 500;
export const eventsReadMax = 10_000;
/** The cluster has done what it can within this time. Pods that tolerate a lost node are evicted after five minutes. */
export const reactionMsMax = 15 * 60_000;
export const actionsShownMax = 12;
export const readsAtOnce = 4;

/** The pods of a machine are read as of this long before it failed, since its start is only known so well. */
export const beforeIncidentMs = 2_000;
/** A workload's status, or an Event, this soon after an incident's end still belongs to it. */
export const afterIncidentMs = 15_000;
/** `keelson why` names the incidents of this time. */
export const recentMs = 24 * 3_600_000;
