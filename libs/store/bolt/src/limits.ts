// The limits of the bbolt files that this package reads and writes.

/** The page size of written files. Files with other page sizes can be read. */
export const pageBytes = 4096;

/** The range of page sizes that a file may declare. */
export const pageBytesMin = 1024;
export const pageBytesMax = 16 * 1024 * 1024;

/**
 * A node is closed once its rows reach this size, and then spans as many pages as it needs (overflow). The rest of its
 * last page is wasted, so larger nodes waste less.
 */
export const pageFillBytes = 64 * 1024;

/** The longest key that can be written. A branch must hold several keys, or the tree would never converge. */
export const keyBytesMax = pageFillBytes / 4;

/** The maximum depth of a tree that is read. Real trees have at most five levels. */
export const treeDepthMax = 32;
