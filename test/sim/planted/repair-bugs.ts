// Bugs planted in the detection and the repair of damage. Each is found by another check of the simulator.
import { damagedFiles } from "../store/corners.ts";
import type { PlantedBug } from "./planted-bug.ts";

const repair = "services/store/src/repair";

export const repairBugs: readonly PlantedBug[] = [
  {
    name: "fetched-value-not-checked",
    what: "any bytes count as the repair of a damaged value",
    file: "libs/store/mvcc/src/log/entry-log.ts",
    find: "if (bytes.length !== stored.length || !file.isIntact(slot, bytes)) return false;",
    replace: "if (bytes.length === 0) return true;",
    narrow: { ...damagedFiles, damagedFiles: ["value"] },
  },
  {
    name: "copy-spreads-damage",
    what: "a snapshot takes a damaged value to a sound member",
    file: "libs/store/mvcc/src/log/file-copy.ts",
    find: "if (!isFreed && this.#entryChecksum !== file.checksumAt(slot)) throw file.damagedEntry(slot);",
    replace: "",
    narrow: { ...damagedFiles, damagedFiles: ["value"], catchupEntries: 1, faults: ["isolate"], faultEveryMs: 400 },
    seed: 15,
  },
  {
    name: "index-not-scrubbed",
    what: "damage to the index stays unnoticed until a request meets it",
    file: "libs/store/etcd/src/scrub.ts",
    find: "yield* this.#storage.scrub?.() ?? [];",
    replace: "",
    narrow: { ...damagedFiles, damagedFiles: ["index"] },
    seed: 3,
  },
  {
    name: "repair-without-damage",
    what: "a sound member repairs itself after every restart, which no client can see",
    file: `${repair}/self-repair.ts`,
    find: "const note = await readNote(disk, dataDir);",
    replace: 'const note = (await readNote(disk, dataDir)) ?? { kind: "value", cause: "a restart", isLasting: true };',
    narrow: { ...damagedFiles, damagesFiles: false, faults: ["kill"], faultEveryMs: 600 },
  },
  {
    name: "wal-not-repaired",
    what: "a member with a damaged WAL ends again and again, though the others could repair it",
    file: `${repair}/damage-note.ts`,
    find: '"wal.damaged": "log",',
    replace: "",
    narrow: { ...damagedFiles, damagedFiles: ["wal"] },
  },
  {
    name: "vote-given-up-for-database",
    what: "a member with a damaged index returns under a new ID, which two such members cannot",
    file: `${repair}/damage-note.ts`,
    find: '"storage.damaged": "database",',
    replace: '"storage.damaged": "member",',
    narrow: { ...damagedFiles, damagedFiles: ["index"] },
  },
  {
    name: "silent-beyond-repair",
    what: "members that cannot be repaired wait without naming a command",
    file: `${repair}/repair-parts.ts`,
    find: "do: waitingAdvice,",
    replace: "",
    narrow: { ...damagedFiles, damagedFiles: ["index"], damagesBeyondRepair: true },
    seed: 3,
  },
];
