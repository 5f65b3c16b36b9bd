// Limits on untrusted input. Each comment says what happens at the limit.

/** Nesting depth of JSON and YAML bodies; deeper ones are rejected as malformed. */
export const jsonDepthMax = 200;
/** Unknown and duplicate fields reported in one response; the rest are omitted. */
export const strictProblemsMax = 100;
/**
 * Characters of a YAML body that is not JSON, since parsing it blocks the event loop. A longer one is rejected as
 * malformed.
 */
export const yamlLengthMax = 1024 * 1024;
/** Aliases that a YAML body may expand; with more it is rejected as malformed. */
export const yamlAliasesMax = 100;
/** Values that all aliases of a YAML body may repeat in total; with more it is rejected as malformed. */
export const yamlAliasedNodesMax = 100_000;
/** Operations in one JSON patch; more are rejected (413). */
export const jsonPatchOperationsMax = 10_000;
/** Bytes that the copy operations of one JSON patch may add; more are rejected (413). */
export const jsonPatchCopyBytesMax = 3 * 1024 * 1024;
/** Problems listed in one Invalid response; validation stops collecting after that. */
export const validationProblemsMax = 200;
/** Warnings about one pod or template; the rest are omitted. */
export const warningsMax = 100;
