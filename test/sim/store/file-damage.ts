// The ways in which one member's files are damaged: each kind of file is flipped, cut, deleted or put back to an older copy.
// damage.ts decides when, and on which member.
import { basename } from "node:path/posix";
import { emptyBytes, must, type Prng } from "@keelson/base";
import { currentGeneration } from "@keelson/mvcc";
import { parseSegmentName } from "@keelson/wal";
import type { Database, FileCopies } from "./machine-files.ts";
import type { Member } from "./members.ts";
import type { Damage, Loss } from "./planted-damage.ts";

export type Harm = "flipped" | "cut" | "deleted" | "older";

export type FileDamage = {
  readonly file: string;
  readonly harm: Harm;
  readonly loss: Loss;
  /** Afterwards the member's own files show no sign that it has forgotten something. Only its peers can tell. */
  readonly leavesNoTrace?: boolean;
  /** A real member would not survive it, or would overwrite it. */
  readonly needsStop?: boolean;
  /** For an older copy: what is copied, relative to the data directory. */
  readonly path?: string;
  /** Undefined if the member has no such file. */
  readonly plant: (scene: Scene) => Omit<Damage, "loss"> | undefined;
};

export type Scene = {
  readonly victim: Member;
  /** The other voters. */
  readonly peers: readonly Member[];
  readonly prng: Prng;
  /** The values that may be hit. */
  readonly values: readonly string[];
  readonly older: FileCopies;
};

const harmsOfBytes = ["flipped", "cut", "deleted"] as const;
/** The files of the disk, by the names that the counters give them. */
const plainFiles: readonly {
  readonly file: string;
  readonly loss: Loss;
  readonly matches: (name: string) => boolean;
}[] = [
  { file: "wal", loss: "raft", matches: (name) => parseSegmentName(name) !== undefined },
  { file: "peers.json", loss: "raft", matches: (name) => name === "peers.json" },
  { file: "identity.json", loss: "raft", matches: (name) => name === "identity.json" },
  { file: "damage.json", loss: "raft", matches: (name) => name === "damage.json" },
  { file: "repairs.json", loss: "nothing", matches: (name) => name === "repairs.json" },
];

/** Grouped by the kind of file. */
export const fileDamages: readonly (readonly FileDamage[])[] = [
  ...plainFiles.map(({ file, loss, matches }) =>
    harmsOfBytes.map((harm) => ({
      file,
      harm,
      loss: harm === "flipped" && ["identity.json", "peers.json"].includes(file) ? "record" : loss,
      leavesNoTrace: file === "peers.json" || (file === "wal" && harm === "deleted"),
      plant: (scene: Scene) => harmFile(scene, harm, (path) => matches(basename(path))),
    })),
  ),
  harmsOfBytes.map((harm) => ({
    file: "archive",
    harm,
    loss: "nothing",
    plant: (scene: Scene) => harmFile(scene, harm, (path) => path.includes("/archive/")),
  })),
  [{ file: "value", harm: "flipped", loss: "value", plant: flipValue }],
  harmsOfBytes.map((harm) => ({
    file: "value log",
    harm,
    loss: "database",
    needsStop: harm === "cut",
    plant: (scene: Scene) => harmValueLog(scene, harm),
  })),
  [{ file: "index", harm: "flipped", loss: "database", plant: flipIndex }],
  directoryDamages("data", "database"),
  [...directoryDamages("wal", "raft"), ...directoryDamages("", "raft")],
];

function directoryDamages(path: string, loss: Loss): FileDamage[] {
  return (["deleted", "older"] as const).map((harm) => ({
    file: `${path || "."}/`,
    harm,
    loss,
    leavesNoTrace: loss === "raft",
    needsStop: true,
    path,
    plant: ({ victim, older }) => {
      const { machine } = victim;
      const directory = path === "" ? machine.dataDir : `${machine.dataDir}/${path}`;
      if (machine.list(directory).length === 0 || (harm === "older" && older.size === 0)) return undefined;
      machine.replace(directory, harm === "older" ? older : new Map());
      return { lasts: victim.untilCaughtUp() };
    },
  }));
}

/** A member reads these files only when it starts. */
function harmFile(
  { victim, prng }: Scene,
  harm: Harm,
  matches: (path: string) => boolean,
): ReturnType<FileDamage["plant"]> {
  const { machine } = victim;
  const isWritten = (path: string): boolean => machine.disk.peek(path).some((byte) => byte !== 0);
  const paths = machine.list(machine.dataDir).filter((path) => matches(path) && isWritten(path));
  if (paths.length === 0) return undefined;
  const path = prng.pick(paths);
  const bytes = machine.disk.peek(path);
  const written = [...bytes.keys()].filter((offset) => bytes[offset] !== 0);
  if (harm === "flipped") machine.disk.rot(path, prng.pick(written), 1 << prng.below(8));
  else if (harm === "cut") machine.disk.cut(path, withinRecord(path, prng.pick(written)));
  else machine.disk.put(path, undefined);
  return { lasts: victim.untilCaughtUp() };
}

/** Records begin at multiples of 8. A WAL that ends between two of them is an older copy, which is another kind of damage. */
function withinRecord(path: string, length: number): number {
  return length % 8 === 0 && parseSegmentName(basename(path)) !== undefined ? length + 1 : length;
}

/** Finds the value by its bytes, so none that is stored as a difference from another. It spares the last intact copy. */
function flipValue({ victim, peers, prng, values }: Scene): ReturnType<FileDamage["plant"]> {
  const { database } = victim.machine;
  if (database === undefined) return undefined;
  const hasCopy = (value: string): boolean => peers.length === 0 || peers.some((peer) => hasValue(peer, value));
  const stored = values
    .filter(hasCopy)
    .flatMap((value) => placesOf(value, database).map((place) => ({ value, ...place })));
  if (stored.length === 0) return undefined;
  const { value, name, offset } = prng.pick(stored);
  const { files } = database.storage;
  files.flip(name, offset + prng.below(value.length), prng.below(8));
  const flipped = Buffer.from(must(files.open(name), "it was just flipped").read(offset, value.length));
  // The repair of another value gives the file a new name.
  const isStored = (): boolean => files.isHarmed(name) || placesOf(flipped, database).length > 0;
  return { value, lasts: () => victim.machine.database === database && isStored() };
}

/** False for a member that lags, has set its database aside, or has a damaged one among the entries with these bytes. */
function hasValue({ machine: { database }, damage }: Member, value: string): boolean {
  if (database === undefined || damage.lasting.some((one) => one.value === value)) return false;
  return placesOf(value, database).length > 0;
}

function placesOf(value: string | Uint8Array, { storage: { files } }: Database): { name: string; offset: number }[] {
  return files.list().flatMap((name) => {
    const file = files.open(name);
    const bytes = file?.read(0, file.size) ?? emptyBytes;
    const offset = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).indexOf(value);
    return offset < 0 ? [] : [{ name, offset }];
  });
}

function harmValueLog({ victim, prng }: Scene, harm: Harm): ReturnType<FileDamage["plant"]> {
  const { database } = victim.machine;
  if (database === undefined || database.storage.files.list().length === 0) return undefined;
  const { files } = database.storage;
  const name = prng.pick(files.list());
  const offset = prng.below(Math.max(1, files.open(name)?.size ?? 0));
  if (harm === "flipped") files.flip(name, offset, prng.below(8));
  else files.cut(name, harm === "cut" ? offset : undefined);
  // A start that succeeds without the file shows that a crash had left it over.
  const mayBeNeeded = harm === "deleted" ? victim.untilCaughtUp() : (): boolean => true;
  // A snapshot replaces a whole generation of files, and the member need not miss one of those.
  const generation = currentGeneration(database.storage);
  const isReplaced = (): boolean =>
    harm === "deleted" && name.startsWith(`${generation}.`) && currentGeneration(database.storage) !== generation;
  const lasts = (): boolean =>
    victim.machine.database === database && files.isHarmed(name) && mayBeNeeded() && !isReplaced();
  return { lasts, mustBeFound: harm !== "flipped" };
}

function flipIndex({ victim, prng }: Scene): ReturnType<FileDamage["plant"]> {
  const { database } = victim.machine;
  const rows = database?.storage.rowKeys() ?? [];
  if (database === undefined || rows.length === 0) return undefined;
  database.damagedRow = prng.pick(rows);
  return { lasts: () => victim.machine.database === database, mustBeFound: true };
}
