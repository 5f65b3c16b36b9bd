// The pace at which a control plane watches the store's members, and the lease of the reporter.

export const probeEveryMs = 2_000;
/** For a member that is not up, so that its return is dated well. */
export const probeAgainMs = 700;
export const probeCall = { timeoutMs: 2_000 } as const;
/** For a member that has missed a probe. A new connection takes a busy machine longer, which must not look like a stall. */
export const patientCall = { timeoutMs: 7_000 } as const;
/** While all members are voters and up. Otherwise the list is read after each probe, since one may have left or been promoted. */
export const memberListEveryMs = 10_000;

export const reporterLeaseSeconds = 5;
/** A control plane whose calls to the store have failed for this long keeps the log by itself. */
export const sharingFailsAfterMs = 4_000;
/** A control plane with a wrong clock leaves the lease to the others for this long. */
export const yieldMs = 4_000;

export const listNodesAgainMs = 1_000;
/** A store that has written nothing for this long before the agent started was down, and not just restarted. */
export const blackoutMsMin = 10_000;
/** A new member has this long to see its first leader. */
export const firstQuorumMs = 120_000;
/** Other nodes have missed a node for about this long when its Node says so. */
export const suspicionMs = 3_000;
/** The controller manager's default. Without witnesses, a node has been silent for this long when it becomes Unknown. */
export const nodeMonitorGraceMs = 50_000;
