// The backup file format of earlier releases: a header block, the dump, zero padding to a whole block, and the SHA-256
// of all that. Its size modulo 512 is therefore 32, which `etcdctl snapshot save` checks. The caller computes the
// digest.
import { equalBytes, utf8 } from "@keelson/base";
import type { StateDump } from "./contract.ts";

export const snapshotBlockBytes = 512;
export const snapshotDigestBytes = 32;

const title = utf8("keelson store snapshot 1\n");

/** Everything before the digest. Must be consumed to the end or ended, as the dump itself. */
export function* snapshotParts(dump: StateDump): Generator<Uint8Array, void> {
  const block = new Uint8Array(snapshotBlockBytes);
  block.set(title);
  yield block;
  let bytes = 0;
  for (const chunk of dump.chunks) {
    bytes += chunk.length;
    yield chunk;
  }
  const past = bytes % snapshotBlockBytes;
  if (past > 0) yield new Uint8Array(snapshotBlockBytes - past);
}

/** True when `block`, the first block of a file, is this format's header. */
export function isSnapshotBlock(block: Uint8Array): boolean {
  return block.length === snapshotBlockBytes && equalBytes(block.subarray(0, title.length), title);
}
