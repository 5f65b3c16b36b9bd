// The judge on the lifecycle model of `../lifecycle`: the commands `takeover` and `restore` on machines, with their real
// plans and refusals. The model has no keys, so it checks the advice, the fence, and that a worker which was away follows.
import { must, type Prng } from "@keelson/base";
import { FenceChecks } from "../lifecycle/fence-checks.ts";
import { type Command, convergenceMs, faultKinds, Operator } from "../lifecycle/operator.ts";
import { install } from "../lifecycle/run-model.ts";
import { lockLeaseMs } from "../lifecycle/sim-ports.ts";
import { type Machine, type StoreData, World } from "../lifecycle/world.ts";
import { check, type Run } from "./verdict.ts";

const names = ["cp-1", "cp-2", "cp-3", "worker-1", "far-1", "far-2"];
const recoveries = ["takeover", "force-new-cluster", "restore"] as const;
/** Faults after which the same command is typed again. */
const interruptions = faultKinds.filter((kind) => kind !== "lose-other" && kind !== "boot-all");
const adviceStepsMax = 5;
const runLimitMs = 24 * 3_600_000;

/** Resolves with the simulated time. */
export async function judgeMachines(run: Run, disasters: number): Promise<number> {
  const machines = new Machines(run);
  const { clock } = machines.world;
  let isOver = false;
  const story = (async (): Promise<void> => {
    await install(machines.operator, machines.world);
    for (let i = 0; i < disasters; i++) await machines.liveThroughDisaster();
  })().finally(() => (isOver = true));
  story.catch(() => undefined); // thrown below
  check(await clock.until(() => isOver, runLimitMs), "success", "a command never ended");
  await story;
  return clock.monoMs();
}

class Machines {
  readonly world: World;
  readonly operator: Operator;
  readonly #run: Run;
  readonly #prng: Prng;
  readonly #worker: Machine;
  /** How far the data of each member got that has survived the last disaster. */
  readonly #revisions = new Map<StoreData | undefined, number>();

  constructor(run: Run) {
    this.#run = run;
    this.#prng = run.prng;
    this.world = new World(run.prng.fork("world"), Object.fromEntries(names.map((name) => [name, 0])));
    this.operator = new Operator(this.world, run.prng.fork("operator"));
    this.world.observer = new FenceChecks(this.world, this.operator);
    this.world.revisionOf = (data) => this.#revisions.get(data) ?? 0;
    this.#worker = this.world.machine("worker-1");
  }

  async liveThroughDisaster(): Promise<void> {
    const { world, operator } = this;
    await this.#rebuild();
    const isRouted = this.#prng.chance(0.5);
    if (isRouted) operator.disturb("routed", []);
    const isWorkerAway = this.#prng.chance(0.5);
    if (isWorkerAway) operator.powerOff(this.#worker);
    const members = this.#strike();
    await world.sleep(5_000);
    const recovered = await this.#recover(this.#prng.pick(members));
    if (isWorkerAway) {
      await world.sleep(this.#prng.below(60_000));
      world.boot(this.#worker);
      this.#run.count(isRouted ? "a worker was away, in another subnet" : "a worker was away");
    }
    await world.sleep(convergenceMs);
    const { agent } = this.#worker;
    const follows = agent?.hosts.includes(recovered.address) === true && !agent.isUnreachable;
    check(follows, "success", `the worker has not found ${recovered.name}, the only control plane`);
    world.network.heal();
    for (const machine of world.machines) world.boot(machine);
    await world.sleep(convergenceMs);
    const [violation] = operator.violations;
    check(violation === undefined, "separation", violation ?? "");
    check(world.live === recovered.disk.data?.store, "separation", `the cluster of ${recovered.name} did not prevail`);
  }

  /** Resets the machines that a recovery has left behind, and joins them again as control planes and standbys. */
  async #rebuild(): Promise<void> {
    const { world, operator } = this;
    const live = must(world.live, "the cluster runs");
    for (const machine of world.machines) {
      if (machine === this.#worker || machine.disk.data?.store === live) continue;
      if (machine.disk.settings !== undefined) await operator.type(machine, { kind: "reset", force: true });
      const needsVoter = live.members.filter(({ isLearner }) => !isLearner).length < 3;
      const { kind } = await operator.type(machine, {
        kind: "join",
        role: "control-plane",
        ...(!needsVoter && { isStandby: true }),
      });
      check(kind === "done", "success", `${machine.name} cannot join the recovered cluster`);
    }
    await world.sleep(convergenceMs);
    operator.takeBackup();
  }

  /** Leaves at most one control plane running. Returns the machines with a store member that are left. */
  #strike(): readonly Machine[] {
    const members = this.world.machines.filter(({ disk }) => disk.data !== undefined);
    const standbys = members.filter(({ disk }) => disk.settings?.isStandby === true);
    const voter = this.#prng.pick(members.filter((machine) => !standbys.includes(machine)));
    const left = [voter, ...standbys].filter(() => this.#prng.chance(0.6));
    if (left.length === 0) left.push(this.#prng.pick(standbys));
    this.#revisions.clear();
    for (const machine of members)
      if (left.includes(machine)) this.#revisions.set(machine.disk.data, 1 + this.#prng.below(3));
      else this.operator.powerOff(machine);
    this.#run.story(
      `left: ${left.map((machine) => `${machine.name} at revision ${this.#revisionOf(machine)}`).join(", ")}`,
    );
    return left;
  }

  /** Types any recovery on the machine, and follows the refusals. Resolves with the machine that has recovered. */
  async #recover(first: Machine): Promise<Machine> {
    let machine = first;
    let command: Command = { kind: this.#prng.pick(recoveries) };
    const newest = this.#newestRevision();
    for (let step = 0; step < adviceStepsMax; step++) {
      const refusal = await this.#type(machine, command);
      if (refusal === undefined) {
        this.#run.count(`machine: ${command.kind}`);
        return machine;
      }
      this.#run.count("machine: followed advice");
      [machine, command] = await this.#follow(refusal, machine, command);
      check(this.#newestRevision() >= newest, "advice", `"${refusal}" erased the only data at revision ${newest}`);
    }
    check(false, "advice", `${adviceStepsMax} pieces of advice led to no recovery`);
  }

  /** Resolves with the refusal, if there is one. */
  async #type(machine: Machine, command: Command): Promise<string | undefined> {
    const fault = { kind: this.#prng.pick(interruptions), at: this.#prng.below(12) };
    let outcome = await this.operator.type(machine, command, this.#prng.chance(0.3) ? fault : undefined);
    if (outcome.wasFaulted && outcome.kind !== "done") {
      this.#run.count("machine: interrupted");
      this.world.boot(machine);
      await this.world.sleep(lockLeaseMs);
      outcome = await this.operator.type(machine, command);
    }
    const refusal = outcome.kind === "failed" ? outcome.error.message : undefined;
    this.#run.story(`${command.kind} on ${machine.name}: ${refusal ?? "done"}`);
    return refusal;
  }

  /** Does what the text says, to the letter. Resolves with the recovery to type next. */
  async #follow(advice: string, here: Machine, command: Command): Promise<[Machine, Command]> {
    const { world, operator } = this;
    const machinesIn = (pattern: RegExp): readonly Machine[] => {
      const addresses = pattern.exec(advice)?.[1]?.split(", ") ?? [];
      return world.machines.filter(({ address }) => addresses.includes(address));
    };
    const [chosen = here] = machinesIn(/go on with ([\d.]+\d)/);
    if (advice.includes("keelson reset"))
      for (const machine of machinesIn(/running at ((?:[\d.]+\d(?:, (?=\d))?)+)/))
        await operator.type(machine, { kind: "reset", force: advice.includes("--force") });
    if (advice.includes("systemctl stop"))
      for (const machine of world.machines)
        if (machine !== chosen && machine !== this.#worker) operator.powerOff(machine);
    if (advice.includes("keelson restore --force-new-cluster")) return [chosen, { kind: "force-new-cluster" }];
    return [chosen, advice.includes("keelson takeover") ? { kind: "takeover" } : command];
  }

  /** A machine that was only stopped still has its data. */
  #newestRevision(): number {
    return Math.max(...this.world.machines.map((machine) => this.#revisionOf(machine)));
  }

  #revisionOf({ disk }: Machine): number {
    return this.#revisions.get(disk.data) ?? 0;
  }
}
