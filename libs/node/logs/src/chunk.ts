// A chunk holds consecutive lines of one run of a container, each as `TIME TAG TEXT\n`. The tag is `o` for stdout, `e`
// for stderr, or `d` for lines that were dropped, with their number as the text. Stored, it follows a line of JSON.
import { text, utf8 } from "@keelson/base";
import { chunkLengthMax, chunkLengthTarget } from "./limits.ts";
import { timeLength } from "./time.ts";

export type Line = { readonly time: string; readonly tag: "o" | "e" | "d"; readonly text: string };

/** One run of a container, from its start to its exit. */
export type Run = {
  readonly namespace: string;
  readonly pod: string;
  readonly uid: string;
  readonly container: string;
  readonly restart: number;
};

/** What a kubelet sends. `resourceVersion` is one at which the pod existed. */
export type SentChunk = Run & { readonly resourceVersion: string; readonly lines: string };

/** The API server takes everything but the run from the pod, not from the kubelet. */
export type ChunkHeader = Run & {
  /** Absent in the chunks of earlier releases. */
  readonly namespaceUid?: string;
  readonly node: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The container that `kubectl logs` chooses. */
  readonly defaultContainer: string;
};

export type Chunk = { readonly header: ChunkHeader; readonly lines: string };

export function runKey({ uid, container, restart }: Run): string {
  return `${uid}/${container}/${restart}`;
}

/** The `lines` of as many chunks as it takes. */
export function formatLines(lines: readonly Line[]): string[] {
  const chunks: string[] = [];
  let chunk = "";
  for (const { time, tag, text } of lines) {
    chunk += `${time} ${tag} ${text}\n`;
    if (chunk.length < chunkLengthTarget) continue;
    chunks.push(chunk);
    chunk = "";
  }
  return chunk === "" ? chunks : [...chunks, chunk];
}

export function parseLines(lines: string): Line[] {
  return lines
    .slice(0, -1)
    .split("\n")
    .map((line) => ({
      time: line.slice(0, timeLength),
      tag: line[timeLength + 1] as Line["tag"],
      text: line.slice(timeLength + 3),
    }));
}

export function firstTime(lines: string): string {
  return lines.slice(0, timeLength);
}

export function lastTime(lines: string): string {
  const start = lines.lastIndexOf("\n", lines.length - 2) + 1;
  return lines.slice(start, start + timeLength);
}

/** Checks what a kubelet has sent: at least one line, each well-formed, with increasing times. */
export function areValidLines(lines: string): boolean {
  if (lines === "" || lines.length > chunkLengthMax) return false;
  const line = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}Z (?:[oe] [^\n]*|d \d{1,15})\n/y;
  let before = "";
  while (line.lastIndex < lines.length) {
    const time = lines.slice(line.lastIndex, line.lastIndex + timeLength);
    if (!line.test(lines) || time <= before) return false;
    before = time;
  }
  return true;
}

export function encodeChunk({ header, lines }: Chunk): Uint8Array {
  return utf8(`${JSON.stringify(header)}\n${lines}`);
}

export function decodeChunk(bytes: Uint8Array): Chunk {
  const end = bytes.indexOf(10);
  return { header: JSON.parse(text(bytes.subarray(0, end))) as ChunkHeader, lines: text(bytes.subarray(end + 1)) };
}

/** `dropped` is the sum of the counts that stand for dropped lines. */
export function countLines(lines: string): { readonly kept: number; readonly dropped: number } {
  let [kept, dropped] = [0, 0];
  for (let start = 0, end = lines.indexOf("\n"); end >= 0; start = end + 1, end = lines.indexOf("\n", start)) {
    if (lines[start + timeLength + 1] === "d") dropped += Number(lines.slice(start + timeLength + 3, end));
    else kept++;
  }
  return { kept, dropped };
}
