// Streams a container's log, to its end or, with follow, until the container exits.
import type { Disk, HttpResponse, Scope } from "@keelson/ports";
import { LogLines, type LogOptions } from "@keelson/pods";
import { logPollMs } from "../limits.ts";
import { LogFiles } from "./log-files.ts";

export type LogStream = {
  readonly disk: Disk;
  readonly scope: Scope;
  /** The file that is, or was, being written. */
  readonly path: string;
  readonly options: LogOptions;
  readonly response: HttpResponse;
  /** False once the container has exited and its log is complete. */
  readonly living: () => boolean;
};

/** Sends head and body, and ends the response. A file that does not exist (yet) reads as empty. */
export async function streamLogs(stream: LogStream): Promise<void> {
  const { disk, options, path, response, scope } = stream;
  response.head(200, { "content-type": "text/plain; charset=utf-8" }, { flush: true });
  const files = new LogFiles(disk, path);
  const lines = new LogLines(options);
  try {
    const tailBytes = options.tailLines === undefined ? Infinity : await files.seekTail(options.tailLines);
    // Without follow, lines that are written from now on would make the tail too long.
    const bytesMax = options.follow ? Infinity : tailBytes;
    for (;;) {
      // Check before reading, so that an exiting container's last output is not missed.
      const living = stream.living();
      await copy(files, lines, response, bytesMax);
      if (!options.follow || !living || lines.full || response.closed || scope.stopped) break;
      await scope.sleep(logPollMs);
    }
    response.end(lines.full ? undefined : lines.end());
  } finally {
    await files.close();
  }
}

async function copy(files: LogFiles, lines: LogLines, response: HttpResponse, bytesMax: number): Promise<void> {
  for (let left = bytesMax; left > 0 && !lines.full && !response.closed;) {
    const piece = (await files.read()).subarray(0, left);
    if (piece.length === 0) return;
    left -= piece.length;
    const out = lines.push(piece);
    if (out.length > 0 && !response.write(out)) await response.drained();
  }
}
