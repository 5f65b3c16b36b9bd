// Limits of CSI volumes.

/** For each call to a driver, as upstream. */
export const callTimeoutMs = 120_000;
/** The pause after a failed step doubles from the first value to the second. */
export const retryMinMs = 500;
export const retryMaxMs = 30_000;
/** The longest pause between checks whether a volume has been attached. */
export const attachPollMaxMs = 3_000;
/** A pod gets an Event when it has waited this long for an attachment. */
export const attachPatienceMs = 120_000;
/** How often a claim in use is checked for a pending expansion. */
export const expansionPollMs = 15_000;
/** How often a volume's usage is measured, and how often it is published again with `requiresRepublish`. */
export const refreshMs = 60_000;
/** How often the Node and the CSINode are compared with the drivers and volumes of this kubelet. */
export const nodeSyncMs = 10_000;
