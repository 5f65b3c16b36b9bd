// The types of a group's members and of membership changes.

/** Raft member id: random or derived 64 bits, never 0. */
export type MemberId = bigint;

/** All 16 digits, as files and commands have an ID. */
export function hexId(id: bigint): string {
  return id.toString(16).padStart(16, "0");
}

/** One member as the cluster knows it; the replicated log is the only source of it. */
export interface Member {
  readonly id: MemberId;
  /** Empty until the member has started once. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  /** Empty until the member has started once. */
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
  /** True while a joint change that removes this member is in progress. */
  readonly leaving?: boolean;
}

/** A change of the membership; one at a time is in progress. */
export type MemberChange =
  | { readonly kind: "add"; readonly member: Member }
  | { readonly kind: "promote"; readonly id: MemberId }
  | { readonly kind: "remove"; readonly id: MemberId }
  /** One joint change that adds or promotes `by` and removes `id`. `by` may reuse the peer URLs of `id`. */
  | { readonly kind: "replace"; readonly id: MemberId; readonly by: Member }
  | {
      readonly kind: "update";
      readonly id: MemberId;
      readonly name?: string;
      readonly peerUrls?: readonly string[];
      readonly clientUrls?: readonly string[];
    };

/** Why a membership change is refused. */
export type MemberChangeRefusal =
  | "member-exists"
  | "member-unknown"
  | "peer-url-taken"
  | "too-many-learners"
  | "too-many-replicas"
  | "not-a-learner"
  | "learner-behind"
  | "last-voter"
  | "too-few-started"
  | "unhealthy";
