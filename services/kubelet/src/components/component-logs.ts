// Serves `kubectl logs` for a host process, from its log file or from systemd's journal. Lines are converted to the
// format of container logs, so that the options work as for any pod.
import { isJsonObject, parseJson, parseTime } from "@keelson/api";
import { AppError, text, utf8 } from "@keelson/base";
import { type HostProcess, LogLines, type LogOptions, TailFinder } from "@keelson/pods";
import type { Disk, DiskFile, HttpResponse, Programs, Scope } from "@keelson/ports";
import { journalLinesMax, journalPollMs, logPollMs, logReadBytesMax } from "../limits.ts";

export type LogWorld = { readonly disk: Disk; readonly programs: Programs; readonly scope: Scope };

type Entry = { readonly ms: number; readonly line: string };
/** Each call yields what was written since the one before. */
type Source = () => AsyncIterable<readonly Entry[]>;

/** Follows across restarts of the process, since its log holds all runs. */
export async function streamComponentLog(
  world: LogWorld,
  { process, options, response }: { process: HostProcess; options: LogOptions; response: HttpResponse },
): Promise<void> {
  const { journalTag, logFile } = process;
  const source =
    journalTag === undefined
      ? fileSource(world.disk, logFile, options)
      : journalSource(world.programs, journalTag, options);
  const lines = new LogLines(options);
  const isOver = (): boolean => lines.full || response.closed || world.scope.stopped;
  response.head(200, { "content-type": "text/plain; charset=utf-8" }, { flush: true });
  do {
    for await (const entries of source()) {
      const out = lines.push(
        utf8(entries.map(({ ms, line }) => `${new Date(ms).toISOString()} stdout F ${line}\n`).join("")),
      );
      if (out.length > 0 && !response.write(out)) await response.drained();
      if (isOver()) break;
    }
    if (options.follow) await world.scope.sleep(journalTag === undefined ? logPollMs : journalPollMs);
  } while (options.follow && !isOver());
  response.end();
}

/** The current file only, as upstream. A line without a time has that of the line before. */
function fileSource(disk: Disk, path: string, { tailLines }: LogOptions): Source {
  let offset: number | undefined;
  let ms = 0;
  const entryOf = (line: string): Entry => {
    ms = timeOf(line) ?? ms;
    return { ms, line };
  };
  return async function* () {
    if (!(await disk.exists(path))) return;
    const file = await disk.open(path, { readOnly: true });
    try {
      const size = await file.size();
      offset ??= tailLines === undefined ? 0 : await startOfTail(file, size, tailLines);
      if (size < offset) offset = 0; // rotation has emptied it
      while (offset < size) {
        const piece = await file.read(offset, Math.min(logReadBytesMax, size - offset));
        // An unfinished line waits for its end. One that is longer than a piece is split.
        const length = piece.lastIndexOf(10) + 1 || (piece.length === logReadBytesMax ? piece.length : 0);
        if (length === 0) return;
        offset += length;
        yield text(piece.subarray(0, length)).replace(/\n$/, "").split("\n").map(entryOf);
      }
    } finally {
      await file.close();
    }
  };
}

/** Of a line of Keelson or containerd, or of NATS, which writes local time. */
function timeOf(line: string): number | undefined {
  const local = /^\[\d+\] ([\d/]{10}) ([\d:.]{12})/.exec(line);
  if (local !== null) return Date.parse(`${local[1]?.replaceAll("/", "-")}T${local[2]}`) || undefined;
  return parseTime(/^\{?"?time"?[:=]"([^"]+)"/.exec(line)?.[1] ?? "");
}

async function startOfTail(file: DiskFile, size: number, lines: number): Promise<number> {
  if (lines === 0) return size;
  const finder = new TailFinder(lines);
  for (let end = size; end > 0; end -= logReadBytesMax) {
    const start = Math.max(0, end - logReadBytesMax);
    const found = finder.push(await file.read(start, end - start));
    if (found !== undefined) return start + found;
  }
  return 0;
}

function journalSource(programs: Programs, tag: string, { tailLines = journalLinesMax }: LogOptions): Source {
  let cursor: string | undefined;
  let wanted = Math.min(tailLines, journalLinesMax);
  return async function* () {
    // At least one line, for its cursor. Only root's lines: any user can write under any tag.
    const range = [`--lines=${Math.max(1, wanted)}`, ...(cursor === undefined ? [] : [`--after-cursor=${cursor}`])];
    const format = ["--quiet", "--all", "--output=json", "--output-fields=MESSAGE"];
    const { code, stdout, stderr } = await programs.run("journalctl", [
      ...format,
      ...range,
      `SYSLOG_IDENTIFIER=${tag}`,
      "_UID=0",
    ]);
    if (code !== 0) throw new AppError("program.failed", `journalctl: ${stderr.trim()}`);
    const records = stdout.split("\n").flatMap((line) => {
      const parsed = parseJson(line);
      return parsed.ok && isJsonObject(parsed.value) ? [parsed.value] : [];
    });
    const last = records.at(-1)?.["__CURSOR"];
    cursor = typeof last === "string" ? last : cursor;
    yield (wanted === 0 ? [] : records).map(({ MESSAGE: message, __REALTIME_TIMESTAMP: micros }) => ({
      ms: Math.floor(Number(micros) / 1_000),
      // A message with control characters is a list of bytes.
      line: Array.isArray(message)
        ? text(Uint8Array.from(message as number[]))
        : typeof message === "string"
          ? message
          : "",
    }));
    wanted = journalLinesMax;
  };
}
