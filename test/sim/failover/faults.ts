// The faults of the failover world. They overlap freely. Each ends by itself, and `heal` ends all at once.
import type { Prng } from "@keelson/base";
import type { SimProcess } from "@keelson/sim";
import type { ControlPlane } from "./control-plane.ts";
import type { FailoverContext, Host } from "./host.ts";
import type { Machine } from "./machine.ts";
import type { Cut, Network } from "./network.ts";
import type { FaultKind } from "./options.ts";

export type FaultsWorld = {
  readonly context: FailoverContext;
  readonly network: Network;
  readonly machines: readonly Machine[];
  readonly controlPlane: ControlPlane;
  readonly onResume: () => void;
};

/** A fault that has begun, and how it ends. */
type Struck = { readonly forMs: number; readonly end: () => void };

/** A wall clock that steps back within this time of a suspension hides it. The safety argument excludes that. */
const clockQuietMs = 6_000;

export class Faults {
  readonly #world: FaultsWorld;
  readonly #prng: Prng;
  readonly #endings = new Set<() => void>();
  /** Machines with a fault of their power, programs or clocks. They get no second one of those. */
  readonly #busy = new Set<Machine>();
  #isActive = false;

  constructor(world: FaultsWorld) {
    this.#world = world;
    this.#prng = world.context.prng.fork("faults");
  }

  start(): void {
    const { faultEveryMs, faults } = this.#world.context.options;
    const next = (): void => {
      if (!this.#isActive) return;
      this.strike(this.#prng.pick(faults), this.#victim());
      this.#after(this.#prng.float() * 2 * faultEveryMs, next);
    };
    this.#isActive = true;
    this.#after(this.#prng.float() * 1_000, next);
  }

  heal(): void {
    this.#isActive = false;
    for (const end of this.#endings) end();
  }

  /** With `forMs`, it lasts for that long instead of its usual time. */
  strike(kind: FaultKind, machine: Machine, forMs?: number): void {
    const { context } = this.#world;
    const struck = this.#begin(kind, machine);
    if (struck === undefined) return;
    const what = `${kind} of ${machine.host.name}`;
    context.count(`fault ${kind}`);
    context.story(`fault: ${what} for ${Math.round(forMs ?? struck.forMs)} ms`);
    const end = (): void => {
      if (!this.#endings.delete(end)) return;
      context.story(`fault ends: ${what}`);
      struck.end();
    };
    this.#endings.add(end);
    this.#after(forMs ?? struck.forMs, end);
  }

  /** Mostly a machine with a fenced pod. */
  #victim(): Machine {
    const { machines } = this.#world;
    const loaded = machines.filter(({ host }) => host.memory.leaseRules !== undefined);
    return this.#prng.pick(loaded.length > 0 && this.#prng.chance(0.7) ? loaded : machines);
  }

  #begin(kind: FaultKind, machine: Machine): Struck | undefined {
    const { controlPlane, machines, network } = this.#world;
    const { host } = machine;
    const prng = this.#prng;
    const some = new Set([host, ...machines.filter(() => prng.chance(0.2)).map((one) => one.host)]);
    switch (kind) {
      case "partition":
        return this.#cut((from, to) => some.has(from) !== some.has(to), this.#lossMs());
      case "creeping-partition": {
        // The machine keeps its last link for a while, and can renew its lease through that API server.
        const last = prng.pick(machines.filter((one) => isControlPlane(one.host))).host;
        const lastMs = this.#world.context.scheduler.nowMs + prng.below(7_000);
        const isKept = (other: Host): boolean => other === last && this.#world.context.scheduler.nowMs < lastMs;
        return this.#cut(
          (from, to) => (from === host && !isKept(to)) || (to === host && !isKept(from)),
          7_000 + this.#lossMs(),
        );
      }
      case "one-way-cut": {
        const isOutbound = prng.chance(0.5);
        return this.#cut((from, to) => (isOutbound ? from : to) === host, this.#lossMs());
      }
      case "link-cut": {
        const others = new Set(machines.filter(() => prng.chance(0.6)).map((one) => one.host));
        return this.#cut(
          (from, to) => (from === host && others.has(to)) || (to === host && others.has(from)),
          this.#lossMs(),
        );
      }
      case "flapping": {
        const [downMs, upMs] = [1_000 + prng.below(6_000), 20 + prng.below(1_500)];
        const isDown = (): boolean => this.#world.context.scheduler.nowMs % (downMs + upMs) < downMs;
        return this.#cut((from, to) => (from === host || to === host) && isDown(), 30_000);
      }
      case "lost-quorum":
        return this.#cut((from, to) => isControlPlane(from) && isControlPlane(to), this.#lossMs());
      case "blip":
        return this.#blip(host);
      case "store-outage": {
        const outage = {};
        network.outages.add(outage);
        return { forMs: prng.pick([3_000, 20_000, 70_000]), end: () => network.outages.delete(outage) };
      }
      case "paused-control-planes":
        return this.#pauseTogether(machines.filter((one) => isControlPlane(one.host)));
      case "slow-store":
        network.storeDelayMs = prng.pick([500, 3_000, 6_000]);
        return { forMs: 15_000, end: () => (network.storeDelayMs = 0) };
      case "controller-stall":
        return this.#freeze(controlPlane.leader?.process, this.#lossMs());
      default:
        return this.#exclusively(machine, kind);
    }
  }

  #pauseTogether(machines: readonly Machine[]): Struck | undefined {
    if (machines.some((machine) => this.#busy.has(machine))) return undefined;
    for (const machine of machines) {
      this.#busy.add(machine);
      machine.host.pause({ isSuspended: false });
    }
    const end = (): void => {
      for (const machine of machines) {
        this.#busy.delete(machine);
        this.#resume(machine.host);
      }
    };
    return { forMs: this.#prng.pick([10_000, 30_000, 70_000]), end };
  }

  #exclusively(machine: Machine, kind: FaultKind): Struck | undefined {
    const struck = this.#busy.has(machine) ? undefined : this.#beginOn(machine, kind);
    if (struck === undefined) return undefined;
    this.#busy.add(machine);
    const end = (): void => {
      struck.end();
      this.#after(kind === "suspended-machine" ? clockQuietMs : 0, () => this.#busy.delete(machine));
    };
    return { forMs: struck.forMs, end };
  }

  #beginOn(machine: Machine, kind: FaultKind): Struck | undefined {
    const { host, kubelet, podNetwork } = machine;
    const prng = this.#prng;
    const restart = (): void => machine.start();
    switch (kind) {
      case "power-cut":
        host.powerOff();
        return { forMs: this.#lossMs(), end: restart };
      case "paused-machine":
      case "suspended-machine":
        host.pause({ isSuspended: kind === "suspended-machine" });
        return { forMs: this.#lossMs(), end: () => this.#resume(host) };
      case "wall-clock-jump":
        host.wallOffsetMs += prng.pick([-1, 1]) * prng.pick([3_000, 60_000, 86_400_000]);
        return { forMs: clockQuietMs, end: () => undefined };
      case "kubelet-stall":
        return this.#freeze(kubelet?.program.process, prng.below(20_000));
      case "frozen-kubelet":
        return this.#freeze(kubelet?.program.process, prng.pick([this.#lossMs(), 70_000]));
      case "frozen-witness":
        return this.#freeze(podNetwork?.process, this.#lossMs());
      case "kubelet-crash":
        kubelet?.program.process.kill();
        podNetwork?.process.kill();
        return { forMs: prng.below(10_000), end: restart };
      case "kubelet-restart":
        kubelet?.stop(() => podNetwork?.process.kill());
        return { forMs: 4_000 + prng.below(10_000), end: () => this.#restart(machine) };
      case "rollback":
        return this.#rollBack(machine);
      default:
        throw new Error(`${kind} is no fault of one machine`);
    }
  }

  /** The machine runs release 0.8 until the faults are healed: after an orderly stop, or after a power cut. */
  #rollBack(machine: Machine): Struck {
    machine.isOld = true;
    this.#endings.add(() => {
      if (!machine.isOld) return;
      machine.isOld = false;
      this.#restart(machine);
    });
    if (this.#prng.chance(0.5)) machine.host.powerOff();
    else machine.kubelet?.stop(() => undefined);
    return { forMs: 3_500, end: () => this.#restart(machine) };
  }

  #restart(machine: Machine): void {
    machine.kubelet?.program.process.kill();
    machine.podNetwork?.process.kill();
    machine.start();
  }

  #resume(host: Host): void {
    host.resume();
    this.#world.onResume();
  }

  /** Shorter than a lease, and followed by a time without another. */
  #blip(host: Host): Struck | undefined {
    const { context, network } = this.#world;
    if (network.cuts.size > 0) return undefined;
    const untilMs = context.scheduler.nowMs + this.#prng.below(2_500);
    return this.#cut((from, to) => (from === host || to === host) && context.scheduler.nowMs < untilMs, 6_000);
  }

  #cut(cut: Cut, forMs: number): Struck {
    const { cuts } = this.#world.network;
    cuts.add(cut);
    return { forMs, end: () => cuts.delete(cut) };
  }

  #freeze(process: SimProcess | undefined, forMs: number): Struck | undefined {
    if (process === undefined || process.paused) return undefined;
    const { host } = this.#world.machines.find((machine) => machine.host.name === process.host) ?? {};
    process.pause();
    // A paused machine resumes its processes itself.
    return { forMs, end: () => host?.isAwake === true && process.resume() };
  }

  /** Often close to the time at which a fence is decided. */
  #lossMs(): number {
    return this.#prng.chance(0.5) ? 3_500 + this.#prng.below(3_500) : this.#prng.below(25_000);
  }

  #after(delayMs: number, run: () => void): void {
    this.#world.context.scheduler.schedule(delayMs, 1, run);
  }
}

function isControlPlane({ name }: Host): boolean {
  return name.startsWith("cp");
}
