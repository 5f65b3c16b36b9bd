// One run of the lifecycle model: a scenario with one fault, the command typed again until it has finished, and then a
// time of random commands on several machines at once, with power cuts and network faults. At last the network
// heals, and the newest generation must win. All clocks are wrong.
import { createPrng, must, type Prng } from "@keelson/base";
import { recordOf, signed } from "./agent.ts";
import { FenceChecks } from "./fence-checks.ts";
import { networkFaults } from "./network.ts";
import { type Command, convergenceMs, type Fault, faultKinds, Operator, type Outcome } from "./operator.ts";
import { type Scenario, scenarios, standbyScenarios } from "./scenarios.ts";
import { lockLeaseMs } from "./sim-ports.ts";
import { type Machine, World } from "./world.ts";

export type LifecycleOptions = {
  readonly scenario: string;
  readonly fault: Fault | undefined;
  /** Random commands and faults afterwards. */
  readonly events: number;
  /** Whether they include network faults and forged datagrams. */
  readonly hasNetworkFaults?: boolean;
};

export type LifecycleOutcome = {
  readonly violation: string | undefined;
  readonly counts: ReadonlyMap<string, number>;
  /** False when the command ended before the fault's step. */
  readonly wasFaulted: boolean;
};

const names = ["cp-1", "cp-2", "cp-3", "worker-1", "new-1", "new-2"];
const clockErrorMsMax = 400 * 86_400_000;
const settleMs = 15_000;
const runLimitMs = 24 * 3_600_000;
const stepsMax = 14;

export function generateLifecycleOptions(seed: number): LifecycleOptions {
  const prng = createPrng(seed).fork("options");
  const scenario = prng.pick(Object.keys(scenarios));
  return { scenario, fault: generateFault(prng), events: 40, hasNetworkFaults: prng.chance(0.5) };
}

function generateFault(prng: Prng): Fault {
  return { kind: prng.pick(faultKinds), at: prng.below(stepsMax) };
}

export async function runLifecycleModel(seed: number, options: LifecycleOptions): Promise<LifecycleOutcome> {
  const prng = createPrng(seed);
  const clocks = names.map((name) => [name, Math.round((prng.float() * 2 - 1) * clockErrorMsMax)] as const);
  const world = new World(prng.fork("world"), Object.fromEntries(clocks));
  const operator = new Operator(world, prng.fork("operator"));
  const checks = new FenceChecks(world, operator);
  world.observer = checks;
  let isOver = false;
  let wasFaulted = false;
  const story = (async (): Promise<void> => {
    await install(operator, world);
    const scenario = must(scenarios[options.scenario] ?? standbyScenarios[options.scenario], "a scenario");
    wasFaulted = await runScenario(operator, world, scenario, options.fault);
    await runRandomEvents(operator, world, prng.fork("events"), options);
    if (options.events === 0) return;
    world.network.heal();
    for (const machine of world.machines) world.boot(machine);
    await world.sleep(convergenceMs);
    checks.checkConverged();
  })().finally(() => (isOver = true));
  story.catch(() => undefined); // thrown below
  operator.check(await world.clock.until(() => isOver, runLimitMs), "a command never ended");
  if (isOver) await story;
  return { violation: operator.violations[0], counts: operator.counts, wasFaulted };
}

/** Three control planes and a worker. */
export async function install(operator: Operator, world: World): Promise<void> {
  operator.init(world.machine("cp-1"));
  await world.sleep(2_000);
  const joins = ["cp-2", "cp-3", "worker-1"].map((name) =>
    operator.type(world.machine(name), { kind: "join", role: name.startsWith("cp-") ? "control-plane" : "worker" }),
  );
  const outcomes = await Promise.all(joins);
  operator.check(
    outcomes.every(({ kind }) => kind === "done"),
    "machines could not join at the same time",
  );
  await world.sleep(1_000);
  operator.takeBackup();
}

async function runScenario(operator: Operator, world: World, scenario: Scenario, fault?: Fault): Promise<boolean> {
  const { off = [], command, expect } = scenario;
  for (const name of off) operator.powerOff(world.machine(name));
  await scenario.before?.(operator, world);
  const machine = world.machine(scenario.on);
  const wereOn = world.machines.filter(({ isOn }) => isOn);
  let outcome = await operator.type(machine, command, fault);
  const { wasFaulted } = outcome;
  if (typeof expect === "string") {
    operator.check(codeOf(outcome) === expect, `${command.kind} must be rejected with ${expect}: ${textOf(outcome)}`);
    return wasFaulted;
  }
  // Machines that come back change what the command should do. Then only the invariants count.
  const hasExpectation = !(wasFaulted && fault?.kind === "boot-all" && wereOn.length < world.machines.length);
  for (const one of wereOn) if (!one.isOn) world.boot(one);
  if (wasFaulted && outcome.kind !== "done") {
    await world.sleep(lockLeaseMs);
    outcome = await operator.type(machine, command);
  }
  await world.sleep(settleMs);
  // One that was killed after its last change finds nothing left to remove.
  const isFinished = outcome.kind === "done" || (wasFaulted && codeOf(outcome) === "machine.unknown");
  if (hasExpectation) {
    operator.check(isFinished, `${command.kind} did not finish when typed again: ${textOf(outcome)}`);
    checkOutcome(operator, world, scenario, expect);
  }
  await bringBack(operator, world, scenario, hasExpectation ? expect : undefined);
  return wasFaulted;
}

function checkOutcome(operator: Operator, world: World, { on, command }: Scenario, members: readonly string[]): void {
  const { live } = world;
  const { disk } = world.machine(on);
  const found =
    live?.members
      .map(({ name, isLearner, isReplica = false }) => (isLearner && !isReplica ? "a learner" : name))
      .toSorted()
      .join() ?? "no quorum";
  operator.check(found === members.join(), `after ${command.kind} the members are ${found}, not ${members.join()}`);
  for (const { name, isStoreOnly = false } of live?.members ?? []) {
    const isRight = live?.nodes.get(name)?.isControlPlane === (isStoreOnly ? undefined : true);
    operator.check(isRight, `after ${command.kind} only the control planes must have Nodes, and ${name} differs`);
  }
  const hasLeft = command.kind === "reset" || command.kind === "leave";
  if (command.kind === "reset") operator.check(disk.settings === undefined && !disk.hasKeys, "reset left files");
  if (!hasLeft) operator.check(disk.settings?.operation === undefined, `${command.kind} is still marked as unfinished`);
  const gone = command.kind === "leave" ? (command.name ?? on) : on;
  if (hasLeft && gone.startsWith("cp-") && !members.includes(gone))
    operator.check(live?.nodes.has(gone) === false, `after ${command.kind} the Node is still there`);
}

/** The machines that were off come back while the command's own is off, and then that one. */
async function bringBack(
  operator: Operator,
  world: World,
  { on }: Scenario,
  members?: readonly string[],
): Promise<void> {
  const worker = world.machine("worker-1");
  const machine = world.machine(on);
  for (const one of [machine, worker]) operator.powerOff(one);
  for (const one of world.machines) if (one !== machine && one !== worker) world.boot(one);
  await world.sleep(settleMs);
  for (const one of [machine, worker]) world.boot(one);
  await world.sleep(settleMs);
  const found = world.live?.members
    .map(({ name }) => name)
    .toSorted()
    .join();
  if (members !== undefined) operator.check(found === members.join(), `with all machines on, the members are ${found}`);
}

async function runRandomEvents(operator: Operator, world: World, prng: Prng, options: LifecycleOptions): Promise<void> {
  const typed: Promise<unknown>[] = [];
  for (let event = 0; event < options.events; event++) {
    await world.sleep(prng.below(prng.chance(0.5) ? 2_000 : 20_000));
    const machine = prng.pick(world.machines);
    const isFaulty = options.hasNetworkFaults === true;
    if (isFaulty && prng.chance(0.3)) changeNetwork(operator, world, prng, machine);
    if (isFaulty && prng.chance(0.1)) forge(machine, prng);
    if (!machine.isOn) world.boot(machine);
    else if (prng.chance(0.2)) operator.powerOff(machine);
    else if (prng.chance(0.1)) operator.takeBackup();
    else if (!operator.isBusy(machine)) {
      // A partition is when operators restore a cluster that still runs.
      const command = isFaulty && prng.chance(0.3) ? ({ kind: "restore" } as const) : generateCommand(prng);
      typed.push(operator.type(machine, command, prng.chance(0.4) ? generateFault(prng) : undefined));
    }
  }
  await Promise.all(typed);
}

function changeNetwork(operator: Operator, world: World, prng: Prng, machine: Machine): void {
  if (prng.chance(0.4)) return world.network.heal();
  const side = world.machines.filter((other) => other === machine || prng.chance(0.2));
  operator.disturb(prng.pick(networkFaults), side);
}

/** A very new generation: with the signature of another one, or of another cluster that has the same CA. */
function forge({ agent }: Machine, prng: Prng): void {
  if (agent === undefined) return;
  const newer = { ...recordOf(agent.settings.cluster), number: Number.MAX_SAFE_INTEGER };
  const generation = prng.pick([newer, signed({ ...newer, cluster: "another" })]);
  agent.receive({ address: "10.0.0.99", servesApi: true, generation }, false);
}

function generateCommand(prng: Prng): Command {
  const join = { kind: "join", role: "control-plane" } as const;
  return prng.pick<Command>([
    join,
    join,
    { ...join, as: prng.pick(names) },
    { kind: "join", role: "worker" },
    { kind: "join", role: "store" },
    { kind: "leave" },
    { kind: "leave", name: prng.pick(names) },
    { kind: "reset" },
    { kind: "reset", force: prng.chance(0.5) },
    { kind: "upgrade" },
    { kind: "reconfigure" },
    { kind: "restore" },
    { kind: "force-new-cluster" },
  ]);
}

function codeOf(outcome: Outcome): string | undefined {
  return outcome.kind === "failed" ? outcome.error.code : undefined;
}

function textOf(outcome: Outcome): string {
  return outcome.kind === "failed" ? outcome.error.message : outcome.kind;
}
