// Checks the guarantees of the fence that libs/installer/lifecycle/README.md lists. It judges by which stores run and
// which datagrams were delivered, not by what the exchange of generations believes.
import { isNewer } from "@keelson/lifecycle";
import { type Agent, stopMsMax } from "./agent.ts";
import type { Operator } from "./operator.ts";
import type { Observer, World } from "./world.ts";

/** Not imported from the code under test. Each has a tick to spare. */
const announceMsMax = 10_500;
const roundMs = 2_000;

export class FenceChecks implements Observer {
  readonly #world: World;
  readonly #operator: Operator;
  /** By the agent of a superseded store: since when it has known that. */
  readonly #toldSinceMs = new WeakMap<Agent, number>();
  /** By the agent of a superseded store: since when each newer control plane has been able to tell it. */
  readonly #inReachSinceMs = new WeakMap<Agent, ReadonlyMap<Agent, number>>();

  constructor(world: World, operator: Operator) {
    this.#world = world;
    this.#operator = operator;
  }

  onChange(): void {
    const world = this.#world;
    if (world.stores.filter((store) => world.acceptsWrites(store)).length <= 1) return;
    this.#operator.count("two clusters in a partition");
    this.#operator.check(!world.network.wasWholeFor(announceMsMax + stopMsMax), "two clusters accept writes");
  }

  onWait(): void {
    this.#operator.count("waits for an older store");
  }

  onStoreStart(agent: Agent): void {
    const { network } = this.#world;
    const { machine, generation } = agent;
    this.#operator.check(!isNewer(machine.disk.delivered, generation), "a superseded control plane started its store");
    for (const other of this.#stores()) {
      const { address } = other.machine;
      if (!isNewer(generation, other.generation) || !network.connects(machine.address, address)) continue;
      const isKnown = isFormer(address, agent) && !agent.hosts.includes(address);
      this.#operator.check(!isKnown && !network.wasWholeFor(roundMs), "a store started beside an older one");
    }
    this.onChange();
  }

  onTick(): void {
    const controlPlanes = this.#controlPlanes();
    const nowMs = this.#world.clock.monoMs();
    for (const agent of this.#stores()) {
      if (isNewer(agent.machine.disk.delivered, agent.generation)) {
        const sinceMs = this.#toldSinceMs.get(agent) ?? nowMs;
        this.#toldSinceMs.set(agent, sinceMs);
        this.#operator.check(nowMs - sinceMs <= stopMsMax, "a superseded control plane did not stop");
        continue;
      }
      const before = this.#inReachSinceMs.get(agent);
      const senders = controlPlanes.filter((sender) => this.#canTell(sender, agent));
      const since = new Map(senders.map((sender) => [sender, before?.get(sender) ?? nowMs]));
      this.#inReachSinceMs.set(agent, since);
      const waitedMs = nowMs - Math.min(...since.values());
      this.#operator.check(waitedMs <= announceMsMax, "an old control plane within reach was not told");
    }
    this.onChange();
  }

  /** For a network that has been whole for a while, with all machines on. */
  checkConverged(): void {
    const agents = this.#world.listeners();
    const isNewest = ({ generation }: Agent): boolean =>
      agents.every(({ machine }) => !isNewer(machine.disk.delivered, generation));
    const newest = this.#controlPlanes().filter(isNewest);
    const hosts = newest.map(({ machine }) => machine.address);
    const [first] = newest;
    if (first === undefined) return this.#operator.count("the newest generation is gone");
    this.#operator.count("converged");
    for (const agent of agents) {
      if (agent.settings.operation?.run === "nothing") continue;
      if (agent.settings.role === "worker") {
        const isFollowing = agent.hosts.some((host) => hosts.includes(host));
        this.#operator.check(isFollowing, "a worker did not find the newest generation");
      } else if (isNewer(first.generation, agent.generation))
        this.#operator.check(agent.state === "halted", "an old control plane still runs");
      else this.#operator.check(agent.state === "running", "the newest generation does not run");
    }
  }

  /** Those that have not been told of a newer generation. */
  #controlPlanes(): readonly Agent[] {
    const isCurrent = ({ settings, machine, generation }: Agent): boolean =>
      settings.role === "control-plane" && !isNewer(machine.disk.delivered, generation);
    return this.#world.listeners().filter(isCurrent);
  }

  #stores(): readonly Agent[] {
    return this.#world.listeners().filter(({ machine }) => this.#world.served(machine) !== undefined);
  }

  #canTell(sender: Agent, receiver: Agent): boolean {
    const { network } = this.#world;
    const { address } = receiver.machine;
    if (!isNewer(sender.generation, receiver.generation)) return false;
    return network.isReliable(sender.machine.address, address) && (network.hasBroadcasts || isFormer(address, sender));
  }
}

function isFormer(address: string, { settings }: Agent): boolean {
  return settings.cluster.formerControlPlanes?.includes(address) === true;
}
