// The periodic corruption check. The leader compares the members' state hashes at one revision. The most common hash is
// taken as correct, and every other member gets the CORRUPT alarm, which blocks writes until an operator disarms it. A
// lagging or unreachable member is compared next time.
import type { Member } from "@keelson/replication";
import { etcdserverpb } from "@keelson/wire";
import { corruptionCheckMs, corruptionSettleMs } from "./limits.ts";
import type { StoreNode } from "./store-node.ts";

const { CORRUPT } = etcdserverpb.AlarmType;
const { ACTIVATE } = etcdserverpb.AlarmAction;

/** Runs until the member stops. */
export function runCorruptionCheck(node: StoreNode): void {
  const { state, group, options } = node;
  const checks = options.telemetry.metrics.counter("keelson_store_corruption_checks_total", "Corruption checks run.");
  options.scope.run("corruption-check", async (scope) => {
    while (!scope.stopped) {
      await scope.sleep(corruptionCheckMs);
      if (scope.stopped || !group.isConfirmedLeader()) continue;
      const { revision } = state;
      await scope.sleep(corruptionSettleMs); // let the others apply it
      const hashes = await collect(node, revision);
      checks.add(1);
      for (const member of disagreeing(hashes)) await raise(node, member, revision);
    }
  });
}

async function collect({ state, group, options }: StoreNode, revision: number): Promise<Map<bigint, number>> {
  const { memberId, members } = group.status();
  const own = state.openRevision(revision)?.stateHash;
  if (own === undefined) return new Map(); // nothing was written yet, or it was swept
  const hashes = new Map([[memberId, own]]);
  const ask = async (member: Member): Promise<void> => {
    try {
      const hash = await group.askStateHash(member, revision);
      if (hash !== undefined) hashes.set(member.id, hash);
    } catch (error) {
      options.telemetry.logger.log("debug", "could not get a member's state hash", { cause: error });
    }
  };
  await Promise.all(members.filter(({ id }) => id !== memberId).map(ask));
  return hashes;
}

/** The members whose hash differs from the most common one. */
export function disagreeing(hashes: ReadonlyMap<bigint, number>): bigint[] {
  const counts = new Map<number, number>();
  for (const hash of hashes.values()) counts.set(hash, (counts.get(hash) ?? 0) + 1);
  const most = Math.max(0, ...counts.values());
  const commonest = [...counts].filter(([, count]) => count === most).map(([hash]) => hash);
  // In a tie it is unknown which side is right, so all members are reported.
  return [...hashes].filter(([, hash]) => commonest.length > 1 || hash !== commonest[0]).map(([id]) => id);
}

async function raise({ state, proposer, options }: StoreNode, member: bigint, revision: number): Promise<void> {
  const { logger } = options.telemetry;
  if (state.alarms.some(({ alarm, memberID }) => alarm === CORRUPT && memberID === member)) return;
  logger.log("error", "a member's state hash differs from the others'", { member: member.toString(16), revision });
  try {
    await proposer.propose({ alarm: { action: ACTIVATE, alarm: CORRUPT, memberID: member } });
  } catch (error) {
    logger.log("warn", "could not raise the alarm", { cause: error }); // the next comparison tries again
  }
}
