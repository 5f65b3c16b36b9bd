// Limits of keelson-cloud-controller-manager.

/** One reconcile, with all its calls to the cloud. After this it counts as failed, and its worker moves on. */
export const reconcileTimeoutMs = 60_000;
/** Keys that a controller reconciles at the same time, unless a flag sets the number, and the most that one may set. */
export const workersCount = 4;
export const workersMax = 1_000;
export const retryBaseMs = 500;
export const retryMaxMs = 60_000;
/** How often a load balancer is compared with its Service although neither changed. */
export const loadBalancerResyncMs = 300_000;
