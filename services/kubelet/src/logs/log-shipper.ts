// Ships the logs of this node's containers to one sink, at least once and in order. One batch is in flight at a time, and
// the log files are the queue: a run holds at most one pass of lines in memory. When a batch fails, each of its runs tries
// again alone, in turn with the others, so a run whose lines always fail delays nobody for long.
import { isMirrorPod, type Pod } from "@keelson/api";
import { AppError, backoffMs, messageOf, must, type Prng, withJitter } from "@keelson/base";
import { countLines, lastTime, RateLimit, runKey, type SentChunk } from "@keelson/logs";
import { containerLogPath, podLogDirectory, type RuntimePod } from "@keelson/pods";
import type { Clock, Counter, Disk, Scope, Telemetry } from "@keelson/ports";
import { logShipping } from "../limits.ts";
import { type ApiPod, type Checkpoint, loadCheckpoints, saveCheckpoints } from "./checkpoints.ts";
import { RunTail } from "./run-tail.ts";
import type { LogSink } from "./sinks.ts";

export type LogShipperOptions = {
  readonly clock: Clock;
  readonly prng: Prng;
  readonly disk: Disk;
  readonly telemetry: Pick<Telemetry, "logger" | "metrics">;
  readonly sink: LogSink;
  readonly logRoot: string;
  readonly podBytesPerSecond: number;
  readonly runtime: { uids(): readonly string[]; get(uid: string): RuntimePod };
  /** By `namespace/name`. */
  readonly apiPod: (key: string) => Pod | undefined;
};

type Batch = Map<SentChunk, RunTail>;

const warnEveryMs = 10 * 60_000;

export class LogShipper {
  readonly #options: LogShipperOptions;
  /** In the order of their next turn. */
  readonly #tails = new Map<string, RunTail>();
  readonly #limits = new Map<string, RateLimit>();
  readonly #lines: Counter;
  #checkpoints: ReadonlyMap<string, Checkpoint> | undefined;
  #saved = { json: "{}", atMs: -Infinity };
  #warnedMs = -Infinity;

  constructor(options: LogShipperOptions) {
    this.#options = options;
    this.#lines = options.telemetry.metrics.counter(
      "keelson_kubelet_log_lines_total",
      "Container log lines by sink and result: shipped, rate_limited or rejected.",
    );
  }

  /** Call it whenever the runtime's state of a pod changes: a short job may be gone before the next pass. */
  notice(uid: string): void {
    if (this.#checkpoints === undefined) return;
    const { disk, logRoot, podBytesPerSecond, runtime } = this.#options;
    const pod = runtime.get(uid);
    const apiPod = this.#apiPodOf(pod);
    for (const { name, attempt, phase } of pod.containers.filter(({ phase }) => phase !== "created")) {
      const run = { namespace: pod.namespace, pod: pod.name, uid, container: name, restart: attempt };
      const key = runKey(run);
      let tail = this.#tails.get(key);
      if (tail === undefined) {
        const limit = this.#limits.get(uid) ?? new RateLimit(podBytesPerSecond);
        const path = `${podLogDirectory(logRoot, pod)}/${containerLogPath(name, attempt)}`;
        tail = new RunTail({ disk, path, run, limit, checkpoint: this.#checkpoints.get(key) });
        this.#limits.set(uid, limit);
        this.#tails.set(key, tail);
      }
      tail.apiPod = apiPod ?? tail.apiPod;
      tail.hasExited = phase === "exited";
      tail.removedMs = undefined;
    }
  }

  /** Drops the lines of these pods that have been read and not delivered. Each name is `NAMESPACE/NAME`. */
  discard(names: readonly string[]): void {
    for (const tail of this.#tails.values())
      if (names.includes(`${tail.run.namespace}/${tail.run.pod}`)) tail.held = [];
  }

  async run(scope: Scope): Promise<void> {
    this.#checkpoints = await loadCheckpoints(this.#options.disk, this.#checkpointPath);
    let failures = 0;
    while (!scope.stopped) {
      await this.#survey();
      const { batch, isBehind } = await this.#collect();
      const error = batch.size > 0 ? await this.#deliver(batch) : undefined;
      await this.#save(logShipping.checkpointEveryMs);
      if (error === undefined) {
        failures = 0;
        await scope.sleep(isBehind ? logShipping.busyPauseMs : logShipping.passEveryMs);
      } else {
        this.#warnOfFailure(error);
        const pauseMs = backoffMs(++failures, logShipping.passEveryMs, logShipping.retryMsMax);
        await scope.sleep(withJitter(pauseMs, this.#options.prng));
      }
    }
    await this.#save(0);
    for (const tail of this.#tails.values()) await tail.close();
  }

  get #checkpointPath(): string {
    return `${this.#options.logRoot}/.shipped-${this.#options.sink.name}.json`;
  }

  #apiPodOf({ namespace, name, uid }: RuntimePod): ApiPod | undefined {
    const metadata = this.#options.apiPod(`${namespace}/${name}`)?.metadata;
    if (metadata?.uid === undefined) return undefined;
    const isSame = metadata.uid === uid || isMirrorPod({ metadata });
    return isSame ? { uid: metadata.uid, resourceVersion: metadata.resourceVersion ?? "" } : undefined;
  }

  /** Finds new runs, and lets go of removed ones: an open file keeps its disk space. */
  async #survey(): Promise<void> {
    const { clock, runtime } = this.#options;
    const nowMs = clock.monoMs();
    for (const tail of this.#tails.values()) tail.removedMs ??= nowMs;
    for (const uid of runtime.uids()) this.notice(uid);
    const removed = [...this.#tails].filter(([, { removedMs }]) => removedMs !== undefined);
    for (const [index, [key, tail]] of removed.entries()) {
      tail.hasExited = true;
      const isOverdue = nowMs - (tail.removedMs ?? nowMs) > logShipping.removedKeptMs;
      const isDone = tail.isFinished && tail.held.length === 0;
      if (!isDone && !isOverdue && removed.length - index <= logShipping.removedRunsMax) continue;
      this.#tails.delete(key);
      await tail.close();
    }
    const uids = new Set([...this.#tails.values()].map(({ run }) => run.uid));
    for (const uid of this.#limits.keys()) if (!uids.has(uid)) this.#limits.delete(uid);
  }

  async #collect(): Promise<{ readonly batch: Batch; readonly isBehind: boolean }> {
    const batch: Batch = new Map();
    let length = 0;
    let isBehind = false;
    for (const [key, tail] of [...this.#tails]) {
      if (length >= logShipping.batchLength || batch.size >= logShipping.batchChunks) return { batch, isBehind: true };
      if (tail.held.length > 0 && batch.size > 0) {
        isBehind = true;
        continue;
      }
      this.#tails.delete(key);
      this.#tails.set(key, tail);
      if (tail.held.length > 0) return { batch: new Map(tail.held.map((chunk) => [chunk, tail])), isBehind: true };
      try {
        for (const chunk of await tail.read()) {
          batch.set(chunk, tail);
          length += chunk.lines.length;
        }
        isBehind ||= tail.isBehind;
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        this.#warn("cannot read a container's log", error);
      }
    }
    return { batch, isBehind };
  }

  /** Returns the error if the sink asks to send the batch again. */
  async #deliver(batch: Batch): Promise<AppError | undefined> {
    const byTail = Map.groupBy(batch.keys(), (chunk) => must(batch.get(chunk), "a chunk has its run"));
    for (const [tail, chunks] of byTail) tail.held = chunks;
    try {
      const rejected = await this.#options.sink.send([...batch.keys()]);
      // A sink rejects a whole batch for the fault of one run.
      if (rejected.length === batch.size && byTail.size > 1) return undefined;
      for (const [chunk, tail] of batch) {
        tail.held = [];
        tail.shippedTime = lastTime(chunk.lines);
        this.#count(chunk, rejected.includes(chunk) ? "rejected" : "shipped");
      }
      return undefined;
    } catch (error) {
      if (error instanceof AppError) return error;
      throw error;
    }
  }

  /** Not each time: a cluster without a log store fails for ever. */
  #warnOfFailure(error: AppError): void {
    const nowMs = this.#options.clock.monoMs();
    if (nowMs - this.#warnedMs < warnEveryMs) return;
    this.#warnedMs = nowMs;
    this.#warn("cannot ship container logs yet", error);
  }

  #count({ lines }: SentChunk, result: string): void {
    const sink = this.#options.sink.name;
    const { kept, dropped } = countLines(lines);
    this.#lines.add(kept, { sink, result });
    this.#lines.add(dropped, { sink, result: "rate_limited" });
  }

  async #save(intervalMs: number): Promise<void> {
    const { clock, disk } = this.#options;
    if (clock.monoMs() - this.#saved.atMs < intervalMs) return;
    const checkpoints = [...this.#tails]
      .filter(([, { apiPod }]) => apiPod !== undefined)
      .map(([key, { apiPod, shippedTime }]) => [key, { ...apiPod, time: shippedTime }] as const)
      .sort(([a], [b]) => (a < b ? -1 : 1));
    const json = JSON.stringify(Object.fromEntries(checkpoints));
    const isChanged = json !== this.#saved.json;
    this.#saved = { json, atMs: clock.monoMs() };
    // A simulated runtime creates the directory only with the first line of output.
    if (isChanged && (await disk.exists(this.#options.logRoot)))
      await saveCheckpoints(disk, this.#checkpointPath, json).catch((error: unknown) =>
        this.#warn("cannot save how far container logs have been shipped", error),
      );
  }

  #warn(message: string, error: unknown): void {
    this.#options.telemetry.logger.log("warn", message, { sink: this.#options.sink.name, reason: messageOf(error) });
  }
}
