// A replica is a learner that stays one, and serves clients. It is marked by the first three bytes of its member ID.
//
// Unlike a field of the membership, the ID is in every stored log and snapshot as it is, and etcd's API shows it.
import type { Member, MemberId } from "./member.ts";

/** "rep" in ASCII. */
const replicaPrefix = 0x72_65_70n;
const randomBits = 40n;

/** True for a member that was added as a replica, also after an operator has promoted it. */
export function isReplicaId(id: MemberId): boolean {
  return id >> randomBits === replicaPrefix;
}

export function isReplica({ id, isLearner }: Pick<Member, "id" | "isLearner">): boolean {
  return isLearner && isReplicaId(id);
}

/** Makes the ID of a new member from 64 random bits. It is never 0, and has the prefix only for a replica. */
export function memberIdFrom(random: bigint, kind: "replica" | "member"): MemberId {
  if (kind === "replica") return (replicaPrefix << randomBits) | BigInt.asUintN(Number(randomBits), random);
  return random === 0n || isReplicaId(random) ? random ^ (1n << randomBits) : random;
}
