// Keeps the history's index and RBAC's history current in the background.
import { AppError, messageOf } from "@keelson/base";
import type { Logger, Scope } from "@keelson/ports";
import { historyCatchUpMs } from "../limits.ts";
import type { PastParts } from "../past/past-permissions.ts";

/** A query catches up by itself. This only keeps that short. Runs until the scope stops. */
export async function followHistory(
  { history, pastDecisions }: PastParts,
  logger: Logger,
  scope: Scope,
): Promise<void> {
  while (!scope.stopped) {
    await scope.sleep(historyCatchUpMs);
    if (scope.stopped) return;
    try {
      await pastDecisions.rbac.upTo((await history.catchUp()).revision);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      logger.log("debug", "could not update the history index", { cause: messageOf(error) });
    }
  }
}
