// The time that a revision's cause states. The store's log has no other wall time.
import { text } from "@keelson/base";

/** The field `at`, in ms since 1970. Any client can write it. Inside a JSON string its quotes would be escaped. */
export function causeTimeMs(cause: Uint8Array): number | undefined {
  const digits = /[{,]\s*"at"\s*:\s*(\d{1,15})\s*[,}]/.exec(text(cause))?.[1];
  return digits === undefined ? undefined : Number(digits);
}
