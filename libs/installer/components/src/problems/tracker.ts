// Keeps the log of a cluster's problems, in the agent of each control plane and in the supervisor of a local cluster.
//
// While the store works, one control plane holds a lease and is the reporter: it updates the shared log and sends the
// notifications, and the others copy the log. While nobody holds the lease, as without a quorum, each keeps the log by itself, the
// first of them that is up sends, and the logs are merged afterwards. Nothing is written while nothing changes.
import { messageOf } from "@keelson/base";
import {
  type IncidentLog,
  incidentsOf,
  mergeLogs,
  noTimers,
  type Observation,
  openProblems,
  type ProblemList,
  type ProblemLog,
  type Timers,
  track,
  withQuorumBack,
} from "@keelson/findings/problems";
import type { Clock, HttpClient, Timer } from "@keelson/ports";
import type { NotificationSettings } from "./destinations.ts";
import { lookAgainMs, lookEveryMs, staleAfterMs, unsharedMsMax } from "./limits.ts";
import { heartbeatObject, Notifier, type TestResult } from "./notifier.ts";

/** `reporter` holds the lease, and `follower` knows that another does. `stand-in` and `bystander`: nobody does. */
export type TrackerRole = "reporter" | "follower" | "stand-in" | "bystander";

/** The shared log at a revision of the store. It is undefined in a cluster that has none yet. */
export type SharedLog = { readonly log: ProblemLog | undefined; readonly revision: number };

/** How the trackers of a cluster work together. None of these rejects. */
export type Sharing = {
  /** Renews or competes for the lease. `shared` is absent without a quorum. */
  readonly exchange: () => Promise<{ readonly role: TrackerRole; readonly shared?: SharedLog }>;
  /** Replaces the log if it is still at `revision`, and returns its new revision. Otherwise undefined. */
  readonly write: (log: ProblemLog, revision: number) => Promise<number | undefined>;
  /** Gives up the lease. */
  readonly resign: () => Promise<void>;
};

/** What a tracker needs. */
export type TrackerPorts = {
  readonly clock: Clock;
  readonly http: HttpClient;
  /** This machine's name. */
  readonly observer: string;
  /** The log that `save` has last saved. */
  readonly saved: ProblemLog | undefined;
  readonly save: (log: ProblemLog) => void;
  /** Looks at the cluster, without waiting for anything. Undefined while it is too early to tell. */
  readonly observe: (log: ProblemLog, role: TrackerRole) => Observation | undefined;
  readonly settings: () => NotificationSettings | undefined;
  /** Absent if this is the cluster's only tracker. */
  readonly sharing?: Sharing;
};

export class ProblemTracker {
  readonly #ports: TrackerPorts;
  readonly #notifier: Notifier;
  #log: ProblemLog;
  #timers: Timers = noTimers;
  #suspected: readonly string[] = [];
  #unknown: readonly string[] = ["the cluster has not been looked at yet"];
  #lookedMs: number;
  /** When the shared log was last read. */
  #comparedMs: number;
  /** The revision of the shared log on which `#log` is based. */
  #revision: number | undefined;
  /** Whether `#log` has something that the shared log may lack. */
  #hasNews = true;
  /** Since when its writes have failed. */
  #failingSinceMs: number | undefined;
  #steps: Promise<void> = Promise.resolve();
  #timer: Timer | undefined;
  #isStopped = false;

  /** Starts to look at once. */
  constructor(ports: TrackerPorts) {
    const { clock, saved } = ports;
    this.#ports = ports;
    this.#log = saved ?? { sinceMs: clock.wallMs(), problems: [] };
    this.#lookedMs = clock.monoMs();
    this.#comparedMs = clock.monoMs();
    this.#notifier = new Notifier(ports, (change) => this.#change(change(this.#log)));
    void this.#stepNow();
  }

  /** The problems now. */
  list(): ProblemList {
    const isStale = this.#ports.clock.monoMs() - this.#lookedMs > staleAfterMs;
    return {
      problems: openProblems(this.#log),
      suspected: this.#suspected,
      unknown: isStale ? [`${this.#ports.observer} has not finished a look at the cluster lately`] : this.#unknown,
    };
  }

  incidents(): IncidentLog {
    return incidentsOf(this.#log);
  }

  /** Sends a test to the destinations that are set now. There is no result without any. */
  async test(): Promise<readonly TestResult[]> {
    await this.#stepNow();
    const settings = this.#ports.settings();
    return settings === undefined ? [] : this.#notifier.test(settings);
  }

  /** A step that is under way is not waited for. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #stepNow(): Promise<void> {
    this.#steps = this.#steps.then(async () => {
      this.#timer?.cancel();
      if (this.#isStopped) return;
      try {
        await this.#step();
      } catch (error) {
        // The agent also supervises the cluster's processes, and must outlive a fault in here.
        this.#unknown = [`the cluster could not be looked at: ${messageOf(error)}`];
      }
      const isSettled = this.#suspected.length + this.#unknown.length === 0 && openProblems(this.#log).length === 0;
      if (!this.#isStopped)
        this.#timer = this.#ports.clock.after(isSettled ? lookEveryMs : lookAgainMs, () => void this.#stepNow());
    });
    return this.#steps;
  }

  async #step(): Promise<void> {
    const { clock, sharing, settings } = this.#ports;
    const { role, shared } = (await sharing?.exchange()) ?? { role: "reporter" };
    if (this.#isStopped) return;
    if (shared !== undefined) {
      // Only this machine can end the lost quorum that it has seen, and it does so before the merge compares times.
      this.#change(withQuorumBack(this.#log, clock.wallMs()));
      this.#adopt(shared);
    }
    const hasLooked = this.#look(role);
    this.#lookedMs = clock.monoMs();
    const isCompared = sharing === undefined || shared !== undefined;
    if (isCompared) this.#comparedMs = clock.monoMs();
    if (role === "follower" || role === "bystander") this.#notifier.standBy();
    else if (hasLooked && this.#isWorthSending(isCompared))
      this.#notifier.send(settings(), this.#log, this.#isAllWell());
    if (sharing !== undefined && shared !== undefined) await this.#share(sharing, role);
  }

  #adopt({ log, revision }: SharedLog): void {
    const { clock, observer, save } = this.#ports;
    if (revision === this.#revision) return;
    this.#revision = revision;
    if (log === undefined) {
      this.#hasNews = true;
      return;
    }
    this.#log = this.#hasNews ? mergeLogs(log, this.#log, { observer, nowMs: clock.wallMs() }) : log;
    if (JSON.stringify(this.#log) === JSON.stringify(log)) this.#hasNews = false;
    save(this.#log);
  }

  /** A follower only keeps its timers, so that it can date a problem if it takes over. False if it is too early. */
  #look(role: TrackerRole): boolean {
    const { clock, observe } = this.#ports;
    const seen = observe(this.#log, role);
    if (seen === undefined) return false;
    const now = { wallMs: clock.wallMs(), monoMs: clock.monoMs() };
    const before = { log: this.#log, timers: this.#timers };
    const conditions = [...seen.conditions, ...(role === "follower" ? [] : this.#notifier.conditions())];
    const { log, timers, suspected } = track(before, { ...seen, conditions }, now);
    this.#timers = timers;
    this.#unknown = seen.unknown;
    if (role !== "follower") this.#change(log);
    const known = new Set(this.#log.problems.map(({ id }) => id));
    const unlisted = log.problems.filter(({ id }) => !known.has(id)).map(({ message }) => message);
    this.#suspected = [...suspected, ...unlisted];
    return true;
  }

  #change(log: ProblemLog): void {
    if (log === this.#log || this.#isStopped) return;
    this.#log = log;
    this.#hasNews = true;
    this.#ports.save(log);
  }

  async #share(sharing: Sharing, role: TrackerRole): Promise<void> {
    const log = this.#log;
    if (!this.#hasNews || this.#revision === undefined) return;
    const revision = await sharing.write(log, this.#revision);
    if (revision !== undefined) {
      this.#revision = revision;
      this.#hasNews = log !== this.#log;
      this.#failingSinceMs = undefined;
      return;
    }
    // A store that is out of space still renews the lease, and the followers would go on showing an old log.
    this.#failingSinceMs ??= this.#ports.clock.monoMs();
    if (role === "reporter" && this.#ports.clock.monoMs() - this.#failingSinceMs > unsharedMsMax)
      await sharing.resign();
  }

  /** A log that could not be compared with the shared one may be old. It is sent once that is known to be no hiccup. */
  #isWorthSending(isCompared: boolean): boolean {
    const hasLostQuorum = openProblems(this.#log).some(({ check }) => check === "Quorum");
    return isCompared || hasLostQuorum || this.#ports.clock.monoMs() - this.#comparedMs > staleAfterMs;
  }

  #isAllWell(): boolean {
    const problems = openProblems(this.#log).filter(({ object }) => object !== heartbeatObject);
    return problems.length === 0 && this.#unknown.length === 0;
  }
}
