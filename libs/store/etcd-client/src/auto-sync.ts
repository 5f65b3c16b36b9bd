// Follows the store's member list, as etcd's clients do with AutoSyncInterval, so that a client which was started with one
// member can fail over to those that joined later.
import { AppError } from "@keelson/base";
import type { Logger, Scope } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import type { Endpoints } from "./endpoints.ts";

export type AutoSyncOptions = { readonly intervalMs: number; readonly logger: Logger };

/** Runs until the scope stops. While no member answers, the last list stays in use. */
export async function autoSync(endpoints: Endpoints, options: AutoSyncOptions, scope: Scope): Promise<void> {
  while (!scope.stopped) {
    try {
      const { members } = await endpoints.unary(etcdserverpb.Cluster.MemberList, {});
      // A learner rejects most requests.
      endpoints.setDiscovered(members.flatMap(({ isLearner, clientURLs }) => (isLearner ? [] : clientURLs)));
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      options.logger.log("debug", "failed to list the store's members", { cause: error.message });
    }
    await scope.sleep(options.intervalMs);
  }
}
