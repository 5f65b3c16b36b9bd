// Limits of the manifests folder.

/** Length of one YAML document; a file with a longer one is reported. The API server takes bodies of up to 3 MiB. */
export const documentLengthMax = 8 * 1024 * 1024;
/** The delay before objects that failed are applied again doubles from the first of these to the second. */
export const retryBaseMs = 1_000;
export const retryMaxMs = 30_000;
/** Longer than the longest timeout of an admission webhook, so that its error is the one that is reported. */
export const applyTimeoutMs = 35_000;
/** Problems that are reported for one file; the others are counted. */
export const problemsPerFileMax = 3;
