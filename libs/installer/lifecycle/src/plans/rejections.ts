// Reasons to reject a command that several plans share. Each names the cause and the next step.
import { AppError } from "@keelson/base";
import { type Member, nameOf, type StoreFacts, votersDown } from "../facts.ts";
import { reject, type Rejection } from "../plan.ts";
import type { Operation } from "../settings.ts";

export const inNoCluster = reject("machine.none", "this machine is in no cluster: run keelson init or keelson join");

export const superseded = reject(
  "machine.superseded",
  "the cluster was restored on another machine, so this control plane has stopped. Its store may have writes that the restored cluster lacks. Once that cluster works and you do not need them, run keelson reset here, then join again",
);

export function unfinished({ kind, takesOver = false }: Operation): Rejection {
  if (kind === "leave")
    return reject("machine.unfinished", "this machine has left its cluster: run keelson reset to clean it up");
  return reject(
    "machine.unfinished",
    `keelson ${takesOver ? "takeover" : kind} has not finished on this machine: run it again`,
  );
}

export function noQuorum({ members }: StoreFacts): Rejection {
  const down = votersDown(members);
  const cause = down.length === 0 ? "no member answers" : areDown(down);
  return reject(
    "machine.no-majority",
    `the store has no quorum (${cause}): start the control planes that are down, or see keelson restore --help if they are lost`,
  );
}

/** Undefined if the store keeps its quorum without any one voter. */
export function tooFewVoters(members: readonly Member[]): Rejection | undefined {
  const voters = members.filter(({ isLearner }) => !isLearner).map(nameOf);
  if (voters.length >= 3) return undefined;
  return reject(
    "machine.no-majority",
    `the store would lose its quorum without ${voters.join(" or ")}: that needs three members. Add members, or pass --skip ${voters.join(",")} and reboot those by hand`,
  );
}

export function lockLost(): AppError {
  return new AppError(
    "machine.not-now",
    "this command has lost its lock: it was paused or cut off, or another one took over",
  );
}

export function areDown(members: readonly Member[]): string {
  return `${members.map(nameOf).join(", ")} ${members.length === 1 ? "is" : "are"} down`;
}

/** What to do about a member that is down. */
export function startOrRemove(member: Member): string {
  const replace = member.name === "" ? "" : `, replace it (keelson join … --node-name ${member.name})`;
  return `start ${nameOf(member)}${replace}, or remove it (keelson leave ${nameOf(member)})`;
}
