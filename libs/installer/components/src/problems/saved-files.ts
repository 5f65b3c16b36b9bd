// The small files in which a tracker keeps its log and its settings across restarts.
import { tryReadText } from "@keelson/adapters/node";
import { writeWhole } from "@keelson/adapters/whole-file";
import { jsonFields } from "@keelson/base";
import type { ProblemLog } from "@keelson/findings/problems";
import type { TrackerPorts } from "./tracker.ts";

/** The stored form of a log, in a file and in the store. */
export function encodeLog(log: ProblemLog): string {
  return JSON.stringify({ format: 1, ...log });
}

/** Undefined for anything else, which the next write replaces. */
export function decodeLog(text: string): ProblemLog | undefined {
  const { format, sinceMs, problems } = jsonFields(text);
  return format === 1 && typeof sinceMs === "number" && Array.isArray(problems) ? { sinceMs, problems } : undefined;
}

/** The ports for a log in this file. */
export function logFile(path: string): Pick<TrackerPorts, "saved" | "save"> {
  return { saved: decodeLog(tryReadText(path) ?? ""), save: (log) => saveText(path, encodeLog(log)) };
}

/** Does nothing on a disk that is full or has failed, which is just when notifications must go on. */
export function saveText(path: string, text: string): void {
  try {
    writeWhole(path, text);
  } catch {
    // The text stays in memory, and the disk has a problem of its own.
  }
}
