// The coordinator of a rollout: takes its lock, observes, plans, runs the plan, and rolls back when the change is to blame.
// It keeps nothing only in memory, so it can be interrupted anywhere and continued on any control plane.
import { AppError, must } from "@keelson/base";
import { awaitLock } from "../commands.ts";
import { rolloutLockWaitMs } from "../limits.ts";
import { noQuorum } from "../plans/rejections.ts";
import { planRollback, planRollout, type RolloutOptions, type RolloutStep } from "./plan-rollout.ts";
import type { RolloutPorts } from "./ports.ts";
import { type Change, describeChange, isSameChange, type Rollout, type Target, undoCommandOf } from "./rollout.ts";
import { awaitIdle, observe, type Run, runStep } from "./run-steps.ts";

export type RolloutRequest = RolloutOptions & {
  /** Names this run of the command to others that want the lock. */
  readonly holder: string;
  /** Names of machines to leave as they are. */
  readonly skip: readonly string[];
  /** `pause`: only the machine that failed goes back. */
  readonly onFailure: "rollback" | "pause";
  readonly isDryRun: boolean;
  readonly minReadyMs: number;
  readonly timeoutMs: number;
};

/** Starts a rollout of `change`, or continues it. Throws AppError `rollout.rolled-back`, or one that says how to go on. */
export function rollOut(ports: RolloutPorts, change: Change, request: RolloutRequest): Promise<void> {
  return whileLocked(ports, request, async (stored) => {
    if (stored !== undefined && (stored.direction === "back" || !isSameChange(stored.change, change)))
      throw unfinished(stored);
    if (stored !== undefined) ports.say(`continuing ${describeChange(change)}`);
    let rollout = stored ?? { id: ports.newToken(), change, direction: "forward", begun: [] };
    const run = runOf(ports, rollout, request);
    const steps = await planForward(run, rollout, request);
    if (request.isDryRun) return describePlan(ports, steps);
    try {
      for (const step of steps) {
        // A save that fails may still have taken effect.
        if (step.kind === "save-rollout") rollout = step.rollout;
        if (step.kind === "apply" && step.machine.name === rollout.finishedBy)
          ports.say(`${step.machine.name} is this machine. If it reboots, it finishes by itself: see keelson status`);
        await runStep(run, step);
      }
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      if (rollout.begun.length === 0) throw extended(error, "No machine was changed");
      const failure = error.code === "rollout.failed" ? error : await findFailure(run, rollout);
      if (failure === undefined || request.onFailure === "pause" || change.kind === "reboot")
        throw extended(failure ?? error, `Run the command again to go on, or ${undoCommandOf(change)}`);
      ports.say(`${failure.message}. Rolling back`);
      await goBack(ports, { ...rollout, failure: failure.message }, request);
      throw new AppError("rollout.rolled-back", `${describeChange(change)} was rolled back. ${failure.message}`);
    }
    ports.say(steps.length === 0 ? "no machine has to change" : `${describeChange(change)} is complete`);
  });
}

/** Takes back the unfinished rollout, which must be of this kind. */
export function rollBackRollout(ports: RolloutPorts, kind: Change["kind"], request: RolloutRequest): Promise<void> {
  return whileLocked(ports, request, async (stored) => {
    if (stored === undefined) throw new AppError("rollout.none", `there is no unfinished keelson ${kind} --all`);
    if (stored.change.kind !== kind) throw unfinished(stored);
    requireKnown(request.skip, stored.begun);
    await goBack(ports, stored, request);
    if (!request.isDryRun)
      ports.say(`${describeChange(stored.change)} was ${kind === "reboot" ? "cancelled" : "rolled back"}`);
  });
}

type OwnReboot = Pick<RolloutRequest, "holder" | "ownName" | "timeoutMs"> & { readonly id: string };

/** For the agent of a machine that has rebooted for the rollout `id`. It does nothing unless that was left to this machine. */
export function finishReboot(ports: RolloutPorts, own: OwnReboot): Promise<void> {
  const isLeftToIt = (stored: Rollout | undefined): stored is Rollout =>
    stored?.id === own.id && stored.finishedBy === own.ownName;
  const finish = async (stored: Rollout | undefined): Promise<void> => {
    if (!isLeftToIt(stored)) return;
    const machine = must(stored.begun.at(-1), "this machine has begun");
    const run = runOf(ports, stored, { minReadyMs: 0, timeoutMs: own.timeoutMs });
    await runStep(run, { kind: "await-steady", machine });
    await runStep(run, { kind: "uncordon", machine });
    await runStep(run, { kind: "end-rollout" });
    ports.say(`${describeChange(stored.change)} is complete`);
  };
  return ports.storedRollout().then((stored) => (isLeftToIt(stored) ? whileLocked(ports, own, finish) : undefined));
}

async function planForward(run: Run, rollout: Rollout, request: RolloutRequest): Promise<readonly RolloutStep[]> {
  const { ports } = run;
  const all = await ports.machines();
  requireKnown(request.skip, all);
  if (request.skip.length > 0) ports.say(`skipping ${request.skip.join(", ")}`);
  const included = all.filter(({ name }) => !request.skip.includes(name));
  for (const machine of included)
    if (rollout.begun.some(({ name }) => name === machine.name)) await awaitIdle(run, machine);
  const plan = planRollout(
    { rollout, machines: await observe(run, included), members: await ports.members() },
    request,
  );
  if ("reason" in plan) throw new AppError(plan.code, plan.reason);
  return plan;
}

/** A change that breaks machines only after a while may first show as an error of the store or of the API. */
async function findFailure(run: Run, { begun }: Rollout): Promise<AppError | undefined> {
  const machines = (await observe(run, begun)).filter(
    ({ state }) => typeof state !== "string" && state.isDone && state.failing.length > 0,
  );
  try {
    await runStep(run, { kind: "await-healthy", machines, changed: machines.map(({ name }) => name) });
    return undefined;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return error.code === "rollout.failed" ? error : undefined;
  }
}

async function goBack(ports: RolloutPorts, stored: Rollout, request: RolloutRequest): Promise<void> {
  const rollout = { ...stored, direction: "back" } as const;
  const run = runOf(ports, rollout, request);
  const machines = rollout.begun.filter(({ name }) => !request.skip.includes(name));
  if (request.isDryRun) return describePlan(ports, planRollback(rollout, await observe(run, machines)));
  try {
    // The change may have cost the store its quorum, which only the rollback brings back.
    await runStep(run, { kind: "save-rollout", rollout }).catch((error: unknown) => {
      if (!(error instanceof AppError)) throw error;
      ports.say(`going on without a record of the rollback: ${error.message}`);
    });
    // An interrupted rollback may have left any of them busy. A reboot is cancelled also if a machine never came back.
    if (rollout.change.kind !== "reboot") for (const machine of machines) await awaitIdle(run, machine);
    for (const step of planRollback(rollout, await observe(run, machines))) await runStep(run, step);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    throw extended(error, `The rollback is unfinished: run ${undoCommandOf(rollout.change)}`);
  }
}

async function whileLocked(
  ports: RolloutPorts,
  { holder }: Pick<RolloutRequest, "holder">,
  work: (stored: Rollout | undefined) => Promise<void>,
): Promise<void> {
  const lock = await awaitLock(ports, { holder, waitMs: rolloutLockWaitMs, activity: "changing all machines" });
  if (lock.kind !== "acquired") {
    const { code, reason } = noQuorum({ hasQuorum: false, members: await ports.members() });
    throw new AppError(code, reason);
  }
  try {
    await work(await ports.storedRollout());
  } finally {
    await lock.release();
  }
}

function runOf(
  ports: RolloutPorts,
  { id, change, direction }: Rollout,
  request: Pick<RolloutRequest, "minReadyMs" | "timeoutMs">,
): Run {
  return { ports, request: { id, change, direction, minReadyMs: request.minReadyMs }, timeoutMs: request.timeoutMs };
}

function describePlan({ say }: RolloutPorts, steps: readonly RolloutStep[]): void {
  const names = steps.flatMap((step) => (step.kind === "apply" ? step.machine.name : []));
  say(names.length === 0 ? "no machine has to change" : `would restart, in this order: ${names.join(", ")}`);
}

function requireKnown(skip: readonly string[], machines: readonly Target[]): void {
  const unknown = skip.find((name) => !machines.some((machine) => machine.name === name));
  if (unknown !== undefined) throw new AppError("cli.usage", `--skip: there is no machine ${unknown} to change`);
}

function unfinished({ change, direction, failure = "on request" }: Rollout): AppError {
  const rollback = undoCommandOf(change);
  const text =
    direction === "back"
      ? `is being rolled back (${failure}): finish that with ${rollback}`
      : `is unfinished: run that command again, or ${rollback}`;
  return new AppError("machine.unfinished", `${describeChange(change)} ${text}`);
}

function extended(error: AppError, advice: string): AppError {
  return new AppError(error.code, `${error.message}. ${advice}`, { cause: error });
}
