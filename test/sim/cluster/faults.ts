// Injects faults during the safety phase of a cluster run: one of the seed's kinds at random times, with a random
// target and duration. Every fault ends by itself, and `heal` ends all at once.
import type { Prng } from "@keelson/base";
import type { SimBusServers, SimNetwork } from "@keelson/sim";
import type { Member } from "../store/members.ts";
import type { ClusterContext } from "./cluster-context.ts";
import type { Host } from "./host.ts";
import type { LeaderCheck } from "./leaders.ts";
import type { ClusterFaultKind } from "./options.ts";
import type { Runtimes } from "./runtimes.ts";
import type { StalledWatches } from "./stalled-watches.ts";

export type ClusterFaultParts = {
  readonly context: ClusterContext;
  readonly network: SimNetwork;
  readonly bus: SimBusServers;
  readonly members: readonly Member[];
  readonly apiservers: readonly Host[];
  readonly schedulers: readonly Host[];
  readonly managers: readonly Host[];
  readonly kubelets: readonly Host[];
  readonly runtimes: Runtimes;
  readonly watches: StalledWatches;
  /** The schedulers and controller managers that currently lead. */
  readonly leading: () => readonly Host[];
  readonly afterNextWrite: LeaderCheck["afterNextWrite"];
  readonly startNode: (node: Host) => void;
};

type Link = readonly [from: string, to: string];

export class ClusterFaults {
  readonly #parts: ClusterFaultParts;
  readonly #prng: Prng;
  #active = true;

  constructor(parts: ClusterFaultParts) {
    this.#parts = parts;
    this.#prng = parts.context.prng.fork("cluster-faults");
    // First the cluster comes up.
    this.#later(4_000, () => {
      this.#next();
      if (parts.context.options.busFaultEveryMs > 0) this.#nextOfBus();
    });
  }

  heal(): void {
    this.#active = false;
    const { network, bus, members } = this.#parts;
    network.healAll();
    this.#parts.watches.heal();
    network.weather.spikeShare = 0;
    Object.assign(network.weather, { lossShare: 0, duplicateShare: 0, reorderShare: 0 });
    Object.assign(bus.weather, { lossShare: 0, duplicateShare: 0, lateShare: 0 });
    bus.setUp(true);
    for (const member of members) {
      member.process?.resume();
      if (member.state === "stopping") member.kill();
      member.start();
    }
    for (const host of this.#hosts()) host.recover();
    for (const node of this.#parts.kubelets) this.#parts.startNode(node);
  }

  #hosts(): readonly Host[] {
    const { apiservers, schedulers, managers, kubelets } = this.#parts;
    return [...apiservers, ...schedulers, ...managers, ...kubelets];
  }

  #later(delayMs: number, body: () => void): void {
    this.#parts.context.scheduler.schedule(delayMs, 5, () => {
      if (this.#active) body();
    });
  }

  #next(): void {
    const { clusterFaults, faultEveryMs } = this.#parts.context.options;
    if (clusterFaults.length === 0) return;
    this.#later(-Math.log(1 - this.#prng.float()) * faultEveryMs, () => {
      this.#inject(this.#prng.pick(clusterFaults));
      this.#next();
    });
  }

  #inject(kind: ClusterFaultKind): void {
    const lengthMs = this.#prng.pick(this.#parts.context.options.faultMs) * (0.5 + this.#prng.float());
    const victim = this.#execute(kind, lengthMs);
    const { context } = this.#parts;
    context.count(victim === undefined ? "faults without a victim" : `fault ${kind}`);
    if (victim !== undefined) context.story(`${kind} ${victim} ${lengthMs.toFixed(0)} ms`);
  }

  /** Returns the name of the target. */
  #execute(kind: ClusterFaultKind, lengthMs: number): string | undefined {
    switch (kind) {
      case "store-kill":
      case "store-power-loss":
      case "store-pause":
      case "store-isolate":
        return this.#ofStore(kind, lengthMs);
      case "pause-leader":
      case "kill-leader":
      case "crash-between-writes":
      case "freeze-mid-write":
        return this.#ofLeader(kind, lengthMs);
      case "freeze-mid-binding":
        this.#freezeMidWrite(lengthMs, /\/binding/);
        return "the scheduler at its next binding";
      case "lost-creation":
        this.#loseCreation(lengthMs);
        return "the controller manager at its next pod creation";
      case "stale-successor":
        return this.#staleSuccessor(lengthMs);
      case "kubelet-kill":
      case "kubelet-pause":
      case "node-cut":
      case "node-power-loss":
        return this.#ofNode(kind, lengthMs);
      case "isolate":
      case "one-way":
      case "pair":
      case "reset":
      case "slow-host":
      case "cut-from-store":
      case "deaf-to-store":
        return this.#ofNetwork(kind, lengthMs);
      default:
        return this.#ofProcess(kind, lengthMs);
    }
  }

  #ofStore(kind: ClusterFaultKind, lengthMs: number): string | undefined {
    const { members } = this.#parts;
    const victim = this.#one(members.filter(({ isUp }) => isUp));
    if (victim === undefined) return undefined;
    const others = members.filter((member) => member !== victim).map(({ name }) => name);
    if (kind === "store-kill" || kind === "store-power-loss") {
      if (kind === "store-kill") victim.kill();
      else victim.powerLoss();
      this.#later(lengthMs, () => victim.start());
    } else if (kind === "store-pause") this.#pause(victim.process, lengthMs);
    else this.#cut(both(victim.name, this.#prng.chance(0.5) ? others : this.#everybodyBut(victim.name)), lengthMs);
    return victim.name;
  }

  #ofLeader(kind: ClusterFaultKind, lengthMs: number): string | undefined {
    const victim = this.#one(this.#parts.leading());
    if (victim === undefined) return undefined;
    switch (kind) {
      case "crash-between-writes":
        this.#crashAfterWrite(lengthMs);
        return "whoever writes next";
      case "freeze-mid-write":
        this.#freezeMidWrite(lengthMs);
        return "whoever writes next";
      case "pause-leader":
        this.#pause(victim.process, lengthMs);
        return victim.name;
      default:
        this.#down(victim, lengthMs);
        return victim.name;
    }
  }

  /** Crashes between two writes of a plan, while the first is in flight, applied or acknowledged. */
  #crashAfterWrite(lengthMs: number): void {
    const { context, afterNextWrite } = this.#parts;
    const pauses = this.#prng.chance(0.5);
    const afterMs = this.#prng.float() * 15;
    afterNextWrite((writer) =>
      this.#later(afterMs, () => {
        context.story(`${writer.name} ${pauses ? "pauses" : "crashes"} ${afterMs.toFixed(1)} ms after a write`);
        context.count("crashes between writes");
        if (pauses) this.#pause(writer.process, lengthMs);
        else this.#down(writer, lengthMs);
      }),
    );
  }

  /**
   * Pauses a machine with both the writer and its API server after the write has arrived but before it is read. It is
   * executed when the machine resumes, possibly under another leader.
   */
  #freezeMidWrite(lengthMs: number, path?: RegExp): void {
    const { context, afterNextWrite, apiservers } = this.#parts;
    afterNextWrite(
      (writer, server) =>
        this.#later(0, () => {
          context.story(`${writer.name} and ${server} stand still with a write between them`);
          context.count("writes held by a standstill");
          this.#pause(writer.process, lengthMs);
          this.#pause(apiservers.find(({ name }) => name === server)?.process, lengthMs);
        }),
      path,
    );
  }

  /** Resets the connection at about the time that a new pod is stored, and the creator's watch does not show the pod. */
  #loseCreation(lengthMs: number): void {
    const { context, afterNextWrite, network, watches } = this.#parts;
    const afterMs = this.#prng.float() * 15;
    afterNextWrite(({ name }, server) => {
      if (watches.isStalled(name)) return;
      watches.set(name, true);
      this.#later(lengthMs, () => watches.set(name, false));
      this.#later(afterMs, () => {
        context.story(`${name} loses its connection to ${server} ${afterMs.toFixed(1)} ms after it created a pod`);
        network.reset(name, server);
      });
    }, /\/pods(\?|$)/);
  }

  /** The standby controller managers see no changes of pods from now until after they had time to take over. */
  #staleSuccessor(lengthMs: number): string | undefined {
    const { context, managers, leading, watches } = this.#parts;
    const leader = managers.find((manager) => leading().includes(manager));
    const standbys = managers.filter(
      (manager) => manager !== leader && manager.isUp && !watches.isStalled(manager.name),
    );
    if (leader === undefined || standbys.length === 0) return undefined;
    const set = (isStalled: boolean): void => standbys.forEach(({ name }) => watches.set(name, isStalled));
    set(true);
    this.#later(lengthMs, () => this.#down(leader, context.options.leaseMs));
    this.#later(lengthMs + 2 * context.options.leaseMs, () => set(false));
    return leader.name;
  }

  #ofNode(kind: ClusterFaultKind, lengthMs: number): string | undefined {
    const { kubelets, apiservers, runtimes, startNode } = this.#parts;
    const victim = this.#one(kubelets.filter(({ isUp }) => isUp));
    if (victim === undefined) return undefined;
    // Longer than the others, so that the node is marked unreachable.
    const ms = lengthMs * 2;
    if (kind === "kubelet-kill") {
      victim.kill();
      this.#later(ms, () => startNode(victim));
    } else if (kind === "kubelet-pause") this.#pause(victim.process, ms);
    else if (kind === "node-cut") {
      const names = apiservers.map(({ name }) => name);
      this.#cut(both(victim.name, names), ms);
    } else {
      victim.powerLoss();
      runtimes.powerLoss(victim.name);
      this.#later(ms, () => startNode(victim));
    }
    return victim.name;
  }

  #ofNetwork(kind: ClusterFaultKind, lengthMs: number): string | undefined {
    const { network, members, apiservers } = this.#parts;
    const ofStore = kind === "cut-from-store" || kind === "deaf-to-store";
    const victim = this.#one(ofStore ? apiservers : this.#hosts());
    if (victim === undefined) return undefined;
    const everybody = this.#everybodyBut(victim.name);
    const other = this.#prng.pick(everybody);
    const stores = members.map(({ name }) => name);
    if (kind === "isolate") this.#cut(both(victim.name, everybody), lengthMs);
    else if (kind === "cut-from-store") this.#cut(both(victim.name, stores), lengthMs);
    // Its requests take effect, but the responses are lost.
    else if (kind === "deaf-to-store") this.#cut(towards(victim.name, stores), lengthMs);
    else if (kind === "pair") this.#cut(both(victim.name, [other]), lengthMs);
    else if (kind === "one-way") {
      const links = both(victim.name, everybody);
      const outward = this.#prng.chance(0.5);
      this.#cut(
        links.filter(([from]) => (from === victim.name) === outward),
        lengthMs,
      );
    } else if (kind === "reset") {
      for (const each of everybody) network.reset(victim.name, each);
    } else {
      network.slowHost(victim.name, 5 + this.#prng.below(40));
      this.#later(lengthMs, () => network.slowHost(victim.name, 1));
    }
    return victim.name;
  }

  #ofProcess(kind: ClusterFaultKind, lengthMs: number): string | undefined {
    const { apiservers, schedulers, managers } = this.#parts;
    const victim = this.#one([...apiservers, ...schedulers, ...managers].filter(({ isUp }) => isUp));
    if (victim === undefined) return undefined;
    if (kind === "kill") this.#down(victim, lengthMs);
    else if (kind === "pause") this.#pause(victim.process, lengthMs);
    else if (kind === "stall") this.#pause(victim.process, 20 + this.#prng.float() * 300);
    else if (kind === "clock-jump")
      victim.wallOffsetMs += this.#prng.pick([-86_400_000, -3_600_000, -5_000, 5_000, 3_600_000, 86_400_000]);
    else {
      victim.stop();
      this.#later(7_000, () => victim.start());
    }
    return victim.name;
  }

  #down(victim: Host, lengthMs: number): void {
    victim.kill();
    this.#later(lengthMs, () => victim.start());
  }

  #pause(process: Host["process"], lengthMs: number): void {
    process?.pause();
    this.#later(lengthMs, () => process?.resume());
  }

  #cut(links: readonly Link[], lengthMs: number): void {
    const { network } = this.#parts;
    const set = (isCut: boolean): void => {
      for (const [from, to] of links) network.setCut(from, to, isCut);
    };
    set(true);
    this.#later(lengthMs, () => set(false));
  }

  #one<T>(candidates: readonly T[]): T | undefined {
    return candidates.length === 0 ? undefined : this.#prng.pick(candidates);
  }

  #everybodyBut(name: string): readonly string[] {
    const all = [...this.#parts.members, ...this.#hosts()].map((each) => each.name);
    return all.filter((each) => each !== name);
  }

  #nextOfBus(): void {
    const { bus, context } = this.#parts;
    this.#later(-Math.log(1 - this.#prng.float()) * context.options.busFaultEveryMs, () => {
      if (this.#prng.chance(0.5)) {
        context.count("fault bus-outage");
        context.story("bus-outage");
        bus.setUp(false);
        this.#later(200 + this.#prng.float() * 4_000, () => bus.setUp(true));
      } else {
        context.count("fault bus-rewind");
        context.story("bus-rewind");
        bus.rewind(1 + this.#prng.below(50));
      }
      this.#nextOfBus();
    });
  }
}

function both(name: string, others: readonly string[]): readonly Link[] {
  return [...others.map((other): Link => [name, other]), ...towards(name, others)];
}

function towards(name: string, others: readonly string[]): readonly Link[] {
  return others.map((other): Link => [other, name]);
}
