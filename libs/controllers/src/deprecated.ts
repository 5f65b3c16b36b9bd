// Deprecated aliases of renamed exports, kept for programs written against earlier releases.

/** @deprecated Use `splitCidr`. */
export { splitCidr as cutIntoBlocks } from "./nodeipam/blocks.ts";
