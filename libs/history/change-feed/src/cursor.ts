// A position in the change feed, and its text form. Users store cursors, so every release must read this format.
import { AppError, decodeBase64Loose, encodeBase64Url, fnv64, utf8 } from "@keelson/base";

export type Position = {
  /** The store's lineage ID. Revisions of different lineages are unrelated. */
  readonly lineage: string;
  /** The fingerprint of what the feed includes. */
  readonly scope: string;
  readonly revision: number;
  readonly isInSnapshot: boolean;
  /**
   * The last key that was sent of the snapshot at `revision`, or of the changes of `revision`. It is empty before a
   * snapshot's first object, and after a revision's last change.
   */
  readonly key: Uint8Array;
};

const cursorPattern = /^1\.([\da-f]+)\.([\da-f]+)\.(\d{1,15})\.([sc])([\w-]*)$/;

export function formatCursor({ lineage, scope, revision, isInSnapshot, key }: Position): string {
  return `1.${lineage}.${scope}.${revision}.${isInSnapshot ? "s" : "c"}${key.length === 0 ? "" : encodeBase64Url(key)}`;
}

/** Returns undefined if the text is not a cursor. */
export function parseCursor(cursor: string): Position | undefined {
  const [, lineage, scope, revision, phase, encodedKey = ""] = cursorPattern.exec(cursor) ?? [];
  const key = decodeBase64Loose(encodedKey);
  if (lineage === undefined || scope === undefined || key === undefined) return undefined;
  return { lineage, scope, revision: Number(revision), isInSnapshot: phase === "s", key };
}

/** Returns undefined for the empty cursor, with which a feed starts. Throws AppError `history.bad-request`. */
export function resumePosition(cursor: string): Position | undefined {
  const position = parseCursor(cursor);
  if (position === undefined && cursor !== "")
    throw new AppError("history.bad-request", "the cursor is not one that the change feed has sent");
  return position;
}

/** The fingerprint of a feed's settings. Their order and repetitions do not count. */
export function scopeFingerprint(settings: readonly string[]): string {
  return fnv64(utf8(JSON.stringify([...new Set(settings)].toSorted()))).toString(16);
}
