// Deprecated aliases of renamed exports.
import type { SnapshotHeader } from "./snapshot-header.ts";

/** @deprecated Use `SnapshotHeader`. */
export type Image = SnapshotHeader;
