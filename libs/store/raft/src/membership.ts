// Membership changes. To rule out disjoint quorums, only one change is in progress at a time: the next may be proposed
// once the previous one is applied locally and the leader has committed an entry of its own term. On every member, a
// change takes effect when it is applied.
import { emptyBytes } from "@keelson/base";
import { applyConfChange, type ConfChange, type ConfState, isJoint, isVoter } from "./conf-change.ts";
import { committedInTerm, type Core, reconcileProgress, stepDown } from "./core.ts";
import { recountRound } from "./read-index.ts";
import { advanceCommit, appendOwn } from "./replication.ts";

/** The reason why no change can be proposed right now, or undefined. */
export function membershipBusy(core: Core): string | undefined {
  if (core.pendingConfIndex > core.log.applied) return "another membership change is in progress";
  if (!committedInTerm(core)) return "the leader has not committed an entry of its term yet";
  return undefined;
}

/** Applies the configuration change of a committed entry. */
export function applyMembership(core: Core, change: ConfChange): void {
  const next = applyConfChange(core.conf, change);
  if (next !== core.conf) switchToConf(core, next);
}

/** Switches to `conf`. A leader that is no longer a voter steps down. */
export function switchToConf(core: Core, conf: ConfState): void {
  core.conf = conf;
  if (core.role !== "leader") return;
  if (!isVoter(conf, core.id)) {
    stepDown(core);
    return;
  }
  reconcileProgress(core);
  if (core.transferee !== undefined && !isVoter(conf, core.transferee)) core.transferee = undefined;
  advanceCommit(core); // the new quorum may already hold more entries
  recountRound(core);
}

/** Leader: proposes to leave an applied joint configuration that has `autoLeave` set. */
export function leaveJointWhenDue(core: Core): void {
  if (core.role !== "leader" || !isJoint(core.conf) || !core.conf.autoLeave) return;
  if (core.pendingConfIndex > core.log.applied) return;
  const index = appendOwn(core, { kind: "membership", data: emptyBytes, change: { mode: "leave-joint" } });
  core.pendingConfIndex = index;
}
