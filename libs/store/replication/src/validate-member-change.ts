// The leader's validation of a membership change, just before it is appended. Called only by `raft-member.ts`.
import type { Raft } from "@keelson/raft";
import type { RaftGroupConfig } from "./contract.ts";
import { learnersMax } from "./limits.ts";
import type { Member, MemberChange, MemberChangeRefusal } from "./member.ts";
import { learnerLimitProblem, memberChangeProblem, strictProblem } from "./membership.ts";

/** The same results as the core's `propose` has. With `transferring`, the next leader gets the change. */
type Objection = { readonly kind: "refused"; readonly why: MemberChangeRefusal } | { readonly kind: "transferring" };

type ChangeRules = Pick<RaftGroupConfig, "strictReconfigCheck" | "maxLearners"> & {
  readonly members: readonly Member[];
};

/** Undefined if the change may be appended. On a non-leader every change passes, and the core then rejects it. */
export function validateMemberChange(raft: Raft, change: MemberChange, rules: ChangeRules): Objection | undefined {
  const { members, strictReconfigCheck = true, maxLearners = learnersMax } = rules;
  const view = raft.view();
  if (view.role !== "leader") return undefined;
  const why =
    memberChangeProblem(members, change) ??
    learnerLimitProblem(members, change, maxLearners) ??
    (strictReconfigCheck ? strictProblem(members, change, raft) : undefined);
  if (why !== undefined) return { kind: "refused", why };
  const promoted = change.kind === "replace" ? change.by.id : change.kind === "promote" ? change.id : undefined;
  if (members.some(({ id, isLearner }) => id === promoted && isLearner && !raft.isCaughtUp(id)))
    return { kind: "refused", why: "learner-behind" };
  // A leader does not propose its own removal: it would stop before the others learn that the change is committed.
  const removesLeader = (change.kind === "remove" || change.kind === "replace") && change.id === view.id;
  const successor = removesLeader ? raft.bestSuccessor() : undefined;
  if (successor === undefined) return undefined;
  raft.transferLeadership(successor);
  return { kind: "transferring" };
}
