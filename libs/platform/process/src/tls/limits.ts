// The intervals of certificate reloading and of expiry warnings.

/** How often the TLS files are checked. New connections use the changed files. */
export const tlsReloadMs = 2_000;

/** A certificate that expires within this time causes a warning, once per interval. */
export const certificateWarningMs = 14 * 24 * 3_600_000;
export const certificateWarningIntervalMs = 12 * 3_600_000;
