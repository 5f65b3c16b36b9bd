// A container's termination message: the file that it wrote, or the tail of its log.
import { text, utf8 } from "@keelson/base";
import { LogLines, TailFinder } from "../logs/log-lines.ts";
import { terminationLogBytesMax, terminationLogLinesMax, terminationMessagesBytesMax } from "../limits.ts";

export type TerminationMessageInput = {
  /** The runtime's own message; usually empty. */
  readonly runtimeMessage: string;
  /** Tail of the termination message file. */
  readonly file: Uint8Array;
  /** Tail of the CRI log file, for FallbackToLogsOnError; may begin mid-line. */
  readonly log: Uint8Array | undefined;
};

export function terminationMessage({ runtimeMessage, file, log }: TerminationMessageInput): string {
  const own = file.length > 0 || log === undefined ? text(file) : endOfLog(log);
  return runtimeMessage === "" || own === "" ? `${runtimeMessage}${own}` : `${runtimeMessage}: ${own}`;
}

/** Whether to use the log: the policy is `FallbackToLogsOnError` and the container failed. */
export function fallsBackToLogs(policy: string | undefined, exitCode: number): boolean {
  return policy === "FallbackToLogsOnError" && exitCode !== 0;
}

/** Truncates a message to its share of the pod's total limit. */
export function shortened(message: string, containers: number): string {
  const bytes = utf8(message);
  const bytesMax = Math.floor(terminationMessagesBytesMax / Math.max(1, containers));
  return bytes.length <= bytesMax ? message : text(bytes.subarray(0, bytesMax));
}

function endOfLog(log: Uint8Array): string {
  const written = new LogLines({ timestamps: false, sinceMs: undefined, limitBytes: undefined }).push(log);
  const last = written.subarray(new TailFinder(terminationLogLinesMax).push(written) ?? 0);
  return text(last.subarray(Math.max(0, last.length - terminationLogBytesMax)));
}
