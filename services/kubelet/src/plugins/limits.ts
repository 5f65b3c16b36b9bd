// Limits of plug-in registration.

/** How often `plugins_registry/` is scanned. */
export const registryPollMs = 1_000;
/** Levels of directories that are scanned. */
export const registryDepthMax = 3;
/** For each call of the registration handshake. */
export const registrationTimeoutMs = 10_000;
/** The longest pause between attempts to register a plug-in. */
export const registrationRetryMaxMs = 30_000;
