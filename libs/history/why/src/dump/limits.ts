// Limits on the contents of a dump, and what is assumed about its time.

/** A dump with more objects is rejected. */
export const dumpObjectsMax = 500_000;
/** A longer YAML document is reported as not read. The items of a list count one by one. */
export const yamlLengthMax = 8 * 2 ** 20;
/** An object whose fields are nested deeper is reported as not read. */
export const objectDepthMax = 200;
/** Collecting a dump may take this long. A Lease that was renewed earlier tells nothing about its time. */
export const collectionMsMax = 1_800_000;
/** A dump without heartbeats is taken to be made this long after its latest timestamp. */
export const assumedDelayMs = 300_000;
