// Follows the log of one run of a container. The file is opened as soon as the run is seen and stays open until it has
// been read to its end, so the deletion of the pod does not have to wait for shipping.
import { formatLines, LineReader, type RateLimit, type Run, type SentChunk } from "@keelson/logs";
import type { Disk } from "@keelson/ports";
import { LogFiles } from "../api/log-files.ts";
import { logQuietPasses, logReadsPerPassMax } from "../limits.ts";
import type { ApiPod, Checkpoint } from "./checkpoints.ts";

export type RunTailOptions = {
  readonly disk: Disk;
  readonly path: string;
  readonly run: Run;
  readonly limit: RateLimit;
  readonly checkpoint: Checkpoint | undefined;
};

export class RunTail {
  readonly run: Run;
  /** Undefined until the API has shown the pod. */
  apiPod: ApiPod | undefined;
  /** The time of the last line that was delivered. */
  shippedTime: string;
  hasExited = false;
  /** When the runtime stopped listing the container. */
  removedMs: number | undefined;
  /** The last pass stopped before the end of the log. */
  isBehind = false;
  /** Chunks of a batch that failed. Nothing more is read until they have been sent. */
  held: readonly SentChunk[] = [];
  readonly #files: LogFiles;
  readonly #reader: LineReader;
  readonly #opened: Promise<unknown>;
  #emptyPasses = 0;
  #emptyPassesAfterExit = 0;

  constructor({ disk, path, run, limit, checkpoint }: RunTailOptions) {
    this.run = run;
    this.apiPod = checkpoint;
    this.shippedTime = checkpoint?.time ?? "";
    this.#files = new LogFiles(disk, path);
    this.#reader = new LineReader(limit, this.shippedTime);
    this.#opened = this.#files.open().catch(() => undefined); // the first read fails likewise, and reports it
  }

  /** Takes two passes, because a runtime may report the exit before it has written the last output. */
  get isFinished(): boolean {
    return this.#emptyPassesAfterExit >= 2;
  }

  /** One pass: a bounded amount of what is new. */
  async read(): Promise<readonly SentChunk[]> {
    const { apiPod, hasExited } = this;
    if (apiPod === undefined || this.isFinished) return [];
    const isQuiet = !hasExited && ++this.#emptyPasses > logQuietPasses;
    if (isQuiet && this.#emptyPasses % logQuietPasses !== 0) return [];
    await this.#opened;
    let reads = 0;
    for (; reads < logReadsPerPassMax; reads++) {
      const piece = await this.#files.read();
      if (piece.length === 0) break;
      this.#reader.push(piece);
    }
    this.isBehind = reads === logReadsPerPassMax;
    if (!this.isBehind) this.#reader.caughtUp();
    if (reads > 0) this.#emptyPasses = 0;
    else if (hasExited) this.#emptyPassesAfterExit++;
    if (this.isFinished) {
      this.#reader.end();
      await this.close();
    }
    const { uid, resourceVersion } = apiPod;
    return formatLines(this.#reader.take()).map((lines) => ({ ...this.run, uid, resourceVersion, lines }));
  }

  async close(): Promise<void> {
    await this.#opened;
    await this.#files.close();
  }
}
