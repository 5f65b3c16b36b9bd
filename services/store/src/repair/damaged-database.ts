// A member's database while it is being repaired. It stays where it is until a replacement is on its way, so that a repair
// that cannot succeed changes nothing, and peers can fetch its sound values until then.
import { AppError, type LogIndex, logIndex } from "@keelson/base";
import type { StoreState } from "@keelson/etcd";
import { DamageError, type OrderedStorage, type ValueName } from "@keelson/ports";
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
    const { world, config } = this.#parts;
    const onDamage = ({ value }: DamageError): unknown => value && this.#lostValues.set(valueId(value), value);
    let storage: OrderedStorage | undefined;
    try {
      storage = await world.openStorage(`${config.dataDir}/data`);
      const state = await openState({ storage, onDamage });
      for (const _ of state.scrub.log()) await this.#turns.next();
      this.#old = { storage, state };
      return this.#lostValues.size;
    } catch (error) {
      if (!(error instanceof DamageError)) throw error;
      await closeDamaged(storage);
      return undefined;
    }
  }

  /** Resolves with whether the database is sound again. */
  async fetchValues(sources: Omit<ValueSources, "values">): Promise<boolean> {
    const values = (): StoreState["values"] | undefined => this.#old?.state.values;
    for (const [id, name] of this.#lostValues)
      if (await fetchValue({ ...sources, values }, name)) this.#lostValues.delete(id);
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
  standIn(startIndex: number): ReplicatedStateMachine {
    let appliedIndex = logIndex(startIndex);
    const refusal = (why: string): AppError => new AppError("raft.overloaded", why, { retryable: true });
    const loader = async (): Promise<ReplicatedStateMachine> => {
      if (this.installedIndex !== undefined || this.#parts.scope.stopped) throw refusal("the member is restarting");
      return this.#stateMachine(await this.#replacement());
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
        this.#installing = loader().then((machine) => machine.installSnapshot(position, chunks));
        try {
          await this.#installing;
        } catch (error) {
          // A sound copy is worth more than the evidence.
          if (isDiskFull(error)) await this.#parts.setAside.remove();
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
      await world.disk.remove(directory);
    } else {
      await keepNote({ kind: "database" });
      await record("database");
      await setAside.database();
      await keepNote({ kind: "database", isSetAside: true });
    }
    const storage = await world.openStorage(directory);
    return { storage, state: await openState({ storage, sha256: () => world.secrets.sha256() }) };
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
