// Reads an exited container's termination message. The paths of the message file and the log come from the runtime, so
// this also works for containers started by an earlier kubelet.
import { AppError, emptyBytes } from "@keelson/base";
import {
  fallsBackToLogs,
  terminationFileBytesMax,
  terminationMessage,
  terminationMessagePathAnnotation,
  terminationMessagePolicyAnnotation,
} from "@keelson/pods";
import type { FileTree } from "@keelson/ports";
import type { criv1 } from "@keelson/wire/external";
import { terminationLogReadBytes } from "../limits.ts";

export async function readTerminationMessage(files: FileTree, status: criv1.ContainerStatus): Promise<string> {
  const { annotations, exitCode, logPath, message: runtimeMessage, mounts } = status;
  const path = annotations[terminationMessagePathAnnotation];
  // The kubelet's own file comes after the volumes. One of those may have the same path, and be on a server that hangs.
  const hostPath = mounts.findLast(({ containerPath }) => containerPath === path)?.hostPath;
  const file =
    hostPath === undefined ? emptyBytes : await endOf(files, hostPath, { lastBytes: terminationFileBytesMax });
  const wantsLog = logPath !== "" && fallsBackToLogs(annotations[terminationMessagePolicyAnnotation], exitCode);
  // Under Docker, the log is a symlink. The message file, which the container can write, is never followed.
  const ofLog = { lastBytes: terminationLogReadBytes, follow: true };
  const log = wantsLog && file.length === 0 ? await endOf(files, logPath, ofLog) : undefined;
  return terminationMessage({ runtimeMessage, file, log });
}

/** Empty when there is no such file (any more). */
async function endOf(files: FileTree, path: string, options: Parameters<FileTree["read"]>[1]): Promise<Uint8Array> {
  try {
    return await files.read(path, options);
  } catch (error) {
    if (error instanceof AppError) return emptyBytes;
    throw error;
  }
}
