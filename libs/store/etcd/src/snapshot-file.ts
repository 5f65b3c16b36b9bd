// The backup file format of earlier releases: a header block, the dump, zero padding to a whole block, and the SHA-256
// of all that. Its size modulo 512 is therefore 32, which `etcdctl snapshot save` checks. The caller computes the
// digest.
import { equalBytes, utf8 } from "@keelson/base";

export const snapshotBlockBytes = 512;
export const snapshotDigestBytes = 32;

const snapshotTitle = utf8("keelson store snapshot 1\n");

/** True when `block`, the first block of a file, is this format's header. */
export function isSnapshotBlock(block: Uint8Array): boolean {
  return block.length === snapshotBlockBytes && equalBytes(block.subarray(0, snapshotTitle.length), snapshotTitle);
}
