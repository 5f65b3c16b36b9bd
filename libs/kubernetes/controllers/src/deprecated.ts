// Deprecated aliases of renamed exports, kept for programs written against earlier releases.

/** @deprecated Use `splitCidr`. */
export { splitCidr as cutIntoBlocks } from "./nodeipam/blocks.ts";
/** @deprecated Use `NodeSubresource`. */
export type { NodeSubresource as NodeRight } from "./certificates/approving.ts";
