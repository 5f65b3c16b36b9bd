// The limits of `keelson why --from`. Sizes count bytes after decompression.

/** A dump is rejected if more than this would have to be read or unpacked. */
export const dumpBytesMax = 4 * 2 ** 30;
/** A dump with more files and folders is rejected. */
export const dumpFilesMax = 100_000;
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
