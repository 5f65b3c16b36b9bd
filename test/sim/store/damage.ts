// Permanent data damage: corruption, lost or misdirected writes, and a wiped disk. It hits at most one member at a
// time, while all others are healthy and the operator is idle. No protocol guarantees anything beyond that.
import type { Prng } from "@keelson/base";
import type { SimContext } from "./context.ts";
import type { Member } from "./members.ts";
import type { Operator } from "./operator.ts";
import type { damageKinds } from "./options.ts";

export type DamageKind = (typeof damageKinds)[number];

export type DamageParts = {
  readonly context: SimContext;
  readonly members: readonly Member[];
  readonly operator: Operator;
  readonly prng: Prng;
  /** Runs later unless the faults have ended by then. */
  readonly later: (delayMs: number, body: () => void) => void;
};

/** False when the victim must not be hit now. */
export function damage(kind: DamageKind, victim: Member, parts: DamageParts): boolean {
  const { operator, members, prng, later, context } = parts;
  const all = members.filter(({ belongs }) => belongs);
  if (all.length < 3 || !operator.idle || !all.every(({ sound }) => sound)) return false;
  const again = (): void => later(20 + prng.float() * 300, () => victim.start());
  switch (kind) {
    case "data-lost":
      // It may be restarted as if nothing had happened, and must detect that it lost its data.
      if (prng.chance(0.5)) victim.comeBackEmpty();
      else operator.replace(victim);
      return true;
    case "log-rot":
      if (context.options.damagesFiles === true) return damageFiles(victim, parts);
      victim.kill();
      victim.suspect = corruptWal(victim, prng);
      again();
      return true;
    case "lost-write":
    case "misdirected-write":
      victim.suspect = true;
      victim.disk.lieOnce(victim.logDirectory, kind === "lost-write" ? "lost" : "misdirected", prng);
      // The damage shows after a restart, when the page cache is gone.
      context.scheduler.schedule(100 + prng.float() * 500, 5, () => {
        if (!victim.disk.lied) context.count("lie without consequence");
        victim.powerLoss();
        context.scheduler.schedule(50, 5, () => victim.start());
      });
      return true;
  }
}

/** Corrupts one written byte of the WAL. */
function corruptWal(victim: Member, prng: Prng): boolean {
  const files = victim.disk.paths().filter((path) => path.startsWith(`${victim.logDirectory}/`));
  for (let tries = 0; tries < 50 && files.length > 0; tries++) {
    const path = prng.pick(files);
    const bytes = victim.disk.peek(path);
    const offset = prng.below(Math.max(1, bytes.length));
    if (bytes[offset] === undefined || bytes[offset] === 0) continue;
    victim.disk.rot(path, offset);
    return true;
  }
  return false;
}

/** The member must end when it reads the damage. If it has not after a second, the operator replaces it all the same. */
function damageFiles(victim: Member, { prng, context }: DamageParts): boolean {
  const { files } = victim;
  if (files.list().length === 0) return false;
  for (const name of files.list()) files.damage(name, prng);
  victim.hasDamagedFiles = true;
  context.scheduler.schedule(1_000, 5, () => {
    if (victim.files !== files || victim.lost) return;
    victim.lost = true;
    victim.kill();
  });
  return true;
}
