// What the driver may read of a member's state.
import type { ConfState } from "./conf-change.ts";
import type { Role } from "./core.ts";
import type { MemberId } from "./member-id.ts";

export interface RaftView {
  readonly id: MemberId;
  readonly role: Role;
  readonly leader: MemberId | undefined;
  readonly term: number;
  readonly vote: MemberId | undefined;
  readonly committed: number;
  readonly applied: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly logBytes: number;
  readonly conf: ConfState;
  readonly isLearner: boolean;
}
