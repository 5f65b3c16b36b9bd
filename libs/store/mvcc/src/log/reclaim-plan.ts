// Decides which files of the log are rewritten next. A rewrite either returns the space of freed entries, or joins the
// small files that a quiet store makes, one for each commit. These functions are pure.
import { logFileBytes, logFileEntriesMax, reclaiming } from "../limits.ts";
import type { LogFile } from "./log-file.ts";

export interface ReclaimConditions {
  /** The free disk space. */
  readonly roomBytes: number;
  /** A sweep is freeing entries, so a file that is sparse now may soon need no copy at all. */
  readonly isSweeping: boolean;
}

/** The IDs of one file differ by less than this (log-file.ts). */
const idSpanMax = 2 ** 32;

/** Adjacent files whose live entries are to become one file; empty if there is nothing to do, or no room for it. */
export function nextRewrite(
  files: readonly LogFile[],
  { roomBytes, isSweeping }: ReclaimConditions,
): readonly LogFile[] {
  const bytesMax = (roomBytes - reclaiming.spareBytes) / 2;
  const isShortOfRoom = roomBytes < reclaiming.ampleRoomBytes;
  const freedShareMin = isShortOfRoom ? reclaiming.urgentFreedShare : reclaiming.freedShare;
  const waitsForSweep = isSweeping && !isShortOfRoom && !isMostlyFreed(files);
  const isDue = (file: LogFile): boolean =>
    !file.isSuspect && (file.mustPurge || (!waitsForSweep && file.freedBytes >= freedShareMin * file.facts.size));
  const limit = Math.min(bytesMax, logFileBytes);

  const due = files.findIndex((file) => isDue(file) && file.liveBytes <= bytesMax);
  if (due >= 0) return runFrom(files, due, { limit, takes: isDue });
  for (const [start, file] of files.entries()) {
    if (!isSmall(file)) continue;
    const run = runFrom(files, start, { limit, takes: isSmall });
    if (isWorthJoining(run)) return run;
  }
  return [];
}

function isMostlyFreed(files: readonly LogFile[]): boolean {
  return files.reduce((excess, { freedBytes, liveBytes }) => excess + freedBytes - liveBytes, 0) > 0;
}

function isSmall({ liveBytes, liveEntries, isSuspect }: LogFile): boolean {
  if (isSuspect) return false;
  const { joinedFilesMin } = reclaiming;
  return liveBytes * joinedFilesMin <= logFileBytes && liveEntries * joinedFilesMin <= logFileEntriesMax;
}

/** The file of each entry must grow several times over, so that an entry is copied a logarithmic number of times. */
function isWorthJoining(run: readonly LogFile[]): boolean {
  if (run.length < reclaiming.joinedFilesMin) return false;
  const sizes = run.map(({ liveBytes }) => liveBytes);
  const bytes = sizes.reduce((sum, size) => sum + size, 0);
  return run.length === reclaiming.joinedFilesMax || bytes >= reclaiming.joinGrowthMin * Math.max(...sizes);
}

/** The file at `start`, and those after it that qualify and fit into one file with it. */
function runFrom(
  files: readonly LogFile[],
  start: number,
  { limit, takes }: { readonly limit: number; readonly takes: (file: LogFile) => boolean },
): LogFile[] {
  const run: LogFile[] = [];
  let bytes = 0;
  let entries = 0;
  for (const file of files.slice(start, start + reclaiming.joinedFilesMax)) {
    bytes += file.liveBytes;
    entries += file.liveEntries;
    const idSpan = file.facts.lastId - (run[0] ?? file).facts.firstId;
    const fits = bytes <= limit && entries <= logFileEntriesMax && idSpan < idSpanMax;
    if (run.length > 0 && !(fits && takes(file))) break;
    run.push(file);
  }
  return run;
}
