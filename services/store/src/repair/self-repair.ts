// A member's repair of its own files. **Start reading here.**
//
// A member that finds damage stops in that instant: it leaves a note, and its process starts again. So nothing that it had
// in memory can be served or sent. The new process does the repair before it opens a client port:
//
//   damage                       repair                                     file
//   a value                      fetched, mostly without a restart          value-repairs.ts
//   the database                 replayed or received, while it votes       repair-database.ts
//   a record of the WAL          fetched; or dropped, while it runs         repair-log.ts, wal-scrub-loop.ts
//   more of the WAL, or all      it returns as a new member                 rejoin.ts
import { AppError, must } from "@keelson/base";
import { type OwnedScope, type RpcRegistration, unary } from "@keelson/ports";
import { writeAtomically } from "@keelson/process";
import type { PeerChannels } from "@keelson/replication";
import { storepb } from "@keelson/wire";
import type { StoreConfig } from "../config.ts";
import { isEmptyDirectory } from "../identity.ts";
import { flushIfItFits } from "../member/open-state.ts";
import type { StoreIdentity } from "../member/store-identity.ts";
import type { StoreNode } from "../member/store-node.ts";
import type { PeerNetwork } from "../peer-network.ts";
import type { StoreWorld } from "../world.ts";
import { type DamageNote, noteFile, noteOf, readNote, removeNote, type RepairKind } from "./damage-note.ts";
import { findEarlierRun, findEarlierRunLater, findEarlierRunOfFounder, findRecordedRun } from "./empty-directory.ts";
import { attemptPauseMinMs, setAsideCheckMs, setAsideKeptMs } from "./limits.ts";
import { MembershipRecord } from "./membership-record.ts";
import { repairDatabase } from "./repair-database.ts";
import { RepairHistory } from "./repair-history.ts";
import { repairLog } from "./repair-log.ts";
import type { RepairParts } from "./repair-parts.ts";
import { SetAside } from "./set-aside.ts";
import { ValueRepairs } from "./value-repairs.ts";
import { describeWalDamage, scrubWal, type WalRepairs } from "./wal-scrub-loop.ts";

export class SelfRepair {
  readonly values: ValueRepairs;
  readonly setAside: SetAside;
  readonly #world: StoreWorld;
  readonly #config: StoreConfig;
  readonly #network: PeerNetwork;
  readonly #history: RepairHistory;
  readonly #membership: MembershipRecord | undefined;
  readonly #scope: OwnedScope;
  #underWay: Pick<DamageNote, "kind" | "cause"> | undefined;
  /** The data directory was empty when this process started. */
  #wasEmpty = false;
  #isRestarting = false;

  constructor(world: StoreWorld, config: StoreConfig, network: PeerNetwork) {
    const { disk, clock, telemetry } = world;
    this.#world = world;
    this.#config = config;
    this.#network = network;
    this.#scope = world.scope.child("repair");
    this.#history = new RepairHistory({ ...world, dataDir: config.dataDir });
    this.#membership = MembershipRecord.of(config, {
      disk,
      logger: telemetry.logger,
      place: world.repair?.recordPlace,
    });
    this.setAside = new SetAside(disk, config);
    this.values = new ValueRepairs({
      clock,
      scope: this.#scope,
      logger: telemetry.logger,
      onFatal: this.onFatal,
      leaveNote: (error) => this.#leaveNote(noteOf(error, { isLasting: true })),
      removeNote: () => removeNote(disk, config.dataDir),
      begin: ({ file, message }) => this.#begin("value", { path: `${config.dataDir}/${file}`, cause: message }),
      record: ({ message }) => this.#end("value", message),
    });
    const repairing = telemetry.metrics.gauge(
      "keelson_store_repairing",
      "1 while this member repairs itself, and serves no client.",
    );
    telemetry.metrics.onCollect(() => repairing.set(Number(this.#underWay !== undefined)));
  }

  /** The damage that keeps this member from serving; undefined if there is none. */
  get cause(): string | undefined {
    return this.#underWay?.cause;
  }

  /** Ends the process, and starts it again if the error shows damage. */
  readonly onFatal = (error: unknown): void => {
    if (!this.#restartFor(noteOf(error, { isLasting: true }))) this.#world.fatal(error);
  };

  /** Runs a step of the member's start. Resolves with undefined if that has met damage, and the process starts again. */
  async starting<T>(step: () => Promise<T>): Promise<T | undefined> {
    try {
      return await step();
    } catch (error) {
      if (this.#restartFor(noteOf(error, { isLasting: false }))) return undefined;
      throw error;
    }
  }

  /**
   * Does the repair that is due, if any. Resolves with false if the member must not start, because the service stops or
   * the process starts again. Throws AppError if the member cannot be repaired.
   */
  async repairIfDue(claimIdentity: () => Promise<StoreIdentity>): Promise<boolean> {
    await this.#history.open();
    const note = await this.#takeNote();
    if (note === undefined) return !this.#scope.stopped;
    await this.#history.admit(note.kind);
    this.#underWay = note;
    this.#world.telemetry.logger.log("warn", "repairing this member", { kind: note.kind, cause: note.cause });
    const outcome = Promise.withResolvers<boolean>();
    // As a task of the scope, so that a stop waits until the files are closed.
    this.#scope.run("files", () => this.#repair(note, claimIdentity).then(outcome.resolve, outcome.reject));
    return outcome.promise;
  }

  /** Call it once the member runs. Resolves when it may serve clients, or when the service stops. */
  async attach(node: StoreNode, peers: PeerChannels): Promise<void> {
    const { state, group, admission, options } = node;
    const scope = this.#scope;
    const sources = { peers, status: () => group.status(), values: () => (state.isBroken ? undefined : state.values) };
    const findNeighbours = async (): Promise<void> => {
      const steps = state.scrub.suspects();
      while (!scope.stopped && this.values.tolerating(() => steps.next().done !== true)) await admission.turns.next();
    };
    this.values.run(sources, { findNeighbours, flush: () => flushIfItFits(options.storage) });
    const walRepairs: WalRepairs = {
      begin: (damage) => this.#begin("log", { path: damage.path, cause: describeWalDamage(damage) }),
      record: (damage) => this.#end("log", describeWalDamage(damage)),
    };
    // In the member's scope, because only the member's stop ends a purge that waits for a leader.
    if (this.#world.repair !== undefined) options.scope.run("wal-scrub", (own) => scrubWal(node, own, walRepairs));
    const isFounder = this.#wasEmpty && group.status().members.length === 1 && this.#config.tellsPeerUrls;
    if (this.#world.repair !== undefined && (isFounder || group.status().lastIndex === 0))
      scope.run("earlier-run", async () => {
        const find = isFounder ? findEarlierRunOfFounder : findEarlierRunLater;
        this.#restartFor(await find({ config: this.#config, network: this.#network, scope }, group));
      });
    this.#membership?.keep(group, scope);
    scope.run("set-aside", () => this.#limitSetAside(node));
    // A new member's state is empty, and has no users either. Unlike one that a person has added, it has clients already.
    const last = this.#history.repairs.findLast(({ kind }) => kind === "member");
    const isEmpty = (): boolean => state.appliedIndex < (options.raft.initialConfIndex ?? 0);
    if (last !== undefined && isEmpty()) {
      this.#underWay = last;
      while (isEmpty() && !scope.stopped) await scope.sleep(attemptPauseMinMs);
    }
    const done = this.#underWay;
    if (done === undefined || scope.stopped) return;
    this.#underWay = undefined;
    options.telemetry.logger.log("warn", "repaired this member", { kind: done.kind, cause: done.cause });
  }

  /** keelson.store.v1.Repairs, for clients. */
  get service(): RpcRegistration {
    return unary(storepb.Repairs.List, async () => ({ name: this.#config.name, repairs: this.#history.repairs }));
  }

  /** Call it before the member stops. */
  stop(): Promise<void> {
    return this.#scope.stop();
  }

  /** A person has decided to go on with these files and no peers. They are checked as at any start. */
  get #goesOnAlone(): boolean {
    return this.#config.forceNewCluster || this.#config.takesOver === true;
  }

  async #takeNote(): Promise<DamageNote | undefined> {
    const { disk, repair } = this.#world;
    const { dataDir } = this.#config;
    if (repair === undefined) return undefined;
    const note = await readNote(disk, dataDir);
    const isOverruled = this.#goesOnAlone && note?.isSetAside !== true;
    const isEmpty = await isEmptyDirectory(disk, this.#config);
    this.#wasEmpty = isEmpty;
    if (note !== undefined && (isOverruled || !note.isLasting)) await removeNote(disk, dataDir);
    // The last process may have been killed while it removed a note. A power cut must not bring that note back.
    if (note === undefined && !isEmpty) await disk.syncDirectory(dataDir);
    if (isOverruled) return undefined;
    this.#history.requireSoundDisk();
    if (!isEmpty) return note;
    // The directory was emptied under a running member, so this is no first start, whoever answers.
    if (note !== undefined) return { ...note, kind: "member", wasEmpty: true };
    const parts = { config: this.#config, network: this.#network, scope: this.#scope };
    const record = this.#config.initialCluster.length > 1 ? undefined : this.#membership;
    return (record && (await findRecordedRun(parts, record, this.#world))) ?? findEarlierRun(parts);
  }

  async #repair(note: DamageNote, claimIdentity: () => Promise<StoreIdentity>): Promise<boolean> {
    const world = this.#world;
    const { dataDir } = this.#config;
    const parts: RepairParts = {
      world,
      note,
      config: this.#config,
      network: this.#network,
      setAside: this.setAside,
      scope: this.#scope,
      keepNote: (changes) => writeAtomically(world.disk, noteFile(dataDir, { ...note, ...changes, isLasting: true })),
      record: (kind) => this.#record(kind, note.cause),
    };
    const giveUp = (): Promise<void> => removeNote(world.disk, dataDir);
    let isDone: boolean;
    if (note.kind === "log" || note.kind === "member") {
      isDone = await repairLog(parts);
    } else {
      try {
        isDone = await repairDatabase(parts, { identity: await claimIdentity(), onFatal: this.onFatal, giveUp });
      } catch (error) {
        const more = noteOf(error, { isLasting: false });
        if (note.kind === "value" && more?.kind === "database") return this.#repair(more, claimIdentity);
        // The WAL or the identity is damaged too. That repair comes first, and the database's note is kept for afterwards.
        if (more?.kind !== "log" && more?.kind !== "member") throw error;
        if (!(await repairLog({ ...parts, note: more, record: (kind) => this.#record(kind, more.cause) })))
          return false;
        if (this.#underWay?.kind !== "member") return this.#repair(note, claimIdentity);
        isDone = true;
      }
    }
    if (isDone) await removeNote(world.disk, dataDir);
    return isDone;
  }

  async #record(kind: RepairKind, cause: string): Promise<void> {
    await this.#history.admit(kind);
    this.#underWay = { kind, cause };
    await this.#history.record(kind, cause);
  }

  /** For a repair while the member serves. */
  async #begin(kind: RepairKind, { path, cause }: { readonly path: string; readonly cause: string }): Promise<void> {
    await this.#history.admit(kind);
    this.#world.telemetry.logger.log("warn", "repairing this member", { kind, cause });
    await this.setAside.copy(path, kind);
  }

  async #end(kind: RepairKind, cause: string): Promise<void> {
    await this.#history.record(kind, cause);
    this.#world.telemetry.logger.log("warn", "repaired this member", { kind, cause });
  }

  /** Returns false if there is no repair to try. */
  #restartFor(note: DamageNote | undefined): boolean {
    const { repair, telemetry } = this.#world;
    if (this.#isRestarting) return true;
    if (note === undefined || this.#goesOnAlone || !this.#leaveNote(note)) return false;
    if (this.#scope.stopped) return false; // the next start does it
    this.#isRestarting = true;
    telemetry.logger.log("error", "this member is damaged, and restarts to repair itself", { cause: note.cause });
    must(repair, "a note was left").restart();
    return true;
  }

  #leaveNote(note: DamageNote | undefined): boolean {
    const { repair, telemetry } = this.#world;
    if (repair === undefined || note === undefined) return false;
    try {
      repair.writeNow(noteFile(this.#config.dataDir, note));
      return true;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      telemetry.logger.log("error", "cannot prepare a repair", { cause: error });
      return false;
    }
  }

  /** The evidence never keeps the member from working. An erasure removes it too (wal-purge-loop.ts). */
  async #limitSetAside(node: StoreNode): Promise<void> {
    const { clock, telemetry } = this.#world;
    const scope = this.#scope;
    for (let removedAfter: unknown; !scope.stopped; await scope.sleep(setAsideCheckMs)) {
      const last = this.#history.repairs.at(-1);
      const isExpired = Math.abs(clock.wallMs() - (last?.atMs ?? 0)) > setAsideKeptMs;
      if (removedAfter === (last?.atMs ?? 0) || (!isExpired && !node.diskFull())) continue;
      removedAfter = last?.atMs ?? 0;
      if (!(await this.setAside.exists())) continue;
      await this.setAside.remove();
      telemetry.logger.log("info", "removed the damaged files of earlier repairs", {
        why: isExpired ? "age" : "space",
      });
    }
  }
}
