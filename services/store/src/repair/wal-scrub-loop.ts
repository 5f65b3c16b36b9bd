// Repairs the WAL of a running member from its memory: the log goes on in a new segment, the database is committed, and the
// earlier segments are removed. It needs no peer's data.
import { AppError } from "@keelson/base";
import type { Scope } from "@keelson/ports";
import type { WalDamage } from "@keelson/replication";
import type { StoreNode } from "../member/store-node.ts";
import { walScrubMs } from "./limits.ts";

export type WalRepairs = {
  readonly begin: (damage: WalDamage) => Promise<void>;
  readonly record: (damage: WalDamage) => Promise<void>;
};

/** Runs until the scope stops. */
export async function scrubWal({ group, options }: StoreNode, scope: Scope, repairs: WalRepairs): Promise<void> {
  for (await scope.sleep(walScrubMs); !scope.stopped; await scope.sleep(walScrubMs)) {
    try {
      const damage = await group.checkLog();
      if (damage === undefined) continue;
      await repairs.begin(damage);
      if (await group.purgeLog()) await repairs.record(damage);
    } catch (error) {
      // For example, the process is out of file descriptors.
      if (error instanceof AppError && error.code.startsWith("disk."))
        options.telemetry.logger.log("warn", "could not check the WAL", { cause: error });
      else return options.onFatal(error);
    }
  }
}

export function describeWalDamage({ path, problem }: WalDamage): string {
  return `${path} is damaged: ${problem}`;
}
