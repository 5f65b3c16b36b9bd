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
import type { criv1 } from "@keelson/wire";
import { terminationLogReadBytes } from "../limits.ts";

export async function readTerminationMessage(files: FileTree, status: criv1.ContainerStatus): Promise<string> {
  const { annotations, exitCode, logPath, message: runtimeMessage, mounts } = status;
  const path = annotations[terminationMessagePathAnnotation];
  const hostPath = mounts.find(({ containerPath }) => containerPath === path)?.hostPath;
  const file = hostPath === undefined ? emptyBytes : await endOf(files, hostPath, terminationFileBytesMax);
  const wantsLog = logPath !== "" && fallsBackToLogs(annotations[terminationMessagePolicyAnnotation], exitCode);
  const log = wantsLog && file.length === 0 ? await endOf(files, logPath, terminationLogReadBytes) : undefined;
  return terminationMessage({ runtimeMessage, file, log });
}

/** Empty when there is no such file (any more). */
async function endOf(files: FileTree, path: string, lastBytes: number): Promise<Uint8Array> {
  try {
    return await files.read(path, { lastBytes });
  } catch (error) {
    if (error instanceof AppError) return emptyBytes;
    throw error;
  }
}
