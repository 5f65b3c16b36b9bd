// Streams a state as a copy (copy-frames.ts). It is what a commit at the moment of the call would leave on the disk. The
// tables travel as rows, so nothing in the database's free pages does. They go first, because their snapshot makes the
// database grow, while a held file only stays.
import { AppError, utf8 } from "@keelson/base";
import { FileCopy, type FilesToCopy, GrowingBytes } from "@keelson/mvcc";
import { DamageError, type Sha256, type TableEntry, type TablesSnapshot } from "@keelson/ports";
import { storepb } from "@keelson/wire";
import { copyPieceBytes, copyRowsBytes } from "../limits.ts";
import type { StateInstance } from "../state-instance.ts";
import { CopyFrameWriter, frameKinds } from "./copy-frames.ts";

export interface PinnedCopy {
  /** Each takes one step. */
  readonly chunks: Generator<Uint8Array, void>;
  readonly release: () => void;
  isReplaced: boolean;
}

export interface CopyPlan extends FilesToCopy {
  /** Without it every file is sent. */
  readonly sha256: (() => Sha256) | undefined;
}

/** Call it in the turn in which `snapshot` was taken. */
export function pinCopy(
  { generation, store }: StateInstance,
  snapshot: TablesSnapshot,
  { files: logFiles, offered, sha256 }: CopyPlan,
): PinnedCopy {
  const stored = store.tables.files;
  const files = logFiles.map((file) => {
    const row = file.toRow();
    return { name: file.name, row, copy: leavingDamageToScrub(new FileCopy(row, stored), file) };
  });
  const releaseFiles = stored.hold();
  const write = function* (): Generator<Uint8Array, void> {
    const frames = new CopyFrameWriter();
    const prefix = `${generation}.`;
    yield frames.frame(frameKinds.begin);
    for (const [name, rows] of snapshot.tables) {
      if (name.startsWith(prefix)) yield* tableFrames(frames, name.slice(prefix.length), rows);
    }
    snapshot.release();
    const unsent = new Set(files);
    const buffer = new Uint8Array(copyPieceBytes);
    for (const file of files) {
      const { name, row, copy } = file;
      if (sha256 === undefined || !offered.has(name)) continue;
      unsent.delete(file);
      const reused = { name, row, sha256: digestOf(copy, sha256(), buffer) };
      yield frames.frame(frameKinds.reusedFile, storepb.ReusedFile.encode(reused));
    }
    yield frames.frame(frameKinds.endOfReuse);
    for (const { name, copy } of unsent) yield* fileFrames(frames, name, copy);
    yield frames.frame(frameKinds.end);
  };
  const release = (): void => {
    snapshot.release();
    releaseFiles();
  };
  return { chunks: write(), release, isReplaced: false };
}

type FileReader = Pick<FileCopy, "bytesLeft" | "read">;

/** Damage ends the copy, and makes the file a suspect. Only the scrub can say which values are lost, or whether any is live. */
function leavingDamageToScrub(copy: FileCopy, file: FilesToCopy["files"][number]): FileReader {
  return {
    get bytesLeft() {
      return copy.bytesLeft;
    },
    read(out, seed) {
      try {
        return copy.read(out, seed);
      } catch (error) {
        if (!(error instanceof DamageError)) throw error;
        file.isSuspect = true;
        throw new AppError("file.unreadable", error.message, { retryable: true });
      }
    },
  };
}

function* tableFrames(frames: CopyFrameWriter, name: string, rows: Iterable<TableEntry>): Generator<Uint8Array, void> {
  const payload = new GrowingBytes();
  let isNamed = false;
  for (const { key, value } of rows) {
    if (!isNamed) yield frames.frame(frameKinds.table, utf8(name));
    isNamed = true;
    payload.appendWithLength(key);
    payload.appendWithLength(value);
    if (payload.length < copyRowsBytes) continue;
    yield frames.frame(frameKinds.rows, payload.view());
    payload.length = 0;
  }
  if (payload.length > 0) yield frames.frame(frameKinds.rows, payload.view());
}

/** Reads the file to its end, through `buffer`. */
function digestOf(copy: FileReader, hash: Sha256, buffer: Uint8Array): Uint8Array {
  while (copy.bytesLeft > 0) {
    const piece = buffer.subarray(0, copy.bytesLeft);
    copy.read(piece);
    hash.update(piece);
  }
  return hash.digest();
}

function* fileFrames(frames: CopyFrameWriter, name: string, copy: FileReader): Generator<Uint8Array, void> {
  while (copy.bytesLeft > 0)
    yield frames.filled(frameKinds.bytes, Math.min(copy.bytesLeft, copyPieceBytes), (out, seed) =>
      copy.read(out, seed),
    );
  yield frames.frame(frameKinds.file, utf8(name));
}
