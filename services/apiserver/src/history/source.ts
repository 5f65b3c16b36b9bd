// Connects libs/apiserver/history to the store, and keeps its index current in the background.
import { AppError, messageOf } from "@keelson/base";
import type { EtcdClient, HistoryClient } from "@keelson/feeds";
import { History } from "@keelson/history";
import type { Logger, Scope } from "@keelson/ports";
import { decryptEvent } from "../encryption/encrypted-store.ts";
import type { Transformer } from "../encryption/transformer.ts";
import { historyCatchUpMs } from "../limits.ts";

/** `store` decrypts what it reads through the etcd API. */
export function createHistory(store: EtcdClient, transformer: Transformer | undefined): History {
  return new History({
    get: (key, options) => store.get(key, options),
    range: (from, end, options) => store.range(from, end, options),
    scan: async (after) => historyClientOf(store).scan(after),
    revisions: async (wanted) => {
      const revisions = await historyClientOf(store).revisions(wanted);
      if (transformer === undefined) return revisions;
      return Promise.all(
        revisions.map(async (revision) => ({
          ...revision,
          events: await Promise.all(revision.events.map((event) => decryptEvent(transformer, event))),
        })),
      );
    },
  });
}

export function historyClientOf({ history }: EtcdClient): HistoryClient {
  if (history === undefined) throw new AppError("store.no-history", "the store records no causes");
  return history;
}

/** A query catches up by itself. This only keeps that short. Runs until the scope stops. */
export async function followHistory(history: History, logger: Logger, scope: Scope): Promise<void> {
  while (!scope.stopped) {
    await scope.sleep(historyCatchUpMs);
    if (scope.stopped) return;
    try {
      await history.catchUp();
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      logger.log("debug", "could not update the history index", { cause: messageOf(error) });
    }
  }
}
