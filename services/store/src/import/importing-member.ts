// One member of the new cluster during an import: it loads a snapshot, follows etcd's watch and keeps comparing, until a
// switch completes its data directory. The identity file is written last, so no store starts on an unfinished import.
import { AppError, messageOf, productVersion } from "@keelson/base";
import { type ImportEnd, StateImport } from "@keelson/etcd/internal";
import type { OrderedStorage, Scope, Timer } from "@keelson/ports";
import type { mvccpb } from "@keelson/wire";
import { type RestoreWorld, writeFirstLog } from "../member/backup-file.ts";
import { restoreFlushBytes } from "../member/limits.ts";
import { identityFile, type StoreIdentity, writeIdentity } from "../member/store-identity.ts";
import { Comparison, differs } from "./comparison.ts";
import {
  authCheckMs,
  catchUpMs,
  catchUpPollMs,
  compareIntervalMs,
  pastEventsMs,
  preparedMs,
  reclaimIntervalMs,
  sourceRetryMs,
} from "./limits.ts";
import type { ImportPhase, ImportStatus, Participant } from "./protocol.ts";
import { SourceSnapshots } from "./snapshots.ts";
import type { ImportSource, SourceRevision } from "./source.ts";

export type MemberOptions = {
  readonly name: string;
  /** It exists, and is empty. */
  readonly dataDir: string;
  readonly identity: StoreIdentity;
  readonly onPhase: (status: ImportStatus) => void;
  readonly onWarning: (text: string) => void;
};

/** While a switch is prepared, no revision is applied. */
type Hold = { readonly attempt: string; readonly timer: Timer; readonly released: PromiseWithResolvers<void> };

export class ImportingMember implements Participant {
  readonly state: StateImport;
  readonly snapshots: SourceSnapshots;
  /** The events of the state's revision; none if etcd had none for the revision of its snapshot. */
  lastEvents: readonly mvccpb.Event[] = [];
  readonly #world: RestoreWorld;
  readonly #options: MemberOptions;
  readonly #source: ImportSource;
  readonly #scope: Scope;
  readonly #storage: OrderedStorage;
  readonly #comparison: Comparison;
  readonly #ended = Promise.withResolvers<void>();
  #phase: ImportPhase = "loading";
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
    this.#comparison = new Comparison(this.state, options.source);
  }

  /** Resolves when the data directory is complete. After a rejection it is of no use. */
  async run(): Promise<void> {
    const scope = this.#scope;
    scope.onStop(() => this.#release());
    this.#enter("loading");
    await this.snapshots.loadInto(this.state, () => this.#keepPace());
    this.#enter("comparing");
    const start = (name: string, task: () => Promise<void>): void =>
      scope.run(name, () => task().catch(this.#ended.reject));
    start("follow", () => this.#source.follow(scope, this.state.revision, (revision) => this.#apply(revision)));
    start("compare", async () => {
      await this.#waitUntil(() => this.lastEvents.length > 0 || this.state.revision === 1, pastEventsMs);
      await this.#repeat(compareIntervalMs, () => this.#compare());
    });
    start("reclaim", () => this.#repeat(reclaimIntervalMs, () => this.#reclaim()));
    start("auth", () => this.#repeat(authCheckMs, () => this.snapshots.refreshAuth()));
    await this.#ended.promise;
  }

  async status(): Promise<ImportStatus> {
    return this.#status();
  }

  async prepare({ attempt, revision }: Parameters<Participant["prepare"]>[0]): ReturnType<Participant["prepare"]> {
    await this.#waitUntil(() => this.state.revision >= revision || this.#hold !== undefined, catchUpMs);
    if (this.#hold !== undefined) throw this.#notReady("takes part in another switch");
    if (this.#phase !== "ready") throw this.#notReady(`is still ${this.#phase}`);
    if (this.state.revision < revision) throw this.#notReady(`is at revision ${this.state.revision} of ${revision}`);
    if (this.state.revision > revision) return null;
    const timer = this.#world.clock.after(preparedMs, () => this.#release());
    this.#hold = { attempt, timer, released: Promise.withResolvers() };
    await Promise.all([this.#comparison.run(), this.#comparison.compareCounts(), this.#storage.flush()]);
    return { resources: this.state.resources };
  }

  async commit({ attempt, end }: Parameters<Participant["commit"]>[0]): Promise<null> {
    if (this.#hold?.attempt !== attempt || this.#isCommitting) throw this.#notReady("has not prepared this switch");
    this.#hold.timer.cancel();
    this.#isCommitting = true;
    const completed = this.#complete(end);
    this.#ended.resolve(completed);
    await completed;
    return null;
  }

  async abort({ attempt }: Parameters<Participant["abort"]>[0]): Promise<null> {
    if (this.#hold?.attempt === attempt && !this.#isCommitting) this.#release();
    return null;
  }

  async #complete(end: ImportEnd): Promise<void> {
    const { dataDir, identity } = this.#options;
    this.state.finish(end);
    await this.#storage.flush();
    await this.#storage.close();
    await writeFirstLog(this.#world, { directory: `${dataDir}/wal`, identity });
    await writeIdentity(this.#world.disk, `${dataDir}/${identityFile}`, identity);
    this.#enter("switched");
  }

  async #apply({ revision, events }: SourceRevision): Promise<void> {
    while (this.#hold !== undefined) await this.#hold.released.promise;
    if (this.#scope.stopped) return;
    this.lastEvents = events;
    // The watch begins at the snapshot's own revision, only for `lastEvents`.
    if (revision === this.state.revision) return;
    if (revision !== this.state.revision + 1)
      throw differs(this.state.revision, `etcd's watch went on with revision ${revision}`);
    this.state.replay(revision, events);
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
    if (this.#comparison.hasSeenAll && this.state.revision >= current) this.#enter("ready");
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
