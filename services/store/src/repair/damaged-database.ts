// A member's database while it is being repaired. It stays where it is until a replacement is on its way, so that a repair
// that cannot succeed changes nothing, and peers can fetch its sound values until then.
import { AppError, type LogIndex, logIndex } from "@keelson/base";
import type { StoreState } from "@keelson/etcd";
import { DamageError, type DamageListener, type OrderedStorage, type ValueName } from "@keelson/ports";
import { Turns } from "@keelson/process";
import { type CommittedEntry, isDiskFull, type ReplicatedStateMachine } from "@keelson/replication";
import { createStoreStateMachine } from "../member/apply-loop.ts";
import { openState } from "../member/open-state.ts";
import { fetchValue, valueId, type ValueSources } from "./fetch-value.ts";
import type { RepairParts } from "./repair-parts.ts";

type Opened = { readonly storage: OrderedStorage; readonly state: StoreState };

export class DamagedDatabase {
  readonly #parts: RepairParts;
  readonly #turns: Turns;
  /** The damaged one, while only values of it are known to be lost. */
  #old: Opened | undefined;
  readonly #lostValues = new Map<string, ValueName>();
  /**
   * The old database may have the last sound copy of a value that a snapshot's sender needs. An offer shows that a peer can be
   * reached, so it is accepted only once a fetch that began after it has failed.
   */
  #offer: "none" | "deferred" | "acceptable" = "none";
  #new: Promise<Opened> | undefined;
  #installing: Promise<void> | undefined;
  /** The index of the snapshot that has replaced it. */
  installedIndex: LogIndex | undefined;

  constructor(parts: RepairParts) {
    this.#parts = parts;
    this.#turns = new Turns(parts.world.clock);
  }

  get hasOnlyLostValues(): boolean {
    return this.#old !== undefined;
  }

  get isReceiving(): boolean {
    return this.#installing !== undefined;
  }

  readValue(name: ValueName): Uint8Array | undefined {
    return this.#old?.state.values.read(name);
  }

  /** Opens it, and reads all of its values. Resolves with how many are damaged, or with undefined if there is worse. */
  async findLostValues(): Promise<number | undefined> {
    const old = await this.#open(({ value }) => value && this.#lostValues.set(valueId(value), value));
    if (old === undefined) return undefined;
    try {
      for (const _ of old.state.scrub.log()) await this.#turns.next();
    } catch (error) {
      if (!(error instanceof DamageError)) throw error;
      await closeDamaged(old.storage);
      return undefined;
    }
    this.#old = old;
    return this.#lostValues.size;
  }

  /** Resolves with whether the database is sound again. */
  async fetchValues(sources: Omit<ValueSources, "values">): Promise<boolean> {
    const values = (): StoreState["values"] | undefined => this.#old?.state.values;
    const wasOffered = this.#offer === "deferred";
    for (const [id, name] of this.#lostValues)
      if (await fetchValue({ ...sources, values }, name)) this.#lostValues.delete(id);
    if (wasOffered && this.#lostValues.size > 0) this.#offer = "acceptable";
    const old = this.#old;
    if (old === undefined || this.#lostValues.size > 0) return false;
    await old.state.flush();
    return this.#old === old;
  }

  /** Replaces it with the result of these entries, which begin at index 1. */
  async replay(entries: readonly CommittedEntry[]): Promise<void> {
    const { state, storage } = await this.#replacement();
    for (let rest = entries; rest.length > 0; rest = rest.slice(state.appliedIndex + 1 - (rest[0]?.index ?? 0))) {
      state.applyStep(rest);
      await ((storage.pressure ?? "low") === "low" ? this.#turns.next() : state.flush());
    }
    await state.flush();
  }

  /** What Raft drives meanwhile: it counts entries without applying them, and takes one snapshot. */
  standIn(startIndex: number, onFatal: (error: unknown) => void): ReplicatedStateMachine {
    let machine: Promise<ReplicatedStateMachine> | undefined;
    let appliedIndex = logIndex(startIndex);
    const refusal = (why: string): AppError => new AppError("raft.overloaded", why, { retryable: true });
    const loader = async (): Promise<ReplicatedStateMachine> => {
      if (this.installedIndex !== undefined || this.#parts.scope.stopped) throw refusal("the member is restarting");
      if (this.hasOnlyLostValues && this.#offer !== "acceptable") {
        this.#offer = "deferred";
        throw refusal("the member first tries to fetch its damaged values");
      }
      // Every later offer would fail in the same way.
      machine ??= this.#replacement().then((opened) => this.#stateMachine(opened));
      return machine.catch((error: unknown) => {
        onFatal(error);
        throw error;
      });
    };
    return {
      get appliedIndex() {
        return appliedIndex;
      },
      apply: (entries) => {
        appliedIndex = entries.at(-1)?.index ?? appliedIndex;
      },
      flush: () => Promise.resolve(),
      readSnapshot: () => {
        throw refusal("this member's database is damaged");
      },
      snapshotRequest: async () => (await (await loader()).snapshotRequest?.()) ?? new Uint8Array(0),
      installSnapshot: async (position, chunks) => {
        this.#installing = loader().then((real) => real.installSnapshot(position, chunks));
        try {
          await this.#installing;
        } catch (error) {
          // A sound copy is worth more than the evidence.
          if (isDiskFull(error)) await this.#parts.setAside.remove();
          if (error instanceof DamageError) onFatal(error);
          throw error;
        } finally {
          this.#installing = undefined;
        }
        this.installedIndex = position.index;
        if (position.index > appliedIndex) appliedIndex = position.index;
      },
    };
  }

  /** Call it once the transport has stopped. */
  async close(): Promise<void> {
    await this.#installing?.catch(() => undefined); // its sender has been told
    await this.#closeOld();
    await (await this.#new)?.storage.close();
  }

  #replacement(): Promise<Opened> {
    this.#new ??= this.#replace();
    return this.#new;
  }

  async #replace(): Promise<Opened> {
    const { world, config, note, setAside, keepNote, record } = this.#parts;
    const directory = `${config.dataDir}/data`;
    await this.#closeOld();
    if (note.isSetAside === true) {
      // An interrupted transfer has left files that need not be sent again.
      const unfinished = await this.#open();
      if (unfinished !== undefined) return unfinished;
      await record("database");
      await world.disk.remove(directory);
    } else {
      await keepNote({ kind: "database" });
      await record("database");
      await setAside.database();
      await keepNote({ kind: "database", isSetAside: true });
    }
    const empty = await this.#open();
    if (empty === undefined)
      throw new AppError("store.disk-failing", `a new database in ${directory} is damaged at once`);
    return empty;
  }

  /** Undefined if it is too damaged to be opened. */
  async #open(onDamage?: DamageListener): Promise<Opened | undefined> {
    const { world, config } = this.#parts;
    let storage: OrderedStorage | undefined;
    try {
      storage = await world.openStorage(`${config.dataDir}/data`);
      return { storage, state: await openState({ storage, onDamage, sha256: () => world.secrets.sha256() }) };
    } catch (error) {
      if (!(error instanceof DamageError)) throw error;
      await closeDamaged(storage);
      return undefined;
    }
  }

  async #closeOld(): Promise<void> {
    const old = this.#old;
    this.#old = undefined;
    await closeDamaged(old?.storage);
  }

  #stateMachine(opened: Opened): ReplicatedStateMachine {
    const { clock, telemetry } = this.#parts.world;
    const nothing = (): void => undefined;
    const listeners = { onApplied: nothing, onForeseen: nothing, onReplaced: nothing };
    return createStoreStateMachine({ ...opened, ...listeners, clock, metrics: telemetry.metrics, turns: this.#turns });
  }
}

/** Its last commit may meet the damage. */
async function closeDamaged(storage: OrderedStorage | undefined): Promise<void> {
  await storage?.close().catch((error: unknown) => {
    if (!(error instanceof AppError)) throw error;
  });
}
