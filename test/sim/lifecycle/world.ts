// Machines and stores in memory, for the real lifecycle plans and the real fence. A store is its member list and its
// Nodes: it accepts writes while a majority of its voters run. A partition cuts machines off from a store and from
// each other's datagrams, but never costs a store its quorum: that is the worst case for the fence.
import { setImmediate } from "node:timers/promises";
import type { Prng } from "@keelson/base";
import {
  type ClusterSettings,
  exchangeTickMs,
  firstGeneration,
  type Generation,
  type GenerationRecord,
  type MachineFacts,
  type MachineSettings,
  type Member,
  type Release,
  releaseToStart,
  type RollbackPoint,
  type Selection,
} from "@keelson/lifecycle";
import { createVirtualClock } from "@keelson/sim";
import { Agent } from "./agent.ts";
import { Network } from "./network.ts";
import type { Process } from "./sim-ports.ts";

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
  readonly newest: GenerationRecord | undefined;
  /** For the checks: the newest generation that was delivered to an agent here, whatever it did with it. */
  readonly delivered: Generation;
};

export type Disk = Files & {
  readonly settings?: MachineSettings | undefined;
  readonly data?: StoreData | undefined;
  readonly staged?: StoreData | undefined;
  readonly selection?: Selection<Process>;
  readonly rollbackPoint?: RollbackPoint;
  /** The ID of a rollout. */
  readonly rebootedFor?: string;
  readonly checkpoints: Readonly<Record<string, Files & { readonly data?: StoreData | undefined }>>;
};

/** The files of a machine that knows of no other. */
export const noPeers = { peers: [], newest: undefined, delivered: firstGeneration } as const;
export const emptyDisk: Disk = { hasKeys: false, ...noPeers, checkpoints: {} };

export const installedRelease: Release = { version: "1.0.0" };

/** What a bad release or setting does to a machine: its agent exits at once, or its processes fail after some time. */
export type Defect = "cannot-start" | { readonly afterMs: number; readonly stopsStore: boolean };

export type Machine = {
  readonly name: string;
  readonly address: string;
  readonly clockOffsetMs: number;
  isOn: boolean;
  disk: Disk;
  agent: Agent | undefined;
};

export type Observer = {
  /** After whatever may have changed who accepts writes. */
  onChange(): void;
  onTick(): void;
  onStoreStart(agent: Agent): void;
  onWait(): void;
};

export class World {
  readonly clock = createVirtualClock(() => setImmediate());
  readonly machines: readonly Machine[];
  readonly network: Network;
  readonly stores: Store[] = [];
  readonly #prng: Prng;
  #ids = 0;
  /** Set before the clock first moves. */
  observer!: Observer;
  /** How far a member's data have got, as a survey learns it. Without it, members do not tell. */
  revisionOf: ((data: StoreData) => number) | undefined;
  defectOf: (settings: MachineSettings, release: Release) => Defect | undefined = () => undefined;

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
    const addresses = this.machines.map(({ address }) => address);
    this.network = new Network(addresses, this.clock, prng.fork("network"));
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

  afterAtMost(ms: number, callback: () => void): void {
    this.clock.after(this.#prng.below(ms), callback);
  }

  factsOf({ disk, agent }: Machine): MachineFacts {
    const former =
      disk.settings?.operation?.kind === "restore" ? (disk.settings.cluster.formerControlPlanes ?? []) : [];
    return {
      settings: disk.settings,
      isRunning: agent !== undefined,
      failing: agent?.isFailing === true ? ["kubelet"] : [],
      memberId: disk.data?.memberId,
      otherControlPlanes: [...disk.peers, ...former],
      newestGeneration: disk.newest ?? firstGeneration,
    };
  }

  /** The data that other machines can reach on this one. */
  served({ agent, disk }: Machine): StoreData | undefined {
    return agent?.state === "running" && !agent.hasLostStore ? disk.data : undefined;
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

  /** The store that accepts writes at the first of `hosts` that `from` can connect to. */
  liveAt(from: Machine, hosts = [from.address, ...this.network.addresses]): Store | undefined {
    for (const host of hosts) {
      const store = this.#storeAt(from, host);
      if (store !== undefined && this.acceptsWrites(store)) return store;
    }
    return undefined;
  }

  hostsWithStore(from: Machine, hosts: readonly string[]): readonly string[] {
    return hosts.filter((host) => this.#storeAt(from, host) !== undefined);
  }

  agentAt(address: string): Agent | undefined {
    return this.machines[this.network.addresses.indexOf(address)]?.agent;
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
    const { settings, selection = { current: installedRelease } } = machine.disk;
    if (settings === undefined || machine.agent !== undefined) return;
    const release = releaseToStart(selection, ({ diedMs }) => diedMs === undefined);
    const defect = this.defectOf(settings, release);
    if (defect === "cannot-start") return;
    const agent = (machine.agent = new Agent(this, machine, settings, release));
    if (defect !== undefined)
      this.clock.after(defect.afterMs, () => {
        agent.isFailing = true;
        agent.hasLostStore = defect.stopsStore;
      });
    void agent.run();
  }

  /** The agents that take part in peer discovery. */
  listeners(): readonly Agent[] {
    return this.machines.map(({ agent }) => agent).filter((agent): agent is Agent => agent?.isListening === true);
  }

  #storeAt(from: Machine, host: string): Store | undefined {
    const agent = this.agentAt(host);
    return agent && this.network.connects(from.address, host) ? this.served(agent.machine)?.store : undefined;
  }

  /** What running machines do by themselves. */
  async #tickForever(): Promise<void> {
    for (;;) {
      await this.sleep(exchangeTickMs);
      for (const agent of this.listeners()) agent.tick();
      for (const machine of this.machines) {
        const { agent } = machine;
        if (agent?.state !== "running") continue;
        const store = this.liveAt(machine);
        if (store === undefined || !machine.disk.hasKeys) continue;
        if (agent.settings.role !== "worker") this.#runMember(machine, agent.settings, store);
        if (agent.settings.role === "store") continue;
        const isMember = store.members.some(({ id }) => id === this.served(machine)?.memberId);
        if (agent.settings.role === "worker" || isMember) register(store, agent.settings);
      }
      this.observer.onTick();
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
    const next =
      own.name === ""
        ? { ...own, name: settings.name, isStoreOnly: settings.role === "store" }
        : { ...own, isLearner: own.isReplica === true };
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
