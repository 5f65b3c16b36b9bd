// Container log rotation: renames a log that has grown too large, has the runtime reopen it, and deletes the oldest
// rotated files. File names are upstream's, so that log collectors work.
import { messageOf } from "@keelson/base";
import { containerLogPath, podLogDirectory, type RuntimePod } from "@keelson/pods";
import type { Clock, FileTree, Logger, Scope } from "@keelson/ports";
import type { RuntimeClient } from "../cri/runtime-client.ts";
import { logsEveryMs } from "../limits.ts";
import { makeDirectories, parentOf } from "../volumes/directories.ts";

export type LogRotationOptions = {
  readonly runtime: Pick<RuntimeClient, "reopenLog">;
  readonly files: FileTree;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly logRoot: string;
  readonly sizeBytesMax: number;
  /** Includes the active file. */
  readonly filesMax: number;
  readonly everyMs?: number | undefined;
  readonly pods: () => readonly RuntimePod[];
};

export async function rotateLogs(options: LogRotationOptions, scope: Scope): Promise<void> {
  const { logger, logRoot, pods, everyMs = logsEveryMs } = options;
  while (!scope.stopped) {
    await scope.sleep(everyMs);
    for (const pod of pods())
      for (const { id, name, attempt, phase } of pod.containers) {
        if (scope.stopped || phase !== "running") continue;
        const path = `${podLogDirectory(logRoot, pod)}/${containerLogPath(name, attempt)}`;
        try {
          await rotate(options, { id, path });
        } catch (error) {
          logger.log("warn", "failed to rotate a container's log", { path, reason: messageOf(error) });
        }
      }
  }
}

/** Rotates the log of the running container `id` if it has grown too large. */
export async function rotate(
  { clock, files, filesMax, logger, runtime, sizeBytesMax }: Omit<LogRotationOptions, "pods" | "logRoot">,
  { id, path }: { readonly id: string; readonly path: string },
): Promise<void> {
  const size = (await files.look(path))?.sizeBytes;
  if (size === undefined) {
    // The runtime still writes to the removed file, which nobody can read and which grows without a limit.
    await makeDirectories(files, parentOf(path), 0o755);
    return await runtime.reopenLog(id);
  }
  if (size <= sizeBytesMax) return;
  const [folder, name] = [path.slice(0, path.lastIndexOf("/")), path.slice(path.lastIndexOf("/") + 1)];
  const rotatedFiles = (await files.list(folder)).filter((other) => other.startsWith(`${name}.`)).sort();
  // The limit includes the active file and the one being rotated.
  for (const old of rotatedFiles.slice(0, Math.max(0, rotatedFiles.length - (filesMax - 2))))
    await files
      .remove(`${folder}/${old}`)
      .catch((error: unknown) =>
        logger.log("warn", "failed to remove a rotated log", { path: `${folder}/${old}`, reason: messageOf(error) }),
      );
  // Readers order the files by name, also after the clock has been set back.
  const rotated = `${path}.${stamp(Math.max(clock.wallMs(), stampMs(rotatedFiles.at(-1)) + 1_000))}`;
  await files.rename(path, rotated);
  try {
    await runtime.reopenLog(id);
  } catch (error) {
    // The runtime is still writing to the file, so restore its name or readers would miss lines.
    await files.rename(rotated, path);
    throw error;
  }
}

/** `20260131-235959`. */
function stamp(wallMs: number): string {
  return new Date(wallMs).toISOString().slice(0, 19).replace(/[-:]/g, "").replace("T", "-");
}

/** The time in a rotated file's name; 0 if it has none. */
function stampMs(name = ""): number {
  const [, year, month, day, hour, minute, second] = /\.(\d{4})(\d\d)(\d\d)-(\d\d)(\d\d)(\d\d)/.exec(name) ?? [];
  return Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}Z`) || 0;
}
