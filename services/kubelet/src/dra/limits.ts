// Bounds of the kubelet's part in dynamic resource allocation.

/** For one call to a driver. */
export const driverTimeoutMs = 45_000;
/** How often claims that no pod uses are looked for, and how long to wait after failing to unprepare one. */
export const unpreparePollMs = 1_000;
export const unprepareRetryMs = 10_000;
/** A driver that is gone for this long loses its ResourceSlices. An upgrade takes less. */
export const sliceRemovalDelayMs = 30_000;
