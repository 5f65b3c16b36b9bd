// Types lifecycle commands on simulated machines, injects faults into them, and checks what must always hold.
import { AppError, must, type Prng } from "@keelson/base";
import * as lifecycle from "@keelson/lifecycle";
import type { NetworkFault } from "./network.ts";
import { type Process, simPorts } from "./sim-ports.ts";
import { emptyDisk, type Machine, type Store, type World } from "./world.ts";

export type Command =
  | { readonly kind: "join"; readonly role: lifecycle.MachineRole; readonly as?: string; readonly isStandby?: true }
  | { readonly kind: "leave"; readonly name?: string }
  | { readonly kind: "reset"; readonly force?: boolean }
  | { readonly kind: "upgrade" | "reconfigure" | "restore" | "force-new-cluster" | "takeover" };

export const faultKinds = ["kill-before", "kill-after", "power-cut", "step-fails", "lose-other", "boot-all"] as const;

/** At the command's step number `at`, counted from 0. */
export type Fault = { readonly kind: (typeof faultKinds)[number]; readonly at: number };

export type Outcome =
  | { readonly kind: "done" | "killed"; readonly wasFaulted: boolean }
  | { readonly kind: "failed"; readonly wasFaulted: boolean; readonly error: AppError };

/** After this long in a whole network, only one cluster is left. */
export const convergenceMs = 30_000;

export class Operator {
  readonly violations: string[] = [];
  readonly counts = new Map<string, number>();
  readonly #world: World;
  readonly #prng: Prng;
  readonly #running = new Map<Machine, () => void>();
  #backup: (Pick<Store, "nodes" | "published"> & { readonly controlPlanes: readonly string[] }) | undefined;
  /** Counts what may explain a loss of quorum, or a change, that is not a command's own doing. */
  #faults = 0;
  #commands = 0;

  constructor(world: World, prng: Prng) {
    this.#world = world;
    this.#prng = prng;
  }

  count(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }

  check(holds: boolean, violation: string): void {
    if (!holds && !this.violations.includes(violation)) this.violations.push(violation);
  }

  init(machine: Machine): void {
    const { name, address } = machine;
    const published = { clusterName: "sim", id: "sim", storeToken: "first", podSubnet: "", serviceSubnet: "" };
    const store: Store = {
      members: [{ id: "first", name, address, isLearner: false }],
      nodes: new Map([[name, { address, isControlPlane: true }]]),
      published: { ...published, dnsDomain: "", certSANs: [], historyMs: 0 },
    };
    this.#world.stores.push(store);
    const settings = { ...described(machine, "control-plane"), cluster: store.published, apiServers: [] };
    machine.disk = { ...emptyDisk, hasKeys: true, settings, data: { store, memberId: "first" } };
    this.#world.boot(machine);
  }

  takeBackup(): void {
    const store = this.#world.live;
    if (store !== undefined) this.#backup = { ...store, controlPlanes: store.members.map(({ address }) => address) };
  }

  powerOff(machine: Machine): void {
    this.#faults++;
    this.#running.get(machine)?.();
    this.#world.powerOff(machine);
  }

  disturb(fault: NetworkFault, side: readonly Machine[]): void {
    this.#faults++;
    this.count(fault);
    const addresses = side.map(({ address }) => address);
    this.#world.network.disturb(fault, addresses);
  }

  isBusy(machine: Machine): boolean {
    return this.#running.has(machine);
  }

  async type(machine: Machine, command: Command, fault?: Fault): Promise<Outcome> {
    const world = this.#world;
    const isForced = command.kind === "reset" && command.force === true;
    const isRestore = ["restore", "force-new-cluster", "takeover"].includes(command.kind);
    if (isForced) this.#faults++;
    const before = { faults: this.#faults, commands: ++this.#commands, state: this.#stateOf(machine) };
    // What a command observes in a broken network, or of two clusters, may be stale or of the other one.
    if (!world.network.wasWholeFor(convergenceMs)) this.#faults++;
    const wasAlone = this.#running.size === 0;
    const hadOperation = machine.disk.settings?.operation !== undefined;
    const wasNew = machine.disk.settings === undefined;
    const liveAtStart = world.live;
    let steps = 0;
    let wasFaulted = false;
    const killed = Promise.withResolvers<"killed">();
    const kill = (): void => {
      process.diedMs ??= world.clock.monoMs();
      killed.resolve("killed");
    };
    const inject = (moment: "before" | "after"): void => {
      if (fault?.at !== steps || (fault.kind === "kill-after") !== (moment === "after")) return;
      wasFaulted = true;
      this.#inject(fault, machine, kill);
    };
    const process: Process = {
      diedMs: undefined,
      beforeStep: () => {
        try {
          inject("before");
        } catch (error) {
          steps++;
          throw error;
        }
      },
      afterStep: () => (inject("after"), void steps++),
      aroundAttempt: (step, attempt) => {
        // It may take its member down after a later command has seen it up.
        if (isForced) this.#faults++;
        const isExcused = isForced || isRestore || this.#faults !== before.faults || world.live !== liveAtStart;
        return this.#guarded(machine, isExcused ? undefined : `${command.kind}, step ${step.kind},`, attempt);
      },
    };
    this.#running.set(machine, kill);
    const ports = simPorts({ world, machine, backup: this.#backup?.nodes }, process, this.#prng);
    const ended = await Promise.race([killed.promise, this.#run(ports, machine, command)]);
    this.#running.delete(machine);
    const outcome: Outcome =
      ended instanceof AppError ? { kind: "failed", error: ended, wasFaulted } : { kind: ended, wasFaulted };
    this.count(`${command.kind} ${outcome.kind}`);
    const isUndisturbed = wasAlone && this.#commands === before.commands && this.#faults === before.faults;
    // A restore that is in effect can lose to one that only machines which were off knew of.
    const { agent, disk } = machine;
    const hasLost = isRestore && agent !== undefined && lifecycle.isNewer(disk.delivered, agent.generation);
    if (outcome.kind === "failed" && steps > 0 && isUndisturbed && !hadOperation && !wasFaulted && !hasLost)
      this.check(this.#stateOf(machine) === before.state, `${command.kind} failed, and changed something`);
    if (outcome.kind === "failed" && wasNew && /as it was|Nothing was/.test(outcome.error.message))
      this.check(!machine.disk.hasKeys && machine.disk.settings === undefined, `${command.kind} failed, and left keys`);
    return outcome;
  }

  /** `blame`: who must neither cost a cluster of three or more its quorum, nor a voter its data. */
  #guarded(machine: Machine, blame: string | undefined, attempt: () => boolean): boolean {
    const world = this.#world;
    const { live } = world;
    const voters = live?.members.filter(({ isLearner }) => !isLearner) ?? [];
    const { data, settings, delivered } = machine.disk;
    const result = attempt();
    world.observer.onChange();
    if (blame === undefined || live === undefined) return result;
    // A member that has heard of a restore must stop anyway, even if the superseded store still has its quorum.
    const isSuperseded =
      settings !== undefined && lifecycle.isNewer(delivered, lifecycle.generationOf(settings.cluster));
    if (isSuperseded && data?.store === live) return result;
    // The cluster ends with its only control plane, whatever store-only machines it has.
    const isLast = voters.every(({ id, isStoreOnly = false }) => isStoreOnly || id === data?.memberId);
    this.check(voters.length < 3 || isLast || world.acceptsWrites(live), `${blame} cost the cluster its quorum`);
    const wasVoter = data?.store === live && !isLast && voters.some(({ id }) => id === data.memberId);
    this.check(!wasVoter || machine.disk.data === data, `${blame} removed the data of a voter`);
    return result;
  }

  #inject({ kind }: Fault, machine: Machine, kill: () => void): void {
    const others = this.#world.machines.filter((other) => other !== machine);
    this.count(kind);
    // No excuse: the rollback has to keep the quorum too.
    if (kind === "step-fails") throw new AppError("disk.full", "the step failed");
    this.#faults++;
    if (kind === "power-cut") this.powerOff(machine);
    else if (kind === "boot-all") for (const other of others) this.#world.boot(other);
    else if (kind === "lose-other") {
      const members = others.filter((other) => this.#world.served(other) !== undefined);
      if (members.length > 0) this.powerOff(this.#prng.pick(members));
    } else kill();
  }

  async #run(ports: lifecycle.LifecyclePorts, machine: Machine, command: Command): Promise<"done" | AppError> {
    try {
      await this.#start(ports, machine, command);
      return "done";
    } catch (error) {
      if (!(error instanceof AppError) || error.code === "machine.failed") throw error;
      return error;
    }
  }

  #start(ports: lifecycle.LifecyclePorts, machine: Machine, command: Command): Promise<void> {
    switch (command.kind) {
      case "join": {
        // As on a real machine, a member with data needs no API to go on.
        const { settings, data } = machine.disk;
        const resumed = settings?.operation?.kind === "join" && data !== undefined ? settings : undefined;
        const store = this.#world.liveAt(machine);
        const cluster = resumed?.cluster ?? store?.published;
        if (cluster === undefined) throw new AppError("machine.not-found", "no cluster answers");
        const apiServers = store?.members.map(({ address }) => `${address}:6443`) ?? [];
        const wanted = { ...described(machine, command.role, command.as), cluster, apiServers };
        return lifecycle.join(ports, command.isStandby === true ? { ...wanted, isStandby: true } : wanted);
      }
      case "leave":
        return lifecycle.leave(ports, command.name);
      case "reset":
        return lifecycle.reset(ports, command.force === true, () => Promise.resolve());
      case "upgrade":
        return lifecycle.upgrade(ports);
      case "reconfigure":
        return lifecycle.reconfigure(ports, (old) => ({ ...old, cluster: { ...old.cluster, historyMs: 1 } }));
      case "force-new-cluster":
        return lifecycle.restore(ports, { kind: "own-data" });
      case "takeover":
        return lifecycle.restore(ports, { kind: "own-data", isTakeover: true });
      case "restore": {
        const { published: cluster, controlPlanes } = must(this.#backup, "a backup was taken");
        const origin = { cluster, controlPlanes };
        return lifecycle.restore(ports, { kind: "backup", origin, machine: described(machine, "control-plane") });
      }
    }
  }

  /** What a command that fails must leave as it is. */
  #stateOf({ disk, agent }: Machine): string {
    const { stores } = this.#world;
    const inUse = stores.filter((store) => this.#world.machines.some((one) => one.disk.data?.store === store));
    return JSON.stringify({
      own: [disk.settings, disk.hasKeys, disk.data?.memberId, agent !== undefined],
      stores: inUse.map(({ members, nodes }) => [members.map(({ id }) => id), [...nodes.keys()].toSorted()]),
    });
  }
}

function described(
  { name, address }: Machine,
  role: lifecycle.MachineRole,
  as = name,
): Omit<lifecycle.MachineSettings, "cluster" | "apiServers"> {
  return { format: 1, name: as, role, address, apiPort: 6443, runtime: "hollow", labels: [], taints: [] };
}
