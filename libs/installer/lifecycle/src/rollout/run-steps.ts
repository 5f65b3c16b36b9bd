// Runs the steps of a rollout. Only AppError `rollout.failed` blames the change; after any other error the rollout can go on.
import { AppError, messageOfAppError } from "@keelson/base";
import {
  inspectedAtOnceMax,
  jobAttemptsMax,
  jobLimitMs,
  namedMachinesMax,
  rolloutPollMs,
  silenceLimitMs,
  stillWaitingMs,
} from "../limits.ts";
import type { Observed, RolloutStep } from "./plan-rollout.ts";
import type { RolloutPorts } from "./ports.ts";
import type { MachineState, ChangeRequest, Target } from "./rollout.ts";

export type Run = {
  readonly ports: RolloutPorts;
  readonly request: ChangeRequest;
  /** How long to wait for machines to be healthy. */
  readonly timeoutMs: number;
};

export async function runStep(run: Run, step: RolloutStep): Promise<void> {
  if (step.kind === "await-healthy") return awaitHealthy(run, step.machines, step.changed);
  if (step.kind === "await-steady") return awaitSteady(run, step.machine);
  if (step.kind !== "apply") return run.ports.perform(step, run.request);
  const { ports, request } = run;
  const head = `${step.machine.name} (${step.place}/${step.of})`;
  const startedMs = ports.monotonicMs();
  ports.say(`${head}: ${activityOf(request)}`);
  const { version } = await apply(run, step.machine);
  const result = request.change.kind === "reboot" ? "done" : `ready with ${version}`;
  ports.say(`${head}: ${result} after ${Math.round((ports.monotonicMs() - startedMs) / 1_000)} s`);
}

function activityOf({ change, direction }: ChangeRequest): string {
  if (direction === "back") return "rolling back";
  if (change.kind === "reboot") return change.command === undefined ? "rebooting" : "running the command";
  return change.kind === "upgrade" ? "upgrading" : "reconfiguring";
}

export async function observe<Machine extends Target>(
  run: Run,
  machines: readonly Machine[],
): Promise<readonly Observed<Machine>[]> {
  const observed: Observed<Machine>[] = [];
  for (let i = 0; i < machines.length; i += inspectedAtOnceMax) {
    const some = machines.slice(i, i + inspectedAtOnceMax);
    observed.push(...(await Promise.all(some.map(async (one) => ({ ...one, state: await stateOf(run, one) })))));
  }
  return observed;
}

/** Until the machine answers and has no job. */
export async function awaitIdle(run: Run, machine: Target): Promise<MachineState> {
  const wait = new Wait(run.ports, jobLimitMs);
  let answeredAtMs = run.ports.monotonicMs();
  for (;;) {
    const state = await stateOf(run, machine);
    if (typeof state !== "string" && state.job?.state !== "running") return state;
    if (typeof state !== "string") answeredAtMs = run.ports.monotonicMs();
    const isSilent = run.ports.monotonicMs() - answeredAtMs >= silenceLimitMs;
    const what = `${machine.name} (${typeof state === "string" ? state : describeFailing(state) || "it is being checked"})`;
    if (isSilent || !(await wait.goesOn(what)))
      throw new AppError("rollout.unreachable", `gave up waiting for ${what}: see keelson status there`);
  }
}

async function apply(run: Run, machine: Target): Promise<MachineState> {
  const { ports, request } = run;
  let problem = "";
  let interruptions = 0;
  for (let i = 0; i < jobAttemptsMax; i++) {
    const attempt = ports.newToken();
    // The job may have started although the answer was lost.
    problem = await ports.start(machine, request, attempt).then(() => "it has lost its job", messageOfAppError);
    const state = await awaitIdle(run, machine);
    const job = state.job?.attempt === attempt ? state.job : undefined;
    if (job?.state === "failed") throw new AppError("rollout.failed", `${machine.name}: ${job.message}`);
    if (job?.state === "rejected") throw new AppError("machine.not-now", `${machine.name}: ${job.message}`);
    if (state.isDone) return state;
    if (job !== undefined && request.change.kind === "reboot")
      throw new AppError("rollout.failed", `${machine.name}: its job was killed, so the outcome is not known`);
    if (job !== undefined) interruptions++;
  }
  // The change may be what crashes the machine.
  if (interruptions === jobAttemptsMax)
    throw new AppError("rollout.failed", `${machine.name} was interrupted ${interruptions} times`);
  throw new AppError("rollout.unreachable", `${machine.name} did not carry out its order: ${problem}`);
}

async function awaitSteady(run: Run, machine: Target): Promise<void> {
  await awaitHealthy(run, [machine], [machine.name]);
  await run.ports.sleep(run.request.minReadyMs);
  await awaitHealthy(run, [machine], [machine.name]);
}

/** Each must be healthy once: on a busy cluster they may never all pass their probes at the same moment. */
async function awaitHealthy(run: Run, machines: readonly Target[], changed: readonly string[]): Promise<void> {
  const wait = new Wait(run.ports, run.timeoutMs);
  for (let left = machines; ;) {
    const unhealthy = (await observe(run, left)).filter(
      ({ state }) => typeof state === "string" || state.failing.length > 0,
    );
    if (unhealthy.length === 0) return;
    left = unhealthy;
    const what = unhealthy
      .slice(0, namedMachinesMax)
      .map(({ name, state }) => `${name} (${typeof state === "string" ? state : describeFailing(state)})`)
      .join(", ");
    if (await wait.goesOn(what)) continue;
    // One that does not answer may just be switched off.
    const isToBlame = unhealthy.some(({ name, state }) => typeof state !== "string" && changed.includes(name));
    throw new AppError(isToBlame ? "rollout.failed" : "machine.not-ready", `not healthy: ${what}`);
  }
}

function stateOf({ ports, request }: Run, machine: Target): Promise<MachineState | string> {
  return ports.inspect(machine, request).catch(messageOfAppError);
}

function describeFailing({ failing }: MachineState): string {
  return failing.length === 0 ? "" : `not ready: ${failing.join(", ")}`;
}

/** The pace and the limit of one wait, and its lines of progress. */
class Wait {
  readonly #ports: RolloutPorts;
  readonly #untilMs: number;
  #sayAtMs: number;

  constructor(ports: RolloutPorts, limitMs: number) {
    this.#ports = ports;
    this.#untilMs = ports.monotonicMs() + limitMs;
    this.#sayAtMs = ports.monotonicMs() + stillWaitingMs;
  }

  /** Pauses before the next look; false at the limit. */
  async goesOn(what: string): Promise<boolean> {
    const nowMs = this.#ports.monotonicMs();
    if (nowMs >= this.#untilMs) return false;
    if (nowMs >= this.#sayAtMs) {
      this.#ports.say(`waiting for ${what}`);
      this.#sayAtMs = nowMs + stillWaitingMs;
    }
    await this.#ports.sleep(rolloutPollMs);
    return true;
  }
}
