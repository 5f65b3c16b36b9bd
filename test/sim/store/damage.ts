// Permanent damage, on any number of members, and also while one of them repairs itself. Most seeds stay within what the store can
// repair (repair-oracle.ts). The others go beyond it, and must then still give no wrong answer.
import { type Prng, text } from "@keelson/base";
import type { SimContext } from "./context.ts";
import { type FileDamage, fileDamages } from "./file-damage.ts";
import type { Ledger } from "./ledger.ts";
import type { FileCopies } from "./machine-files.ts";
import type { Member } from "./members.ts";
import type { Operator } from "./operator.ts";
import type { damageKinds } from "./options.ts";
import type { Loss } from "./planted-damage.ts";
import { hasSurvivors, votersOf } from "./repair-oracle.ts";

export type DamageKind = (typeof damageKinds)[number];

export type DamageParts = {
  readonly context: SimContext;
  readonly members: readonly Member[];
  readonly operator: Operator;
  readonly ledger: Ledger;
  readonly prng: Prng;
  /** Runs later unless the faults have ended by then. */
  readonly later: (delayMs: number, body: () => void) => void;
};

/** What a large batch of `--world damage` must have produced. */
export const damageDimensions: readonly string[] = [
  ...fileDamages.flat().map(({ file, harm }) => `damage ${file} ${harm}`),
  ...[1, 2, 3].map((members) => `damage on ${members} members`),
  ...["value", "log", "database", "member"].map((kind) => `repaired ${kind}`),
  ...["fault during a repair", "damage during a repair", "beyond repair"],
];

/** A member that is damaged more often may rightly conclude that its disk is failing. */
const damagesPerMemberMax = 3;
/** The latest revisions, whose values may be hit. */
const recentRevisions = 100;

/** False when the victim must not be hit now. */
export function damage(kind: DamageKind, victim: Member, parts: DamageParts): boolean {
  const { operator, prng, context } = parts;
  if (kind === "file-damage") return damageFiles(victim, parts);
  if (!mayHit(victim, { loss: "raft", leavesNoTrace: true }, parts)) return false;
  if (kind === "data-lost") {
    // The operator replaces it, or it is restarted as if nothing had happened.
    victim.powerLoss();
    victim.machine.replace(victim.machine.dataDir, new Map());
    victim.damage.add({ loss: "raft", lasts: victim.untilCaughtUp() });
    if (prng.chance(0.5)) victim.start();
    else operator.replace(victim);
    return true;
  }
  victim.disk.lieOnce(victim.logDirectory, kind === "lost-write" ? "lost" : "misdirected", prng);
  let lasts = (): boolean => true;
  victim.damage.add({ loss: "raft", lasts: () => lasts() });
  // The damage shows after a restart, when the page cache is gone.
  context.scheduler.schedule(100 + prng.float() * 500, 5, () => {
    if (!victim.disk.lied) context.count("lie without consequence");
    victim.powerLoss();
    lasts = victim.untilCaughtUp();
    context.scheduler.schedule(50, 5, () => victim.start());
  });
  return true;
}

/** Often hits a second and a third member right away. */
function damageFiles(victim: Member, parts: DamageParts): boolean {
  const { prng, later, members, context } = parts;
  const wanted = context.options.damagedFiles;
  const chosen = prng.pick(prng.pick(fileDamages.filter(([first]) => wanted?.includes(first?.file ?? "") ?? true)));
  if (!mayHit(victim, chosen, parts)) return false;
  if (prng.chance(0.5)) later(prng.float() * prng.pick([1, 300]), () => damageFiles(prng.pick(members), parts));
  if (chosen.harm !== "older") return plant(victim, chosen, parts);
  const { machine } = victim;
  const older = machine.copy(chosen.path === "" ? machine.dataDir : `${machine.dataDir}/${chosen.path}`);
  later(prng.float() * 1_500, () => plant(victim, chosen, parts, older));
  return true;
}

function plant(victim: Member, chosen: FileDamage, parts: DamageParts, older: FileCopies = new Map()): boolean {
  const { prng, later, members } = parts;
  if (!mayHit(victim, chosen, parts)) return false;
  const { loss, harm, file } = chosen;
  const forgets = loss === "raft" && (harm === "older" || (file === "wal" && harm === "deleted"));
  if (!forgets && chosen.needsStop !== true && prng.chance(0.5)) return plantNow(victim, chosen, parts, older);
  const promised = victim.node?.group.status();
  if (prng.chance(0.5)) victim.kill();
  else victim.powerLoss();
  const whenAllowed = (triesLeft: number): void => {
    if (victim.state !== "down") return;
    const isAllowed = mayHit(victim, chosen, parts) && (!forgets || mayForget(victim, promised, members));
    if (!isAllowed && triesLeft > 0) return later(100, () => whenAllowed(triesLeft - 1));
    if (isAllowed) plantNow(victim, chosen, parts, older);
    later(20 + prng.float() * 300, () => victim.start());
  };
  whenAllowed(10);
  return true;
}

function plantNow(victim: Member, chosen: FileDamage, parts: DamageParts, older: FileCopies): boolean {
  const { prng, context, members } = parts;
  const peers = votersOf(members).filter((member) => member !== victim);
  const planted = chosen.plant({ victim, peers, prng, older, values: recentLargeValues(parts) });
  if (planted === undefined) return false;
  // Files that are set aside are not replaced yet.
  victim.damage.add({ ...planted, loss: chosen.loss, lasts: () => planted.lasts() || !victim.isUp });
  context.story(`${chosen.file} of ${victim.name} is ${chosen.harm}`);
  context.count(`damage ${chosen.file} ${chosen.harm}`);
  context.count(`damage on ${members.filter(({ sound }) => !sound).length} members`);
  if (members.some(({ isRepairing }) => isRepairing)) context.count("damage during a repair");
  return true;
}

function mayHit(
  victim: Member,
  { loss, leavesNoTrace = false }: { readonly loss: Loss; readonly leavesNoTrace?: boolean | undefined },
  { context, members, operator }: DamageParts,
): boolean {
  if (!operator.idle || !victim.belongs || !victim.hasServed) return false;
  if (victim.damage.count >= damagesPerMemberMax) return false;
  // Only the records of its peers show that a member has forgotten all.
  const witnessLoss = loss === "record" ? "raft" : "record";
  if (leavesNoTrace && members.some((other) => other !== victim && other.damage.has(witnessLoss))) return false;
  if (hasSurvivors(members, { isAdding: false, next: { victim, loss } })) return true;
  // If a majority forgets without a trace, it is a store that has never heard of the later writes. Nothing can tell.
  return context.options.damagesBeyondRepair === true && !leavesNoTrace;
}

/**
 * A WAL that has lost its end looks like that of a member which was down. If it had the last copy but one of an entry, and the
 * member with the last one is away, the others rightly go on without that entry. No protocol can prevent that. So a member forgets
 * only when all other voters have what it had promised.
 */
function mayForget(
  victim: Member,
  promised: { readonly term: number; readonly lastIndex: number } | undefined,
  members: readonly Member[],
): boolean {
  const others = votersOf(members).filter((member) => member !== victim);
  return others.every(({ node, isUp }) => {
    if (promised === undefined || node === undefined || !isUp) return false;
    const { appliedIndex, appliedTerm } = node.state;
    return appliedTerm > promised.term || (appliedTerm === promised.term && appliedIndex > promised.lastIndex);
  });
}

function recentLargeValues({ ledger }: DamageParts): string[] {
  const values: string[] = [];
  for (let revision = Math.max(2, ledger.head - recentRevisions); revision <= ledger.head; revision++)
    for (const { kv } of ledger.entries.get(revision)?.record.events ?? []) values.push(text(kv.value));
  return values.filter((value) => value.length > 1_000);
}
