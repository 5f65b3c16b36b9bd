// Sends the log's news to the receiver, and pings the dead man's switch. Each has at most one request under way, which the
// tracker does not wait for, and is tried again until it succeeds.
import { AppError, messageOf, nextBackoffMs } from "@keelson/base";
import {
  alertmanagerBody,
  type Condition,
  holdMs,
  type Notice,
  pendingNotices,
  type ProblemLog,
  resendMs,
  webhookBody,
  withDelivered,
} from "@keelson/findings/problems";
import type { Clock, HttpClient } from "@keelson/ports";
import { alertsDestination, callDestination, type NotificationSettings, shownDestination } from "./destinations.ts";
import { noticesMax, sendRetryMs } from "./limits.ts";

type World = { readonly clock: Clock; readonly http: HttpClient };

/** The result of `keelson notify test` for one destination. */
export type TestResult = { readonly text: string; readonly ok: boolean };

/** The object of the problem of a dead man's switch that cannot be reached. It must not keep the pings from being tried. */
export const heartbeatObject = "heartbeat";

export class Notifier {
  readonly #world: World;
  readonly #notices: Attempts;
  readonly #pings: Attempts;
  /** Records an accepted request in the log, which may have changed since it was sent. */
  readonly #update: (change: (log: ProblemLog) => ProblemLog) => void;
  #repeatedMs = -Infinity;
  #pinged: { readonly url: string; readonly atMs: number } | undefined;

  constructor(world: World, update: (change: (log: ProblemLog) => ProblemLog) => void) {
    this.#world = world;
    this.#update = update;
    this.#notices = new Attempts(world.clock);
    this.#pings = new Attempts(world.clock);
  }

  /** Starts the requests that are due. Only the cluster's reporter calls it. */
  send(settings: NotificationSettings | undefined, log: ProblemLog, isAllWell: boolean): void {
    this.#notify(settings, log);
    this.#ping(settings?.heartbeat, isAllWell);
  }

  /** Another machine sends, so this one's failures are of the past. */
  standBy(): void {
    this.#notices.reset();
    this.#pings.reset();
  }

  /** The destinations that fail. */
  conditions(): readonly Condition[] {
    const failures = [
      { object: "receiver", what: "notifications are not delivered", failure: this.#notices.failure },
      { object: heartbeatObject, what: "the dead man's switch gets no pings", failure: this.#pings.failure },
    ];
    return failures
      .filter(({ failure }) => failure !== undefined)
      .map(({ object, what, failure }) => ({
        check: "Notifications",
        object,
        message: `${what}: ${failure}`,
        remedy: "Repair the receiver, or set another with keelson notify. Then try it:\n    keelson notify test",
        machines: [],
        holdMs: holdMs.notifications,
      }));
  }

  /** Sends a problem that is over at once, and one ping. */
  async test({ cluster, receiver, heartbeat }: NotificationSettings): Promise<readonly TestResult[]> {
    const { clock, http } = this.#world;
    const nowMs = clock.wallMs();
    const problem = {
      id: `Test//${nowMs}`,
      check: "Test",
      object: "",
      severity: "warning",
      message: "this is a test, sent by keelson notify test",
      remedy: "Nothing is wrong.",
      machines: [],
      startMs: nowMs,
      endMs: nowMs,
    } as const;
    const log = { sinceMs: nowMs, problems: [] };
    const resultOf = (call: Promise<void>, text: string): Promise<TestResult> =>
      call.then(
        () => ({ ok: true, text }),
        (error: unknown) => ({ ok: false, text: messageOf(error) }),
      );
    const results: Promise<TestResult>[] = [];
    if (receiver !== undefined) {
      const call = this.#post({ cluster, receiver }, [{ problem, status: "firing" }], log);
      results.push(resultOf(call, `${shownDestination(receiver)} has accepted a test notification`));
    }
    if (heartbeat !== undefined)
      results.push(resultOf(callDestination(http, heartbeat), `${shownDestination(heartbeat)} has accepted a ping`));
    return Promise.all(results);
  }

  #notify(settings: NotificationSettings | undefined, log: ProblemLog): void {
    const { clock } = this.#world;
    const receiver = settings?.receiver;
    if (settings === undefined || receiver === undefined) return this.#notices.reset();
    const [atMs, monoMs] = [clock.wallMs(), clock.monoMs()];
    const repeats = receiver.kind === "alertmanager" && monoMs - this.#repeatedMs >= resendMs;
    const pending = pendingNotices(log, receiver, { nowMs: atMs, repeats });
    const notices = receiver.kind === "webhook" ? pending.slice(0, noticesMax) : pending;
    if (notices.length === 0) return this.#notices.reset();
    this.#notices.start(async () => {
      await this.#post({ cluster: settings.cluster, receiver }, notices, log);
      if (repeats) this.#repeatedMs = monoMs;
      this.#update((current) => withDelivered(current, notices, { receiver: receiver.id, atMs }));
    });
  }

  #post(
    {
      cluster,
      receiver,
    }: { readonly cluster: string; readonly receiver: NonNullable<NotificationSettings["receiver"]> },
    notices: readonly Notice[],
    log: ProblemLog,
  ): Promise<void> {
    const { clock, http } = this.#world;
    if (receiver.kind === "webhook") return callDestination(http, receiver, webhookBody(notices, cluster));
    const body = alertmanagerBody(notices, { cluster, log, nowMs: clock.wallMs() });
    return callDestination(http, alertsDestination(receiver), body);
  }

  #ping(heartbeat: NotificationSettings["heartbeat"], isAllWell: boolean): void {
    if (heartbeat === undefined) return this.#pings.reset();
    const atMs = this.#world.clock.monoMs();
    const isDue = this.#pinged?.url !== heartbeat.url || atMs - this.#pinged.atMs >= heartbeat.everyMs;
    if (!isDue || !isAllWell) return;
    this.#pings.start(async () => {
      await callDestination(this.#world.http, heartbeat);
      this.#pinged = { url: heartbeat.url, atMs };
    });
  }
}

/** One request at a time, with a growing pause after each failure. */
class Attempts {
  /** Why the last one failed, if it did. */
  failure: string | undefined;
  readonly #clock: Clock;
  #isBusy = false;
  #pauseMs = 0;
  #notBeforeMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  start(request: () => Promise<void>): void {
    if (this.#isBusy || this.#clock.monoMs() < this.#notBeforeMs) return;
    this.#isBusy = true;
    void request()
      .then(
        () => this.reset(),
        (error: unknown) => this.#fail(error),
      )
      .finally(() => (this.#isBusy = false));
  }

  reset(): void {
    this.failure = undefined;
    this.#pauseMs = 0;
    this.#notBeforeMs = -Infinity;
  }

  #fail(error: unknown): void {
    // Only the messages of `callDestination` are known to have no credentials.
    this.failure = error instanceof AppError ? error.message : "the request could not be made";
    this.#pauseMs = nextBackoffMs(this.#pauseMs, sendRetryMs.min, sendRetryMs.max);
    this.#notBeforeMs = this.#clock.monoMs() + this.#pauseMs;
  }
}
