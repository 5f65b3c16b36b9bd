// Restores a member as the only voter of a new cluster, once its owner has agreed to drop the other members.
import type { RecoveredLog } from "@keelson/wal";
import type { RaftGroupOptions } from "./contract.ts";
import { type FirstMember, type RestoredMember, restoreMember } from "./restore.ts";
import type { WalWriter } from "./wal-writer.ts";

/** When `beforeDroppingMembers` rejects, nothing has been written and the WAL is closed. */
export async function restoreAlone(
  { config, stateMachine }: RaftGroupOptions,
  { recovered, wal }: { readonly recovered: RecoveredLog; readonly wal: WalWriter },
  first: FirstMember,
): Promise<RestoredMember> {
  try {
    await config.beforeDroppingMembers?.(restoreMember(recovered, stateMachine.appliedIndex, first).members);
  } catch (error) {
    await wal.close();
    throw error;
  }
  const alone = { id: config.memberId, ...config.self, isLearner: false };
  return restoreMember(recovered, stateMachine.appliedIndex, { ...first, alone });
}
