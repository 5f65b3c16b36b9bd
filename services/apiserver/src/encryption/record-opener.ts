// Opens the event log's records on their way into the cache, in their order. Only a value whose key has to be asked for
// makes the others wait.
import { AppError, messageOf } from "@keelson/base";
import type { Logger, Scope } from "@keelson/ports";
import type { RevisionRecord } from "@keelson/wire";
import type { WatchCache } from "../cache/watch-cache.ts";
import { sealedRetryMs } from "../limits.ts";
import { openRecord } from "./encrypted-store.ts";
import type { Vault } from "./vault.ts";

export function openInto(
  cache: WatchCache,
  vault: Vault,
  { scope, logger }: { readonly scope: Scope; readonly logger: Logger },
): (record: RevisionRecord) => void {
  const waiting: RevisionRecord[] = [];
  // After a snapshot the log begins anew where the cache is: what waited from before may come twice.
  const apply = (record: RevisionRecord): void => {
    if (record.revision > cache.revision) cache.apply(record);
  };
  const work = async (own: Scope): Promise<void> => {
    while (!own.stopped) {
      const [next] = waiting;
      if (next === undefined) return;
      try {
        apply(await openRecord(vault, next));
        waiting.shift();
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        if (!error.retryable) {
          apply(next); // stays sealed, and is refused where it is read
          waiting.shift();
          continue;
        }
        logger.log("warn", "a stored value cannot be decrypted yet", { cause: messageOf(error) });
        await own.sleep(sealedRetryMs);
      }
    }
  };
  return (record) => {
    if (waiting.length === 0) {
      const opened = openRecord(vault, record);
      if (!(opened instanceof Promise)) return apply(opened);
      opened.catch(() => undefined); // asked again below, where failures are dealt with
    }
    waiting.push(record);
    if (waiting.length === 1) scope.run("encrypted values", work);
  };
}
