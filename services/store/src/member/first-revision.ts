// Members that were restored separately take their first revision from one clock: that of the member whose proposal of a
// lineage ID is applied first. Until then none of them serves a client, so no revision of another recovery is issued again.
import { AppError } from "@keelson/base";
import { recoveryRevision } from "@keelson/etcd";
import { recoveryRevisionBump } from "../limits.ts";
import { lineageIdRetryMs } from "./limits.ts";
import type { StoreNode } from "./store-node.ts";

/** Undefined while this member's clock is behind the data. Another member may have a better one. */
export function proposedFirstRevision({ state, options }: StoreNode): number | undefined {
  try {
    return recoveryRevision(state.revision, { nowMs: options.clock.wallMs() }, recoveryRevisionBump);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return undefined;
  }
}

/** Resolves at once, except after such a restore. It also resolves when the member stops. */
export async function awaitFirstRevision(node: StoreNode): Promise<void> {
  const { state, options } = node;
  const { scope, telemetry } = options;
  if (!state.lineage.awaitsFirstRevision) return;
  if (proposedFirstRevision(node) === undefined)
    telemetry.logger.log(
      "error",
      "the clock does not fit the restored data: correct it, or start a member whose clock is right",
    );
  else telemetry.logger.log("info", "clients are served once most of the restored members run");
  while (state.lineage.awaitsFirstRevision && !scope.stopped) await scope.sleep(lineageIdRetryMs);
}
