// The leader's validation of a membership change, just before it is appended. Called only by `raft-member.ts`.
import type { Raft } from "@keelson/raft";
import { learnersMax } from "./limits.ts";
import type { Member, MemberChange, MemberChangeRefusal } from "./member.ts";
import { learnerLimitProblem, memberChangeProblem, strictProblem } from "./membership.ts";

export type ChangeVerdict =
  | { readonly kind: "append" }
  | { readonly kind: "refuse"; readonly why: MemberChangeRefusal }
  /** Leadership is being transferred. Retry with the next leader. */
  | { readonly kind: "later" };

type ChangeRules = {
  readonly change: MemberChange;
  readonly strict: boolean;
  readonly maxLearners?: number | undefined;
};

/** On a non-leader every change passes, and the core then rejects it. */
export function validateMemberChange(
  raft: Raft,
  members: readonly Member[],
  { change, strict, maxLearners = learnersMax }: ChangeRules,
): ChangeVerdict {
  const view = raft.view();
  if (view.role !== "leader") return { kind: "append" };
  const facts = {
    hears: (id: bigint) => raft.hears(id),
    quorumWithout: (without: bigint | undefined) => raft.quorumHeardWithout(without),
  };
  const why =
    memberChangeProblem(members, change) ??
    learnerLimitProblem(members, change, maxLearners) ??
    (strict ? strictProblem(members, change, facts) : undefined);
  if (why !== undefined) return { kind: "refuse", why };
  if (change.kind === "promote" && !raft.isCaughtUp(change.id)) return { kind: "refuse", why: "learner-behind" };
  if (change.kind === "replace" && isLearner(members, change.by.id) && !raft.isCaughtUp(change.by.id))
    return { kind: "refuse", why: "learner-behind" };
  const goes = change.kind === "remove" || change.kind === "replace" ? change.id : undefined;
  if (goes !== view.id) return { kind: "append" };
  // A leader does not propose its own removal: it would stop before the others learn that the change is committed.
  const successor = raft.bestSuccessor();
  if (successor === undefined) return { kind: "append" };
  raft.transferLeadership(successor);
  return { kind: "later" };
}

function isLearner(members: readonly Member[], id: bigint): boolean {
  return members.some((member) => member.id === id && member.isLearner);
}
