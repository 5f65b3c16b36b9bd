// One run of the rollout model: a good or a bad change for all machines, faults at given steps of the coordinator or of a
// machine's job, and an operator who does what the messages say, on whichever control plane is on.
import { AppError, createPrng, must, type Prng } from "@keelson/base";
import {
  type Change,
  finishReboot,
  type MachineSettings,
  type Release,
  rollBackRollout,
  rollOut,
  type RolloutRequest,
} from "@keelson/lifecycle";
import { Operator } from "../operator.ts";
import { RolloutCluster } from "./cluster.ts";
import { install, type LifecycleOutcome } from "../run-model.ts";
import type { Process } from "../sim-ports.ts";
import { type Defect, installedRelease, type Machine, World } from "../world.ts";

const upgrade: Change = { kind: "upgrade", version: "2.0.0", digests: { amd64: "new" } };
const reconfigure: Change = { kind: "reconfigure", flags: { history: 1 }, ignoredPreflightErrors: [] };
const atOnce = { afterMs: 0, stopsStore: true };

type RolloutScenario = {
  readonly change: Change;
  /** What the change does to the machines in `on`, or to all. */
  readonly defect?: Defect;
  readonly on?: readonly string[];
};

export const rolloutScenarios: Readonly<Record<string, RolloutScenario>> = {
  "a good release": { change: upgrade },
  "a release whose agent cannot start": { change: upgrade, defect: "cannot-start" },
  "a release whose store fails on the last control plane": { change: upgrade, defect: atOnce, on: ["cp-1"] },
  "a release that crashes on workers soon after it was ready": {
    change: upgrade,
    defect: { afterMs: 4_000, stopsStore: false },
    on: ["worker-1"],
  },
  "a release that fails after its machine has kept it": {
    change: upgrade,
    defect: { afterMs: 13_000, stopsStore: false },
    on: ["cp-2"],
  },
  "a release that costs the store its quorum after a while": {
    change: upgrade,
    defect: { afterMs: 25_000, stopsStore: true },
    on: ["cp-2", "cp-3"],
  },
  "a good setting": { change: reconfigure },
  "a setting that breaks workers": { change: reconfigure, defect: atOnce, on: ["worker-1"] },
  "a reboot": { change: { kind: "reboot" } },
};

/** `kill-*`: the coordinator or the job, whichever takes the step. `lose-answer`: the step has its effect, and fails. */
export const rolloutFaultKinds = [
  "kill-before",
  "kill-after",
  "kill-coordinator",
  "power-cut",
  "step-fails",
  "lose-answer",
  "lose-other",
] as const;

export type RolloutFault = { readonly kind: (typeof rolloutFaultKinds)[number]; readonly at: number };
export type RolloutOptions = { readonly scenario: string; readonly faults: readonly RolloutFault[] };

const names = ["cp-1", "cp-2", "cp-3", "worker-1"];
const stepsMax = 70;
const commandsMax = 12;
const offMs = 20_000;
const runLimitMs = 24 * 3_600_000;
const request: Omit<RolloutRequest, "ownName"> = {
  holder: "",
  skip: [],
  drains: true,
  allowsDowngrade: false,
  onFailure: "rollback",
  isDryRun: false,
  minReadyMs: 5_000,
  timeoutMs: 10_000,
};

export function generateRolloutOptions(seed: number): RolloutOptions {
  const prng = createPrng(seed).fork("options");
  const fault = (): RolloutFault => ({ kind: prng.pick(rolloutFaultKinds), at: prng.below(stepsMax) });
  return {
    scenario: prng.pick(Object.keys(rolloutScenarios)),
    faults: Array.from({ length: 1 + prng.below(4) }, fault),
  };
}

export function runRolloutModel(seed: number, options: RolloutOptions): Promise<LifecycleOutcome> {
  return new RolloutModel(createPrng(seed), options).run();
}

class RolloutModel {
  readonly #world: World;
  readonly #operator: Operator;
  readonly #cluster: RolloutCluster;
  readonly #prng: Prng;
  readonly #scenario: RolloutScenario;
  readonly #faults: readonly RolloutFault[];
  readonly #injected = new Set<RolloutFault["kind"]>();
  #coordinator: Process | undefined;
  #coordinatorName = "";
  #steps = 0;

  constructor(prng: Prng, { scenario, faults }: RolloutOptions) {
    this.#prng = prng.fork("faults");
    this.#scenario = must(rolloutScenarios[scenario], "a scenario");
    this.#faults = faults;
    this.#world = new World(prng.fork("world"), Object.fromEntries(names.map((name) => [name, 0])));
    this.#operator = new Operator(this.#world, prng.fork("operator"));
    this.#cluster = new RolloutCluster(this.#world, prng.fork("cluster"), (...site) => this.#inject(...site));
    this.#cluster.hasSlowMachines = faults.length > 1;
    this.#cluster.onReboot = (machine) => this.#reboot(machine);
    const ignore = (): void => undefined;
    this.#world.observer = { onChange: ignore, onStoreStart: ignore, onWait: ignore, onTick: () => this.#tick() };
    const { defect, on = names } = this.#scenario;
    this.#world.defectOf = (settings, release) =>
      on.includes(settings.name) && isChanged(settings, release) ? defect : undefined;
  }

  async run(): Promise<LifecycleOutcome> {
    let isOver = false;
    const story = install(this.#operator, this.#world)
      .then(() => this.#operate())
      .finally(() => (isOver = true));
    story.catch(() => undefined); // thrown below
    this.#operator.check(await this.#world.clock.until(() => isOver, runLimitMs), "the rollout never ended");
    if (isOver) await story;
    const { violations, counts } = this.#operator;
    return { violation: violations[0], counts, wasFaulted: this.#injected.size > 0 };
  }

  async #operate(): Promise<void> {
    for (let typed = 0; typed < commandsMax; typed++) {
      const outcome = await this.#type();
      this.#operator.count(`rollout ${outcome}`);
      if (await this.#hasFinishedReboot()) return this.#checkEnd("complete", typed);
      if (outcome === "complete" || outcome === "rolled back") return this.#checkEnd(outcome, typed);
      // Without a quorum the command cannot start: the manual says what to do on the machines.
      const isStuck = this.#world.live === undefined && this.#injected.size > 0 && losesQuorum(this.#scenario);
      if (isStuck) return this.#operator.count("rollout without quorum");
      await this.#world.sleep(offMs);
    }
    this.#operator.check(false, "the rollout did not end, however often it was typed");
  }

  async #type(): Promise<"complete" | "rolled back" | "killed" | "paused"> {
    const host = this.#world.machines.slice(0, 3).filter(({ isOn }) => isOn);
    if (host.length === 0) return "paused";
    const own = this.#prng.pick(host);
    const { ports, process } = this.#cluster.coordinator(own);
    this.#coordinatorName = own.name;
    const typed = { ...request, ownName: own.name };
    this.#coordinator = process;
    const { change } = this.#scenario;
    const command =
      this.#cluster.rollout?.direction === "back"
        ? rollBackRollout(ports, change.kind, typed).then(() => "rolled back" as const)
        : rollOut(ports, change, typed).then(() => "complete" as const);
    const ended = command.catch((error: unknown) => {
      if (!(error instanceof AppError)) throw error;
      return error.code === "rollout.rolled-back" ? ("rolled back" as const) : ("paused" as const);
    });
    return Promise.race([ended, this.#untilKilled(process)]).finally(() => this.#cluster.kill(process));
  }

  #inject(moment: "before" | "after", machine: Machine, process: Process): void {
    this.#checkInvariants();
    if (moment === "before") this.#steps++;
    for (const { kind, at } of this.#faults) {
      if (at !== this.#steps - 1 || (kind === "kill-after" || kind === "lose-answer") !== (moment === "after"))
        continue;
      this.#injected.add(kind);
      this.#operator.count(kind);
      if (kind === "step-fails" || kind === "lose-answer") throw new AppError("net.disconnected", "the step failed");
      if (kind === "power-cut") this.#cutPower(machine);
      else if (kind === "lose-other")
        this.#cutPower(this.#prng.pick(this.#world.machines.filter((one) => one !== machine)));
      else this.#cluster.kill(kind === "kill-coordinator" ? must(this.#coordinator, "a command was typed") : process);
    }
  }

  #reboot(machine: Machine): void {
    const others = this.#world.machines.slice(0, 3).filter((one) => one !== machine);
    // A member that is lost after the job has looked is no fault of the rollout.
    if (machine.name.startsWith("cp-") && !this.#injected.has("lose-other"))
      this.#operator.check(
        others.every(({ isOn }) => isOn),
        "a member reboots while another is down",
      );
    this.#operator.check(this.#cluster.cordoned.has(machine.name), "a machine reboots that was not drained");
    this.#cutPower(machine);
  }

  /** What the agents do after their boot, and the operator sees in the status. */
  async #hasFinishedReboot(): Promise<boolean> {
    if (this.#cluster.restarted.length === 0 || this.#scenario.change.kind !== "reboot") return false;
    await this.#world.sleep(2 * offMs);
    for (const machine of this.#world.machines.slice(0, 3)) {
      const id = machine.disk.rebootedFor;
      if (id === undefined || !machine.isOn) continue;
      const { ports, process } = this.#cluster.coordinator(machine);
      const finishing = finishReboot(ports, { ...request, id, ownName: machine.name }).catch((error: unknown) => {
        if (!(error instanceof AppError)) throw error;
      });
      await Promise.race([finishing, this.#untilKilled(process)]).finally(() => this.#cluster.kill(process));
    }
    return this.#cluster.rollout === undefined;
  }

  async #untilKilled(process: Process): Promise<"killed"> {
    while (process.diedMs === undefined) await this.#world.sleep(2_000);
    return "killed";
  }

  #cutPower(machine: Machine): void {
    this.#cluster.powerOff(machine);
    this.#world.clock.after(offMs, () => this.#world.boot(machine));
  }

  #tick(): void {
    if (this.#coordinator === undefined) return;
    // As systemd does.
    for (const machine of this.#world.machines) if (machine.isOn) this.#world.startAgent(machine);
    this.#checkInvariants();
  }

  #checkInvariants(): void {
    const [cluster, operator, { defect, on = names }] = [this.#cluster, this.#operator, this.#scenario];
    const hadPowerCut = this.#injected.has("power-cut") || this.#injected.has("lose-other");
    operator.check(
      hadPowerCut || losesQuorum(this.#scenario) || this.#world.live !== undefined,
      "the rollout cost the store its quorum",
    );
    operator.check(cluster.busyMachines.length <= 1, "two machines restart at once");
    operator.check(cluster.cordoned.size <= 1, "two nodes are drained at once");
    for (const machine of cluster.busyMachines) {
      operator.check(
        cluster.backups > 0 || this.#scenario.change.kind === "reboot",
        "a machine changes before the backup",
      );
      operator.check(cluster.isPrepared(machine), "a machine changes that was not prepared");
      const isRecorded = cluster.rollout?.begun.some(({ name }) => name === machine.name);
      operator.check(isRecorded === true, "a machine changes that a rollback would not find");
    }
    const failsInTrial = defect === "cannot-start" || (defect !== undefined && defect.afterMs < request.minReadyMs);
    for (const { name, disk } of this.#world.machines)
      if (failsInTrial && on.includes(name))
        operator.check(disk.selection?.current.digest === undefined, "a machine has kept a release that fails");
  }

  async #checkEnd(outcome: "complete" | "rolled back", typed: number): Promise<void> {
    const [cluster, operator, { defect }] = [this.#cluster, this.#operator, this.#scenario];
    const isUndisturbed = this.#injected.size === 0;
    // A job takes a failed step, or the loss of the quorum, for the change's fault.
    const mayBlameChange = (["step-fails", "lose-answer", "lose-other", "power-cut"] as const).some((kind) =>
      this.#injected.has(kind),
    );
    if (defect === undefined)
      operator.check(
        outcome === "complete" || mayBlameChange || this.#faults.length > 2,
        "a good change was rolled back",
      );
    // One that fails late is missed if power cuts restart its machine just before each check.
    else
      operator.check(
        outcome === "rolled back" || (isLate(defect) && mayBlameChange),
        "a bad change was not rolled back",
      );
    if (isUndisturbed) operator.check(typed === 0, "the rollout needed its operator");
    const isReboot = this.#scenario.change.kind === "reboot";
    const own = isReboot ? [this.#coordinatorName] : [];
    const order = [...["cp-2", "cp-3", "cp-1", "worker-1"].filter((name) => !own.includes(name)), ...own];
    if (isUndisturbed && defect === undefined)
      operator.check(cluster.restarted.join() === order.join(), `the order was ${cluster.restarted.join()}`);
    operator.check(cluster.rollout === undefined, "the rollout is still stored");
    operator.check(cluster.cordoned.size === 0, "a node stays cordoned");
    if (isReboot)
      return operator.check(cluster.restarted.toSorted().join() === names.join(), "not each machine has rebooted once");
    await this.#world.sleep(this.#world.machines.every(({ isOn }) => isOn) ? 0 : offMs);
    for (const { name, agent, disk } of this.#world.machines) {
      const settings = must(disk.settings, "the machine is in the cluster");
      const running = agent && isChanged(agent.settings, agent.release);
      const atNextBoot = isChanged(settings, disk.selection?.current ?? installedRelease);
      const wanted = outcome === "complete";
      operator.check(running === wanted && atNextBoot === wanted, `${name} differs from a rollout that is ${outcome}`);
      operator.check(settings.operation === undefined, `${name} has an unfinished operation`);
    }
  }
}

function isChanged({ cluster }: MachineSettings, { digest }: Release): boolean {
  return digest !== undefined || cluster.historyMs !== 0;
}

function isLate(defect: Defect): boolean {
  return defect !== "cannot-start" && defect.afterMs > request.minReadyMs;
}

function losesQuorum({ defect }: RolloutScenario): boolean {
  return defect !== undefined && defect !== "cannot-start" && isLate(defect) && defect.stopsStore;
}
