// The limits of `keelson why --from`. Sizes count bytes after decompression.

/** A dump is rejected if more than this would have to be read or unpacked. */
export const dumpBytesMax = 4 * 2 ** 30;
/** A dump with more files and folders is rejected. */
export const dumpFilesMax = 100_000;
/** A dump with more objects is rejected. */
export const dumpObjectsMax = 500_000;
/** A larger file of objects is reported as not read. */
export const fileBytesMax = 256 * 2 ** 20;
/** So is one that takes more than this share of a container's memory. Its bytes are held twice while it is read. */
export const fileShareOfMemoryMax = 0.25;
/** A dump is rejected once its objects fill this share of the heap. The rules need the rest. */
export const heapShareMax = 0.6;
/** V8's young generation has at most this size. */
export const youngBytesMax = 192 * 2 ** 20;
/** This much of a file is read to tell whether it has objects, if its name does not. */
export const sniffedBytes = 1_024;
/** A longer YAML document is reported as not read. The items of a list count one by one. */
export const yamlLengthMax = 8 * 2 ** 20;
/** An object whose fields are nested deeper is reported as not read. */
export const objectDepthMax = 200;
/** Collecting a dump may take this long. A Lease that was renewed earlier tells nothing about its time. */
export const collectionMsMax = 1_800_000;
/** A dump without heartbeats is taken to be made this long after its latest timestamp. */
export const assumedDelayMs = 300_000;
