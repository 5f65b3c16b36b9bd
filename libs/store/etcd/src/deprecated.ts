// Deprecated aliases and exports that Keelson no longer uses, kept for programs written against earlier releases.
import type { AuthContext } from "./authorize.ts";
import type { StateDump } from "./contract.ts";
import { restoredPosition } from "./new-history.ts";
import { snapshotBlockBytes, snapshotTitle } from "./snapshot-file.ts";

/** @deprecated Use `AuthContext`. */
export type Judgement = AuthContext;
/** @deprecated Use `restoredPosition`. */
export const rebirthPosition = restoredPosition;

/** @deprecated The minimum TTL: 1.5 election timeouts, rounded up to whole seconds. */
export function minLeaseTtlSeconds(electionTimeoutMs: number): number {
  return Math.ceil((electionTimeoutMs * 1.5) / 1000);
}

/** @deprecated The earlier backup format up to its digest. Must be consumed to the end or ended, as the dump itself. */
export function* snapshotParts(dump: StateDump): Generator<Uint8Array, void> {
  const block = new Uint8Array(snapshotBlockBytes);
  block.set(snapshotTitle);
  yield block;
  let bytes = 0;
  for (const chunk of dump.chunks) {
    bytes += chunk.length;
    yield chunk;
  }
  const past = bytes % snapshotBlockBytes;
  if (past > 0) yield new Uint8Array(snapshotBlockBytes - past);
}
