// Machines and stores in memory, for the real lifecycle plans and the real fence. A store is its member list and its
// Nodes: it accepts writes while a majority of its voters run. Machines that are on can all reach each other.
import { setImmediate } from "node:timers/promises";
import type { Prng } from "@keelson/base";
import {
  awaitClearance,
  clearanceOf,
  type ClusterSettings,
  firstGeneration,
  type Generation,
  generationOf,
  isNewer,
  type MachineFacts,
  type MachineSettings,
  type Member,
} from "@keelson/lifecycle";
import { createVirtualClock } from "@keelson/sim";

export type StoredMember = Omit<Member, "isUp">;

export type Store = {
  members: readonly StoredMember[];
  nodes: ReadonlyMap<string, { readonly address: string; readonly isControlPlane: boolean }>;
  /** As joining machines read them. */
  published: ClusterSettings;
  lock?: { readonly holder: string; readonly expiresMs: () => number } | undefined;
};

export type StoreData = { readonly store: Store; readonly memberId: string };

/** What a checkpoint copies. */
export type Files = {
  readonly hasKeys: boolean;
  readonly peers: readonly string[];
  readonly newest: Generation;
};

export type Disk = Files & {
  readonly settings?: MachineSettings | undefined;
  readonly data?: StoreData | undefined;
  readonly staged?: StoreData | undefined;
  readonly checkpoints: Readonly<Record<string, Files & { readonly data?: StoreData | undefined }>>;
};

export const emptyDisk: Disk = { hasKeys: false, peers: [], newest: firstGeneration, checkpoints: {} };

/** `waiting`: at the fence. `halted`: it runs nothing, but still passes on what it has heard. */
type Agent = { readonly settings: MachineSettings; state: "waiting" | "maintenance" | "running" | "halted" };

export type Machine = {
  readonly name: string;
  readonly address: string;
  readonly clockOffsetMs: number;
  isOn: boolean;
  disk: Disk;
  agent: Agent | undefined;
};

const tickMs = 500;
const exchangeTicks = 3;
/** A store that is told to stop may take this long. */
const stopMsMax = 6_000;

export class World {
  readonly clock = createVirtualClock(() => setImmediate());
  readonly machines: readonly Machine[];
  readonly stores: Store[] = [];
  readonly #prng: Prng;
  #ids = 0;
  /** Called after whatever may have changed who accepts writes. */
  onChange: () => void = () => undefined;

  constructor(prng: Prng, clockOffsetsMs: Readonly<Record<string, number>>) {
    this.#prng = prng;
    this.machines = Object.entries(clockOffsetsMs).map(([name, clockOffsetMs], i) => ({
      name,
      address: `10.0.0.${i + 1}`,
      clockOffsetMs,
      isOn: true,
      disk: emptyDisk,
      agent: undefined,
    }));
    void this.#tickForever();
  }

  machine(name: string): Machine {
    const found = this.machines.find((machine) => machine.name === name);
    if (found === undefined) throw new Error(`there is no machine ${name}`);
    return found;
  }

  newId(): string {
    return `${this.#prng.below(1_000)}-${++this.#ids}`;
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.clock.after(ms, resolve));
  }

  factsOf({ disk, agent }: Machine): MachineFacts {
    const former =
      disk.settings?.operation?.kind === "restore" ? (disk.settings.cluster.formerControlPlanes ?? []) : [];
    return {
      settings: disk.settings,
      isRunning: agent !== undefined,
      memberId: disk.data?.memberId,
      otherControlPlanes: [...disk.peers, ...former],
      newestGeneration: disk.newest,
    };
  }

  /** The data that other machines can reach on this one. */
  served({ agent, disk }: Machine): StoreData | undefined {
    return agent?.state === "running" ? disk.data : undefined;
  }

  isUp(store: Store, { id }: StoredMember): boolean {
    return this.machines.some((machine) => this.served(machine)?.store === store && machine.disk.data?.memberId === id);
  }

  acceptsWrites(store: Store): boolean {
    const voters = store.members.filter(({ isLearner }) => !isLearner);
    return voters.filter((member) => this.isUp(store, member)).length > voters.length / 2;
  }

  /** The store that accepts writes. */
  get live(): Store | undefined {
    return this.stores.find((store) => this.acceptsWrites(store));
  }

  powerOff(machine: Machine): void {
    machine.isOn = false;
    machine.agent = undefined;
  }

  boot(machine: Machine): void {
    machine.isOn = true;
    this.startAgent(machine);
  }

  startAgent(machine: Machine): void {
    const { settings } = machine.disk;
    if (settings === undefined || machine.agent !== undefined) return;
    machine.agent = { settings, state: "waiting" };
    void this.#runAgent(machine, machine.agent);
  }

  /** The machines that answer peer discovery. */
  listeners(): readonly Machine[] {
    return this.machines.filter(({ agent }) => agent !== undefined && agent.settings.operation?.kind !== "restore");
  }

  /** The generation in a machine's messages. */
  announced({ agent, disk }: Machine): Generation {
    const own = agent?.settings.role === "control-plane" ? generationOf(agent.settings.cluster) : firstGeneration;
    return isNewer(disk.newest, own) ? disk.newest : own;
  }

  async #runAgent(machine: Machine, agent: Agent): Promise<void> {
    const { run } = await awaitClearance({
      machine: () => Promise.resolve({ ...this.factsOf(machine), settings: agent.settings }),
      exchange: () => this.#exchange(machine, agent),
      onWait: () => undefined,
      isStopped: () => machine.agent !== agent,
    });
    if (machine.agent !== agent) return;
    agent.state = ({ nothing: "halted", maintenance: "maintenance", everything: "running" } as const)[run];
    const { data } = machine.disk;
    if (run === "maintenance" && agent.settings.operation?.forcesNewCluster === true && data !== undefined)
      data.store.members = data.store.members.filter(({ id }) => id === data.memberId);
    this.onChange();
  }

  async #exchange(machine: Machine, agent: Agent): Promise<readonly string[]> {
    for (let tick = 0; tick < exchangeTicks && machine.agent === agent; tick++) {
      for (const other of this.listeners()) {
        this.#hear(other, this.announced(machine));
        this.#hear(machine, this.announced(other));
      }
      await this.sleep(tickMs);
    }
    const own = generationOf(agent.settings.cluster);
    const isOlder = (other: Machine): boolean =>
      other.agent !== undefined &&
      this.served(other) !== undefined &&
      isNewer(own, generationOf(other.agent.settings.cluster));
    return this.machines.filter(isOlder).map(({ address }) => address);
  }

  #hear(machine: Machine, generation: Generation): void {
    if (!isNewer(generation, machine.disk.newest)) return;
    machine.disk = { ...machine.disk, newest: generation };
    const { agent } = machine;
    if (agent?.state !== "running") return;
    if (clearanceOf({ ...this.factsOf(machine), settings: agent.settings }).run !== "nothing") return;
    this.clock.after(this.#prng.below(stopMsMax), () => (agent.state = "halted"));
  }

  /** What running machines do by themselves. */
  async #tickForever(): Promise<void> {
    for (;;) {
      await this.sleep(tickMs);
      for (const machine of this.machines) {
        const { agent } = machine;
        if (agent?.state !== "running") continue;
        for (const other of this.listeners()) this.#hear(other, this.announced(machine));
        const store = this.live;
        if (store === undefined || !machine.disk.hasKeys) continue;
        if (agent.settings.role === "control-plane") this.#runMember(machine, agent.settings, store);
        const isMember = store.members.some(({ id }) => id === this.served(machine)?.memberId);
        if (agent.settings.role === "worker" || isMember) register(store, agent.settings);
      }
      this.onChange();
    }
  }

  /** A new member gets its data, then its name, then its vote. Every member learns who the others are. */
  #runMember(machine: Machine, settings: MachineSettings, store: Store): void {
    const { data } = machine.disk;
    const own = store.members.find((member) => member.address === machine.address);
    if (data === undefined) {
      const isOfThisStore = settings.cluster.storeToken === store.published.storeToken;
      if (own?.name === "" && isOfThisStore) machine.disk = { ...machine.disk, data: { store, memberId: own.id } };
      return;
    }
    if (data.store !== store || own?.id !== data.memberId) return;
    const next = own.name === "" ? { ...own, name: settings.name } : { ...own, isLearner: false };
    store.members = store.members.map((member) => (member === own ? next : member));
    const peers = store.members.map(({ address }) => address).filter((address) => address !== machine.address);
    machine.disk = { ...machine.disk, peers };
  }
}

/** As a kubelet does. */
export function register(store: Store, { name, address }: MachineSettings): void {
  const isControlPlane = store.nodes.get(name)?.isControlPlane ?? false;
  store.nodes = new Map(store.nodes).set(name, { address, isControlPlane });
}
