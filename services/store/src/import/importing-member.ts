// One member of the new cluster during an import: it loads a snapshot, follows etcd's watch and keeps comparing, until a
// switch completes its data directory. The identity file is written last, so no store starts on an unfinished import.
import { AppError, messageOf, productVersion } from "@keelson/base";
import { StateImport } from "@keelson/etcd";
import type { OrderedStorage, Scope, Timer } from "@keelson/ports";
import type { mvccpb } from "@keelson/wire";
import { type RestoreWorld, writeFirstLog } from "../member/backup-file.ts";
import { restoreFlushBytes } from "../member/limits.ts";
import { identityFile, type StoreIdentity, writeIdentity } from "../member/store-identity.ts";
import { Comparison, differs } from "./comparison.ts";
import { detailOf, reduceTo } from "./last-events.ts";
import {
  authCheckMs,
  catchUpMs,
  catchUpPollMs,
  compactedEventsMs,
  compareIntervalMs,
  pastEventsMs,
  preparedMs,
  reclaimIntervalMs,
  sourceRetryMs,
} from "./limits.ts";
import type { Agreement, ImportPhase, ImportStatus, Participant } from "./protocol.ts";
import { RecentWrites } from "./recent-writes.ts";
import { SourceSnapshots } from "./snapshots.ts";
import type { SourceSession } from "./source-session.ts";
import type { ImportSource, SourceRevision } from "./source.ts";

export type MemberOptions = {
  readonly name: string;
  /** It exists, and is empty. */
  readonly dataDir: string;
  /** It is empty too. The default is `wal` in the data directory. */
  readonly walDir?: string | undefined;
  readonly identity: StoreIdentity;
  readonly onPhase: (status: ImportStatus) => void;
  readonly onWarning: (text: string) => void;
};

/** While a switch is prepared, no revision is applied. */
type Hold = {
  readonly attempt: string;
  /** The session in which the comparison was made. */
  readonly session: SourceSession;
  readonly released: PromiseWithResolvers<void>;
  timer: Timer;
  agreement?: Agreement;
};

export class ImportingMember implements Participant {
  readonly state: StateImport;
  readonly snapshots: SourceSnapshots;
  readonly writes: RecentWrites;
  readonly #world: RestoreWorld;
  readonly #options: MemberOptions;
  readonly #source: ImportSource;
  readonly #scope: Scope;
  readonly #storage: OrderedStorage;
  readonly #comparison: Comparison;
  readonly #ended = Promise.withResolvers<void>();
  #phase: ImportPhase = "loading";
  /** The events of the state's revision; none if etcd had none for the revision of its snapshot. */
  #lastEvents: readonly mvccpb.Event[] = [];
  /** Undefined while there is none, and nothing that was compared counts. */
  #session: SourceSession | undefined;
  #hold: Hold | undefined;
  #isCommitting = false;
  #unflushedBytes = 0;

  constructor(world: RestoreWorld, options: MemberOptions & { readonly source: ImportSource; readonly scope: Scope }) {
    this.#world = world;
    this.#options = options;
    this.#source = options.source;
    this.#scope = options.scope;
    this.#storage = world.openStorage(`${options.dataDir}/data`);
    this.state = new StateImport(this.#storage);
    this.snapshots = new SourceSnapshots(world, options.source, options.dataDir);
    this.writes = new RecentWrites(options.source);
    this.#comparison = new Comparison(this.state, options.source);
  }

  /** Resolves when the data directory is complete. After a rejection it is of no use. */
  async run(): Promise<void> {
    const scope = this.#scope;
    scope.onStop(() => this.#release());
    this.#enter("loading");
    // The session begins before the snapshot, whose users and roles are not compared with anything later.
    const session = await this.#source.openSession(scope);
    const { isCompacted } = await this.snapshots.loadInto(this.state, () => this.#keepPace());
    this.writes.begin(this.#world.clock.monoMs());
    this.#enter("comparing");
    const start = (name: string, task: () => Promise<void>): void =>
      scope.run(name, () => task().catch(this.#ended.reject));
    start("follow", async () => {
      await this.#follow(session);
      await this.#repeat(0, () => this.#followAgain());
    });
    start("compare", async () => {
      const hasEvents = (): boolean => this.#lastEvents.length > 0 || this.state.revision === 1;
      await this.#waitUntil(hasEvents, isCompacted ? compactedEventsMs : pastEventsMs);
      await this.#repeat(compareIntervalMs, () => this.#compare());
    });
    start("reclaim", () => this.#repeat(reclaimIntervalMs, () => this.#reclaim()));
    start("auth", () => this.#repeat(authCheckMs, () => this.snapshots.refreshAuth()));
    await this.#ended.promise;
  }

  async status(): Promise<ImportStatus> {
    return this.#status();
  }

  /** Waits until the import has reached etcd's revision. Throws AppError `import.not-ready` if that takes too long. */
  async catchUp(revision: number): Promise<void> {
    await this.#waitUntil(() => this.state.revision >= revision || this.#hold !== undefined, catchUpMs);
    if (this.#hold !== undefined) throw this.#notReady("takes part in another switch");
    if (this.#phase === "loading") throw this.#notReady("is still loading");
    if (this.state.revision >= revision) return;
    const remedy = "If it stays there, etcd has compacted a delete that it had not read: start it again";
    throw this.#notReady(`is at revision ${this.state.revision} of ${revision}. ${remedy}`);
  }

  async prepare({ attempt, revision }: Parameters<Participant["prepare"]>[0]): ReturnType<Participant["prepare"]> {
    await this.catchUp(revision);
    const session = this.#session;
    if (this.#hold !== undefined) throw this.#notReady("takes part in another switch");
    if (this.#phase !== "ready" || session === undefined) throw this.#notReady(`is still ${this.#phase}`);
    if (this.state.revision > revision) return null;
    this.#hold = { attempt, session, timer: this.#releaseLater(), released: Promise.withResolvers() };
    await Promise.all([this.#comparison.run(), this.#comparison.compareCounts(), this.#storage.flush()]);
    return { resources: this.state.resources, lastEvents: detailOf(this.#lastEvents) };
  }

  async stage({ attempt, agreement }: Parameters<Participant["stage"]>[0]): Promise<null> {
    if (!(await this.#holdOf(attempt).session.isAlive()))
      throw this.#notReady("has lost its connection to etcd, and compares all keys again");
    const hold = this.#holdOf(attempt);
    hold.agreement = agreement;
    hold.timer.cancel();
    hold.timer = this.#releaseLater();
    return null;
  }

  async commit({ attempt }: Parameters<Participant["commit"]>[0]): Promise<null> {
    const { timer, agreement } = this.#holdOf(attempt);
    if (agreement === undefined) throw this.#notReady("has not prepared this switch");
    timer.cancel();
    this.#isCommitting = true;
    const completed = this.#complete(agreement);
    this.#ended.resolve(completed);
    await completed;
    return null;
  }

  async abort({ attempt }: Parameters<Participant["abort"]>[0]): Promise<null> {
    if (this.#hold?.attempt === attempt && !this.#isCommitting) this.#release();
    return null;
  }

  async #complete(agreement: Agreement): Promise<void> {
    const { dataDir, walDir = `${dataDir}/wal`, identity } = this.#options;
    this.state.finish({ ...agreement, lastEvents: reduceTo(agreement.lastEvents, this.#lastEvents) });
    await this.#storage.flush();
    await this.#storage.close();
    await writeFirstLog(this.#world, { directory: walDir, identity });
    await writeIdentity(this.#world.disk, `${dataDir}/${identityFile}`, identity);
    this.#enter("switched");
  }

  /** Follows etcd until the session ends. etcd may then have been restored, so the import is no longer ready. */
  async #follow(session: SourceSession): Promise<void> {
    this.#session = session;
    session.scope.onStop(() => {
      this.#session = undefined;
      if (this.#phase === "ready" && !this.#isCommitting && !this.#scope.stopped) this.#enter("comparing");
    });
    // The first watch begins at the snapshot's own revision, only for its events.
    const from = this.#lastEvents.length === 0 ? this.state.revision : this.state.revision + 1;
    await this.#source.follow(session.scope, from, (change) => this.#apply(change, session));
  }

  async #followAgain(): Promise<void> {
    const session = await this.#source.openSession(this.#scope);
    this.#options.onWarning(
      "the connection to etcd was lost. It may have been restored, so all keys are compared again",
    );
    this.#comparison.restart();
    this.snapshots.noteRestart();
    await this.#follow(session);
  }

  async #apply(change: SourceRevision, session: SourceSession): Promise<void> {
    const { revision, events } = change;
    while (this.#hold !== undefined) await this.#hold.released.promise;
    if (session.scope.stopped) return;
    this.#lastEvents = events;
    if (revision === this.state.revision) return;
    if (revision !== this.state.revision + 1)
      throw differs(this.state.revision, `etcd's watch went on with revision ${revision}`);
    this.state.replay(revision, events);
    this.writes.record(change, this.#world.clock.monoMs());
    for (const { kv } of events) if (kv !== undefined) this.#comparison.changed(kv.key);
    await this.#keepPace();
  }

  async #compare(): Promise<void> {
    const reached = this.state.revision;
    const current = await this.#source.revision();
    if (current < reached) throw differs(reached, `etcd has gone back to revision ${current}`);
    await this.#comparison.run();
    if (this.#phase !== "comparing") return;
    await this.#waitUntil(() => this.state.revision >= current, compareIntervalMs);
    const isCompared = this.#session !== undefined && this.#comparison.hasSeenAll;
    if (isCompared && this.state.revision >= current) this.#enter("ready");
  }

  async #reclaim(): Promise<void> {
    while (this.#hold === undefined && !this.#scope.stopped && this.state.reclaim()) await this.#scope.sleep(0);
  }

  /** Repeats `step` until the switch, through outages of etcd. */
  async #repeat(intervalMs: number, step: () => Promise<void>): Promise<void> {
    while (!this.#scope.stopped && !this.#isCommitting) {
      try {
        await step();
        await this.#scope.sleep(intervalMs);
      } catch (error) {
        if (error instanceof AppError && error.code === "store.future")
          throw differs(this.state.revision, "etcd has gone back to an earlier revision");
        // A read of a compacted revision works once the watch has caught up. If that cannot, the watch reports it.
        if (!(error instanceof AppError) || !(error.retryable || error.code === "store.compacted")) throw error;
        if (error.retryable && !this.#scope.stopped) this.#options.onWarning(`cannot read etcd: ${messageOf(error)}`);
        await this.#scope.sleep(error.retryable ? sourceRetryMs : intervalMs);
      }
    }
  }

  async #waitUntil(isDone: () => boolean, limitMs: number): Promise<void> {
    const { clock } = this.#world;
    const deadlineMs = clock.monoMs() + limitMs;
    while (!isDone() && clock.monoMs() < deadlineMs && !this.#scope.stopped) await this.#scope.sleep(catchUpPollMs);
  }

  /** The disk may be slower than etcd. */
  #keepPace(): Promise<void> | undefined {
    this.#unflushedBytes += this.state.takeWritten();
    if (this.#unflushedBytes < restoreFlushBytes) return undefined;
    this.#unflushedBytes = 0;
    return this.#storage.flush();
  }

  #holdOf(attempt: string): Hold {
    if (this.#hold?.attempt !== attempt || this.#isCommitting) throw this.#notReady("has not prepared this switch");
    return this.#hold;
  }

  #releaseLater(): Timer {
    return this.#world.clock.after(preparedMs, () => this.#release());
  }

  #release(): void {
    this.#hold?.timer.cancel();
    this.#hold?.released.resolve();
    this.#hold = undefined;
  }

  #enter(phase: ImportPhase): void {
    this.#phase = phase;
    this.#options.onPhase(this.#status());
  }

  #status(): ImportStatus {
    return {
      name: this.#options.name,
      phase: this.#phase,
      revision: this.state.revision,
      keys: this.state.keyCount,
      release: productVersion,
      clusterId: this.#options.identity.clusterId.toString(16),
      sourceId: this.#source.clusterId,
    };
  }

  #notReady(problem: string): AppError {
    return new AppError("import.not-ready", `the import of ${this.#options.name} ${problem}`);
  }
}
