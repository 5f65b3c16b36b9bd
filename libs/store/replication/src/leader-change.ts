// Waits for the outcome of a leadership transfer.
import { AppError } from "@keelson/base";
import type { MemberId } from "./member.ts";
import type { RaftMember } from "./raft-member.ts";

/** Resolves when a leader other than `before` is known. Rejects with AppError `raft.timeout`. */
export function leaderOtherThan(member: RaftMember, before: MemberId | undefined, timeoutMs: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = member.parts.options.clock.after(timeoutMs, () => {
      off();
      reject(new AppError("raft.timeout", "leadership transfer timed out", { retryable: true }));
    });
    const off = member.onStatus(({ leader }) => {
      if (leader === undefined || leader === before) return;
      timer.cancel();
      off();
      resolve();
    });
  });
}
