// The ports of a rollout's coordinator in the simulated world, and the jobs that machines run on its requests. The jobs are the
// real `carryOut` on the simulated steps.
import { AppError, must, type Prng } from "@keelson/base";
import {
  carryOut,
  type ClusterStep,
  fulfils,
  type Job,
  type ChangeRequest,
  type ChangeFacts,
  type Rollout,
  type RolloutPorts,
  type Target,
} from "@keelson/lifecycle";
import { lockLeaseMs, type Process, simPorts } from "../sim-ports.ts";
import { installedRelease, type Machine, type World } from "../world.ts";

const callMsMax = 300;

/** Called around each step of the coordinator and of the jobs. It may kill `process`, or throw. */
export type Injector = (moment: "before" | "after", machine: Machine, process: Process) => void;

type SimJob = { readonly attempt: string; readonly process: Process; result?: Omit<Job, "attempt"> };

export class RolloutCluster {
  rollout: Rollout | undefined;
  backups = 0;
  /** Their jobs outlast the lock of a coordinator that has died. */
  hasSlowMachines = false;
  readonly cordoned = new Set<string>();
  /** Names of the machines that were restarted, in order. */
  readonly restarted: string[] = [];
  onReboot: (machine: Machine) => void = () => undefined;
  readonly #world: World;
  readonly #prng: Prng;
  readonly #inject: Injector;
  readonly #jobs = new Map<Machine, SimJob>();
  readonly #prepared = new Set<string>();
  readonly #processes = new Map<Process, Machine>();
  #lockHolder: Process | undefined;

  constructor(world: World, prng: Prng, inject: Injector) {
    this.#world = world;
    this.#prng = prng;
    this.#inject = inject;
  }

  get busyMachines(): readonly Machine[] {
    return [...this.#jobs].flatMap(([machine, { process }]) => (process.diedMs === undefined ? machine : []));
  }

  isPrepared({ name }: Machine): boolean {
    return this.#prepared.has(name);
  }

  kill(process: Process): void {
    process.diedMs ??= this.#world.clock.monoMs();
    this.#processes.delete(process);
  }

  powerOff(machine: Machine): void {
    for (const [process, host] of this.#processes) if (host === machine) this.kill(process);
    this.#world.powerOff(machine);
  }

  /** A run of the command on `host`. */
  coordinator(host: Machine): { readonly ports: RolloutPorts; readonly process: Process } {
    const world = this.#world;
    const process = this.#spawn(host);
    const lifecycle = simPorts({ world, machine: host, backup: undefined }, process, this.#prng);
    const call = async <T>(read: () => T): Promise<T> => (await lifecycle.sleep(this.#prng.below(callMsMax)), read());
    const inStore = <T>(use: () => T): T => {
      if (world.live === undefined) throw new AppError("machine.no-store", "no store member has a leader");
      return use();
    };
    const step = async (perform: () => void): Promise<void> => {
      await call(() => this.#inject("before", host, process));
      await call(perform);
      this.#inject("after", host, process);
      await lifecycle.sleep(0);
    };
    const ports: RolloutPorts = {
      ...lifecycle,
      tryLock: () =>
        call(() => {
          if (world.live === undefined) return { kind: "no-quorum" };
          const expiresMs = this.#lockHolder === undefined ? 0 : (this.#lockHolder.diedMs ?? Infinity) + lockLeaseMs;
          if (expiresMs > world.clock.monoMs()) return { kind: "held", holder: "another coordinator" };
          this.#lockHolder = process;
          return { kind: "acquired", release: () => call(() => void (this.#lockHolder = undefined)) };
        }),
      storedRollout: () => call(() => inStore(() => this.rollout)),
      machines: () => call(() => inStore(() => this.#list())),
      inspect: (target, request) => call(() => this.#inspect(target, request)),
      start: (target, request, attempt) => step(() => this.#start(target, request, attempt)),
      perform: (one) => step(() => inStore(() => this.#perform(one))),
      monotonicMs: () => world.clock.monoMs(),
    };
    return { ports, process };
  }

  #spawn(machine: Machine): Process {
    const process: Process = {
      diedMs: undefined,
      beforeStep: () => this.#inject("before", machine, process),
      afterStep: ({ kind }) => {
        if (kind === "restart" || kind === "reboot") this.restarted.push(machine.name);
        if (kind === "reboot") this.onReboot(machine);
        this.#inject("after", machine, process);
      },
      aroundAttempt: (_, attempt) => attempt(),
    };
    this.#processes.set(process, machine);
    return process;
  }

  #list(): Awaited<ReturnType<RolloutPorts["machines"]>> {
    const { nodes, members } = must(this.#world.live, "the store has a quorum");
    return [...nodes].map(([name, { address }]) => ({
      name,
      address,
      hasNode: true,
      hasStoreMember: members.some((member) => member.name === name),
      isStoreLeader: name === members[0]?.name,
      remedy: "",
    }));
  }

  #perform(step: ClusterStep): void {
    if (step.kind === "prepare") this.#prepared.add(this.#reach(step.machine).name);
    else if (step.kind === "back-up") this.backups++;
    else if (step.kind === "drain") this.cordoned.add(step.machine.name);
    else if (step.kind === "uncordon") this.cordoned.delete(step.machine.name);
    else this.rollout = step.kind === "save-rollout" ? step.rollout : undefined;
  }

  #reach({ name }: Target): Machine {
    const machine = this.#world.machine(name);
    if (machine.agent?.state !== "running") throw new AppError("net.unreachable", "it does not answer");
    return machine;
  }

  #inspect(target: Target, request: ChangeRequest): Awaited<ReturnType<RolloutPorts["inspect"]>> {
    const machine = this.#reach(target);
    const { release, isFailing } = must(machine.agent, "it answers");
    const job = this.#jobs.get(machine);
    const unfinished = { state: job?.process.diedMs === undefined ? "running" : "interrupted" } as const;
    return {
      version: release.version,
      architecture: "amd64",
      isDone: fulfils(request, factsOf(machine), release),
      failing: isFailing ? ["kubelet"] : [],
      ...(job !== undefined && { job: { attempt: job.attempt, ...(job.result ?? unfinished) } }),
    };
  }

  #start(target: Target, request: ChangeRequest, attempt: string): void {
    const machine = this.#reach(target);
    if (this.busyMachines.includes(machine)) throw new AppError("rollout.rejected", "it has a job");
    const job: SimJob = { attempt, process: this.#spawn(machine) };
    this.#jobs.set(machine, job);
    const ports = simPorts({ world: this.#world, machine, backup: undefined }, job.process, this.#prng);
    const facts = factsOf(machine);
    const delayMs = this.hasSlowMachines && this.#prng.chance(0.3) ? 2 * lockLeaseMs : 0;
    void ports
      .sleep(delayMs)
      .then(() => carryOut(ports, request, facts))
      .then((result) => {
        job.result = result;
        this.kill(job.process);
      });
  }
}

function factsOf({ disk }: Machine): ChangeFacts {
  return {
    settings: must(disk.settings, "the machine is in the cluster"),
    release: disk.selection?.current ?? installedRelease,
    architecture: "amd64",
    rollbackPoint: disk.rollbackPoint,
    rebootedFor: disk.rebootedFor,
    withFlags: (settings, flags) => ({
      ...settings,
      cluster: { ...settings.cluster, historyMs: Number(flags["history"]) },
    }),
  };
}
