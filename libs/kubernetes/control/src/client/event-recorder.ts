// Records core/v1 Events in the background, best effort. A repeated Event increments the count of the first one, as
// shown by `kubectl describe`. Under load Events are delayed, and then dropped.
import { objectKey, resourceType, type EventNote, type EventSubject, type ObjectLike } from "@keelson/api";
import { AppError, Deque, type Prng } from "@keelson/base";
import type { Clock, Logger, Scope } from "@keelson/ports";
import type { ApiClient } from "./contract.ts";
import { EventCorrelator, refresh } from "./event-correlator.ts";
import {
  eventAttemptsMax,
  eventMessageMax,
  eventQueueMax,
  eventSweepEveryMs,
  eventWritersMax,
  eventWritesBurst,
  eventWritesPerSecond,
} from "./limits.ts";

export interface EventRecorder {
  /** Never waits and never fails. `component` is the source shown in the FROM column. */
  record(note: EventNote, component: string): void;
}

export type EventRecorderOptions = {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  /** The writers stop with this scope; queued Events are dropped. */
  readonly scope: Scope;
  /** Node name, for Events of nodes. */
  readonly host?: string | undefined;
  /** Limits the writes; `perSecond` 0 means no limit. The default is upstream's. */
  readonly rate?: WriteRate | undefined;
  /** Whether an object is deleted or finished. Without this, its Events are remembered until newer ones evict them. */
  readonly isGone?: ((subject: EventSubject) => boolean) | undefined;
};

type WriteRate = { readonly perSecond: number; readonly burst: number };

const events = resourceType<CoreEvent>("", "v1", "events", "Event", true);

type CoreEvent = ObjectLike & { readonly count: number; readonly lastTimestamp: string };
type Series = {
  readonly subject: EventSubject;
  readonly name: string;
  readonly namespace: string;
  readonly firstTimestamp: string;
  count: number;
  /** The monotonic time of the last occurrence. */
  lastMs: number;
  written: boolean;
  /** The newest unwritten occurrence; it supersedes earlier ones. */
  pending: Pending | undefined;
};
type Pending = { readonly series: Series; readonly component: string; note: EventNote; at: string };

export function createEventRecorder(options: EventRecorderOptions): EventRecorder {
  const { clock, scope } = options;
  const correlator = new EventCorrelator();
  const known = new Map<string, Series>();
  const waiting = new Deque<Pending>();
  const pace = new RateLimiter(clock, options.rate ?? { perSecond: eventWritesPerSecond, burst: eventWritesBurst });
  let writers = 0;
  let dropped = 0;
  let sweptMs = 0;

  /** A deleted object can still get Events while it is cleaned up, so a series is kept for as long as it recurs. */
  const forgetGone = (nowMs: number): void => {
    sweptMs = nowMs;
    for (const [key, { subject, lastMs }] of known)
      if (nowMs - lastMs >= eventSweepEveryMs && options.isGone?.(subject) === true) known.delete(key);
  };

  const drain = async (): Promise<void> => {
    for (let next = waiting.popFront(); next !== undefined && !scope.stopped; next = waiting.popFront()) {
      const pauseMs = pace.next();
      if (pauseMs > 0) await scope.sleep(pauseMs);
      next.series.pending = undefined;
      await write(options, next);
    }
    writers--;
    if (writers > 0 || dropped === 0) return;
    options.logger.log("warn", "dropped events: the event queue is full", { count: dropped });
    dropped = 0;
  };

  return {
    record: (original, component) => {
      if (scope.stopped) return;
      const nowMs = clock.monoMs();
      const correlated = correlator.take(original, component, nowMs);
      if (correlated === undefined) return;
      const at = new Date(clock.wallMs()).toISOString().replace(/\.\d+Z$/, "Z");
      const { note } = correlated;
      const series = known.get(correlated.series) ?? newSeries(note, at, options);
      series.count++;
      series.lastMs = nowMs;
      refresh(known, correlated.series, series);
      if (nowMs - sweptMs >= eventSweepEveryMs) forgetGone(nowMs);
      if (series.pending !== undefined) return void Object.assign(series.pending, { note, at });
      if (waiting.size >= eventQueueMax) return void dropped++;
      series.pending = { series, note, component, at };
      waiting.pushBack(series.pending);
      if (writers < eventWritersMax) {
        writers++;
        scope.run("events", drain);
      }
    },
  };
}

/** Rate limiter for Event writes. */
class RateLimiter {
  readonly #clock: Clock;
  readonly #rate: WriteRate;
  /** Time at which the full burst is available again. */
  #fullMs = 0;

  constructor(clock: Clock, rate: WriteRate) {
    this.#rate = rate;
    this.#clock = clock;
  }

  /** Reserves the next write and returns the delay until it is allowed. */
  next(): number {
    const { burst, perSecond } = this.#rate;
    if (perSecond === 0) return 0;
    const now = this.#clock.monoMs();
    const periodMs = 1_000 / perSecond;
    this.#fullMs = Math.max(this.#fullMs, now) + periodMs;
    return Math.max(0, this.#fullMs - now - burst * periodMs);
  }
}

function newSeries({ subject }: EventNote, at: string, options: EventRecorderOptions): Series {
  return {
    subject,
    name: `${subject.name}.${suffix(options)}`,
    namespace: subject.namespace === undefined || subject.namespace === "" ? "default" : subject.namespace,
    count: 0,
    lastMs: 0,
    firstTimestamp: at,
    written: false,
    pending: undefined,
  };
}

/** Sixteen hex digits, like upstream's nanosecond timestamps, but made unique with random digits. */
function suffix({ clock, prng }: EventRecorderOptions): string {
  const milliseconds = Math.floor(clock.wallMs()).toString(16).padStart(11, "0").slice(-11);
  return `${milliseconds}${(prng.u32() & 0xfffff).toString(16).padStart(5, "0")}`;
}

async function write(options: EventRecorderOptions, pending: Pending, attempt = 1): Promise<void> {
  const { client, logger } = options;
  const { series, at } = pending;
  const key = objectKey(series.namespace, series.name);
  try {
    if (series.written) {
      const patch = { count: series.count, lastTimestamp: at, message: messageOf(pending) };
      const patched = await client.patch(events, key, patch, { type: "merge" });
      if (patched.ok || patched.status.code !== 404) return;
    }
    const created = await client.create(events, eventObject(pending, options.host));
    // This recorder generated the name, so AlreadyExists means an earlier attempt succeeded and its response was lost.
    series.written = created.ok || created.status.reason === "AlreadyExists";
    // A terminating or deleted namespace rejects Events; that is not worth a warning.
    if (!created.ok && !series.written && created.status.code !== 403 && created.status.code !== 404) {
      logger.log("warn", "event was rejected", { reason: created.status.message });
    }
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    // Only this recorder writes an Event of this name, and the count is absolute.
    if (error.code === "api.uncertain" && attempt < eventAttemptsMax) return await write(options, pending, attempt + 1);
    logger.log("warn", "failed to write event", { reason: error.message });
  }
}

function messageOf({ note }: Pending): string {
  return note.message.slice(0, eventMessageMax);
}

function eventObject(pending: Pending, host: string | undefined): CoreEvent {
  const { series, note, component, at } = pending;
  const event = {
    apiVersion: "v1",
    kind: "Event",
    metadata: { name: series.name, namespace: series.namespace },
    involvedObject: note.subject,
    reason: note.reason,
    message: messageOf(pending),
    type: note.type,
    source: host === undefined ? { component } : { component, host },
    firstTimestamp: series.firstTimestamp,
    lastTimestamp: at,
    count: series.count,
    reportingComponent: component,
    reportingInstance: host ?? "",
  };
  return event;
}
