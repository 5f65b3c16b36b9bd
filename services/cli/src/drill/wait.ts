// The one way in which a drill waits: it ends at its limit or at an interrupt, even while a call hangs.
import { setTimeout as sleep } from "node:timers/promises";
import { messageOfAppError } from "@keelson/base";

/** Resolves with what is still missing, or with undefined when nothing is. An AppError counts as its message. */
export type Check = () => Promise<string | undefined>;

/** Repeats `check` until nothing is missing. Once `signal` aborts, it resolves with what was missing last. */
export async function waitFor(
  check: Check,
  { signal, everyMs }: { readonly signal: AbortSignal; readonly everyMs: number },
): Promise<string | undefined> {
  let missing = "no answer";
  const aborted = Promise.withResolvers<string>();
  const onAbort = (): void => aborted.resolve(missing);
  signal.addEventListener("abort", onAbort);
  try {
    while (!signal.aborted) {
      const found = await Promise.race([check().catch(messageOfAppError), aborted.promise]);
      if (found === undefined) return undefined;
      missing = found;
      await sleep(everyMs);
    }
    return missing;
  } finally {
    signal.removeEventListener("abort", onAbort);
  }
}
