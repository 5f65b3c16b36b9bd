// The time that a revision's cause states. The store's log has no other wall time.
import { text } from "@keelson/base";

/** The field `at`, in ms since 1970. Any client can write it. Inside a JSON string its quotes would be escaped. */
function causeTimeMs(cause: Uint8Array): number | undefined {
  const digits = /[{,]\s*"at"\s*:\s*(\d{1,15})\s*[,}]/.exec(text(cause))?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** What the causes of consecutive revisions say about when one of them was made. */
export type StatedTime = {
  /** The time in its own cause. Some revisions have none, such as the expiry of a lease. */
  readonly ownMs: number | undefined;
  /** That time, or else the time of the next revision that has one: it cannot have been made later. */
  readonly latestMs: number | undefined;
};

/** Returns one entry for each of the revisions, which must be in ascending order. */
export function statedTimes(revisions: readonly { readonly cause: Uint8Array }[]): readonly StatedTime[] {
  let latestMs: number | undefined;
  const backwards = revisions.toReversed().map(({ cause }) => {
    const ownMs = causeTimeMs(cause);
    latestMs = ownMs ?? latestMs;
    return { ownMs, latestMs };
  });
  return backwards.reverse();
}
