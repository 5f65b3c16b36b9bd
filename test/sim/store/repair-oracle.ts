// Says whether a store can repair its damage without a command. It judges from what the simulator has planted, and from the WALs
// on the disks. It asks no member.
import { readLogOwner, readStoppedLog } from "@keelson/replication";
import type { Member } from "./members.ts";
import type { Loss } from "./planted-damage.ts";

/** A damage that is not planted yet. */
export type NextDamage = { readonly victim: Member; readonly loss: Loss };

/**
 * The first two conditions of a repair. They depend only on which members are damaged:
 *
 * 1. A majority of the voters remembers its votes and acknowledgements.
 * 2. One of that majority has a database that lacks at most single values. The simulator leaves every value intact on one member.
 *
 * While the operator `isAdding` a member, the majority must be one with and without that member.
 */
export function hasSurvivors(
  members: readonly Member[],
  { isAdding, next }: { readonly isAdding: boolean; readonly next?: NextDamage },
): boolean {
  const has = (member: Member, loss: Loss): boolean =>
    member.damage.has(loss) || (next?.victim === member && next.loss === loss);
  const voters = votersOf(members);
  const remembering = voters.filter((member) => !has(member, "raft"));
  const forgetfulMax = (voters.length - Number(isAdding) - 1) >> 1;
  const isDamaged = (member: Member): boolean => has(member, "database") || has(member, "value");
  if (voters.length - remembering.length > forgetfulMax) return false;
  // The only intact copy of a value may be on the member that has forgotten the rest.
  const mayLackValues = voters.length > 1 && voters.every((member) => !has(member, "raft") && !has(member, "database"));
  return mayLackValues || remembering.some((member) => !isDamaged(member));
}

/**
 * All conditions. The third is that no committed entry is lost: the WAL of a member with a sound database reaches the beginning
 * of every other one. A member that was far behind when the others were damaged cannot bring them their state back.
 */
export async function isRepairable(members: readonly Member[], isAdding: boolean): Promise<boolean> {
  if (!hasSurvivors(members, { isAdding })) return false;
  const remembering = votersOf(members).filter(({ damage, lost }) => !damage.has("raft") && !lost);
  if (!remembering.some(({ damage }) => damage.has("database", "value"))) return true;
  const logs = await Promise.all(remembering.map(async (member) => ({ member, ...(await logOf(member)) })));
  const sound = logs.filter(({ member }) => !member.damage.has("database"));
  const beginning = Math.max(...logs.map(({ startIndex }) => startIndex));
  return sound.some(({ commitIndex }) => commitIndex >= beginning);
}

export function votersOf(members: readonly Member[]): Member[] {
  return members.filter(({ belongs, isReplica }) => belongs && !isReplica);
}

async function logOf({ disk, logDirectory: directory }: Member): Promise<Record<"startIndex" | "commitIndex", number>> {
  const owner = await readLogOwner(disk, directory);
  if (owner === undefined) return { startIndex: 0, commitIndex: 0 };
  const { startIndex, committed } = await readStoppedLog({ disk, directory, owner });
  return { startIndex, commitIndex: committed.at(-1)?.index ?? startIndex };
}
