// A simulated machine's agent, from its start to its end: the real fence and the real exchange of generations, with the
// simulated network, disk and API in place of those of `@keelson/machine`.
import {
  type Announcement,
  type ApiView,
  awaitClearance,
  clusterIdOf,
  type ClusterSettings,
  type ExchangeEffect,
  findOlderStores,
  type Generation,
  GenerationExchange,
  generationOf,
  type GenerationRecord,
  isNewer,
  type MachineSettings,
  type Release,
  type Send,
} from "@keelson/lifecycle";
import type { Machine, World } from "./world.ts";

/** A store that is told to stop may take this long. */
export const stopMsMax = 6_000;

export class Agent implements ApiView {
  readonly machine: Machine;
  readonly settings: MachineSettings;
  readonly release: Release;
  readonly generation: Generation;
  readonly exchange: GenerationExchange;
  /** `waiting`: at the fence. `halted`: it runs nothing, but still passes on what it has heard. */
  state: "waiting" | "maintenance" | "running" | "halted" = "waiting";
  hosts: readonly string[];
  isUnreachable = false;
  silentNodes: readonly string[] = [];
  isFailing = false;
  hasLostStore = false;
  readonly #world: World;
  #followsApi = false;

  constructor(world: World, machine: Machine, settings: MachineSettings, release: Release) {
    this.#world = world;
    this.machine = machine;
    this.settings = settings;
    this.release = release;
    this.generation = generationOf(settings.cluster);
    this.hosts = machine.disk.peers;
    const record = settings.cluster.generation === undefined ? undefined : recordOf(settings.cluster);
    this.exchange = new GenerationExchange(settings, machine.disk.newest, { sign: () => record, isAuthentic });
  }

  /** Not during a restore, which can still be rolled back. */
  get isListening(): boolean {
    return this.machine.agent === this && this.settings.operation?.kind !== "restore";
  }

  async run(): Promise<void> {
    const { machine, settings, exchange } = this;
    const world = this.#world;
    const { run } = await awaitClearance({
      machine: () => Promise.resolve({ ...world.factsOf(machine), settings, newestGeneration: exchange.newest }),
      exchange: () =>
        findOlderStores(exchange, {
          api: this,
          send: (send) => this.send(send),
          sleep: (ms) => world.sleep(ms),
          hostsWithStore: (hosts) => Promise.resolve(world.hostsWithStore(machine, hosts)),
        }),
      onWait: () => world.observer.onWait(),
      isStopped: () => machine.agent !== this,
    });
    if (machine.agent !== this || this.state === "halted") return;
    this.state = ({ nothing: "halted", maintenance: "maintenance", everything: "running" } as const)[run];
    this.#followsApi = run === "everything" && settings.role !== "store";
    const { data } = machine.disk;
    const goesOnAlone = settings.operation?.forcesNewCluster === true || settings.operation?.takesOver === true;
    if (run === "maintenance" && goesOnAlone && data !== undefined)
      data.store.members = [{ id: data.memberId, name: settings.name, address: machine.address, isLearner: false }];
    if (run === "everything" && data !== undefined) world.observer.onStoreStart(this);
  }

  tick(): void {
    if (this.#followsApi) this.#followApi();
    for (const send of this.exchange.tick(this)) this.send(send);
  }

  send({ to, asks }: Send): void {
    if (!this.isListening) return;
    const { network } = this.#world;
    const { address } = this.machine;
    const announcement = this.exchange.announcement();
    for (const receiver of asks && network.hasBroadcasts ? network.addresses : to)
      if (receiver !== address)
        network.transmit(address, receiver, () => this.#world.agentAt(receiver)?.receive(announcement, asks));
  }

  receive(announcement: Announcement, asks: boolean): void {
    if (!this.isListening) return;
    const { address, generation } = announcement;
    if (generation?.cluster === clusterIdOf(this.settings.cluster) && isAuthentic(generation)) this.#record(generation);
    for (const effect of this.exchange.receive(announcement)) this.#perform(effect, address);
    if (asks) this.send({ to: [address], asks: false });
  }

  #record(generation: Generation): void {
    const { disk } = this.machine;
    if (isNewer(generation, disk.delivered)) this.machine.disk = { ...disk, delivered: generation };
  }

  #perform(effect: ExchangeEffect, sender: string): void {
    switch (effect.kind) {
      case "save":
        this.machine.disk = { ...this.machine.disk, newest: effect.record };
        return;
      case "halt":
        if (this.state === "waiting") this.state = "halted";
        else if (this.state === "running") this.#world.afterAtMost(stopMsMax, () => (this.state = "halted"));
        return;
      case "drop-api-servers":
        this.hosts = [];
        return;
      case "use-api-server":
        if (!this.hosts.includes(sender)) this.hosts = [...this.hosts, sender];
    }
  }

  /** An API server answers while its store accepts writes, and lists the running control planes of that store. */
  #followApi(): void {
    const { machine } = this;
    const world = this.#world;
    const store = world.liveAt(machine, [machine.address, ...this.hosts]);
    this.isUnreachable = store === undefined;
    if (store === undefined) return;
    const others = world.machines.filter((other) => other !== machine && world.served(other)?.store === store);
    this.hosts = others
      .filter(({ agent }) => agent?.settings.role !== "store" && agent?.settings.isStandby !== true)
      .map(({ address }) => address);
    const isReady = (address: string): boolean => {
      const agent = world.agentAt(address);
      return agent?.state === "running" && world.liveAt(agent.machine, [address, ...agent.hosts]) === store;
    };
    this.silentNodes = [...store.nodes.values()].map(({ address }) => address).filter((one) => !isReady(one));
  }
}

export function recordOf(cluster: ClusterSettings): GenerationRecord {
  return signed({ ...generationOf(cluster), cluster: clusterIdOf(cluster) });
}

/** A signature is a copy of what it signs. */
export function signed(claim: Omit<GenerationRecord, "signature">): GenerationRecord {
  return { ...claim, signature: signatureOf(claim) };
}

function signatureOf({ cluster, number, token }: Omit<GenerationRecord, "signature">): string {
  return `${cluster} ${number} ${token}`;
}

function isAuthentic(record: GenerationRecord): boolean {
  return record.signature === signatureOf(record);
}
