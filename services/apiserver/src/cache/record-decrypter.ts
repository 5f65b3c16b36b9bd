// Decrypts event log records, in order, before they enter the cache. Later records wait only if a key must be fetched.
import { AppError, messageOf } from "@keelson/base";
import type { Logger, Scope } from "@keelson/ports";
import type { RevisionRecord } from "@keelson/wire";
import { decryptRecord } from "../encryption/encrypted-store.ts";
import type { Transformer } from "../encryption/transformer.ts";
import { decryptRetryMs } from "../limits.ts";
import type { WatchCache } from "./watch-cache.ts";

export function decryptInto(
  cache: WatchCache,
  transformer: Transformer,
  { scope, logger }: { readonly scope: Scope; readonly logger: Logger },
): (record: RevisionRecord) => void {
  const waiting: RevisionRecord[] = [];
  // After a snapshot the log restarts at the cache's revision, so a queued record may arrive twice.
  const apply = (record: RevisionRecord): void => {
    if (record.revision > cache.revision) cache.apply(record);
  };
  const work = async (own: Scope): Promise<void> => {
    while (!own.stopped) {
      const [next] = waiting;
      if (next === undefined) return;
      try {
        apply(await decryptRecord(transformer, next));
        waiting.shift();
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        if (!error.retryable) {
          apply(next); // stays encrypted, and fails when it is read
          waiting.shift();
          continue;
        }
        logger.log("warn", "a stored value cannot be decrypted yet", { cause: messageOf(error) });
        await own.sleep(decryptRetryMs);
      }
    }
  };
  return (record) => {
    if (waiting.length === 0) {
      const decrypted = decryptRecord(transformer, record);
      if (!(decrypted instanceof Promise)) return apply(decrypted);
      decrypted.catch(() => undefined); // retried below, where errors are handled
    }
    waiting.push(record);
    if (waiting.length === 1) scope.run("encrypted values", work);
  };
}
