// A machine's part in a rollout: whether it is as a request wants it, and the restart that makes it so. The restart runs in
// a process of the release that is known to work, beside the agent, so that it can also take back an agent that cannot start.
import { AppError, messageOf, must } from "@keelson/base";
import { runLocked } from "../commands.ts";
import type { MachineFacts } from "../facts.ts";
import { jobLockWaitMs } from "../limits.ts";
import type { Plan, Rejection, Step } from "../plan.ts";
import { planCandidate, planReboot, planReconfigure, type RestartFacts } from "../plans/restart.ts";
import type { LifecyclePorts } from "../ports.ts";
import type { Release } from "../release.ts";
import { type MachineSettings, withoutOperation } from "../settings.ts";
import { canonical, type Change, type Direction, type Job, type ChangeRequest, type RollbackPoint } from "./rollout.ts";

export type ChangeFacts = {
  readonly settings: MachineSettings;
  /** The one that the machine starts after a power cut. */
  readonly release: Release;
  readonly architecture: string;
  readonly rollbackPoint: RollbackPoint | undefined;
  /** A file of the request has yet to be written or put back, or the processes have started with another copy of it. */
  readonly hasStaleFiles?: boolean;
  /** The ID of the last rollout for which it has rebooted, or has run the command. */
  readonly rebootedFor: string | undefined;
  /** Applies those flags of `keelson reconfigure` that concern a machine with these settings. */
  readonly withFlags: (settings: MachineSettings, flags: Readonly<Record<string, unknown>>) => MachineSettings;
};

type Goal = { readonly release: Release } | { readonly change: (settings: MachineSettings) => MachineSettings };

/** `running`: the release of the agent, which after an interruption may still be the candidate. */
export function fulfils(request: ChangeRequest, facts: ChangeFacts, running: Release): boolean {
  const { change, direction } = request;
  if (change.kind === "reboot") return direction === "back" || facts.rebootedFor === request.id;
  if (direction === "back" && facts.rollbackPoint?.id !== request.id) return true;
  if (direction === "forward" && change.kind === "upgrade" && !Object.hasOwn(change.digests, facts.architecture))
    return false;
  const goal = goalOf(change, direction, facts);
  if ("release" in goal) return [facts.release, running].every(({ digest }) => digest === goal.release.digest);
  const { settings, hasStaleFiles = false } = facts;
  return !hasStaleFiles && settings.operation === undefined && canonical(goal.change(settings)) === canonical(settings);
}

/** If the machine does not come up, it goes back to what it had. */
export async function carryOut(
  ports: LifecyclePorts,
  request: ChangeRequest,
  facts: ChangeFacts,
): Promise<Omit<Job, "attempt">> {
  // A step that fails counts against the change. A restart that is cancelled because of the store does not.
  let isToBlame = false;
  const perform = async (step: Step): Promise<void> => {
    try {
      await ports.perform(step);
    } catch (error) {
      isToBlame ||= step.kind !== "save-rollback-point";
      throw error;
    }
  };
  try {
    if (request.direction === "back" && facts.rollbackPoint?.id !== request.id) return { state: "done" };
    // A request can arrive twice, and a command must not run twice.
    if (facts.rebootedFor === request.id) return { state: "done" };
    let machine: MachineFacts | undefined;
    await runLocked({ ...ports, perform }, { settings: facts.settings, waitMs: jobLockWaitMs }, async (store) => {
      machine ??= await ports.machine();
      return planOf(request, facts, { machine, store });
    });
    return { state: "done" };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return { state: isToBlame ? "failed" : "rejected", message: messageOf(error) };
  }
}

function planOf(request: ChangeRequest, facts: ChangeFacts, observed: RestartFacts): Plan | Rejection {
  const { id, change, direction, minReadyMs } = request;
  if (change.kind === "reboot") return planReboot(observed, { kind: "reboot", id, command: change.command });
  const { settings, release } = facts;
  const point = { id, release, settings: settings.operation?.previous ?? withoutOperation(settings) };
  const prepare: readonly Step[] = facts.rollbackPoint?.id === id ? [] : [{ kind: "save-rollback-point", point }];
  const goal = goalOf(change, direction, facts);
  const plan =
    "release" in goal
      ? planCandidate(observed, { current: release, candidate: goal.release }, minReadyMs)
      : planReconfigure(observed, goal.change, minReadyMs);
  return "reason" in plan ? plan : { ...plan, prepare };
}

function goalOf(
  change: Exclude<Change, { kind: "reboot" }>,
  direction: Direction,
  { architecture, rollbackPoint, withFlags }: ChangeFacts,
): Goal {
  if (direction === "back") {
    const { release, settings } = must(rollbackPoint, "only a machine that was touched goes back");
    return change.kind === "upgrade" ? { release } : { change: (now) => takenBack(now, settings) };
  }
  if (change.kind === "reconfigure") return { change: (now) => withFlags(now, change.flags) };
  const digest = must(change.digests[architecture], "the plan has a package for each machine");
  return { release: { version: change.version, digest } };
}

/** The machine's address and the cluster's generation may have changed meanwhile, and stay. */
function takenBack(now: MachineSettings, before: MachineSettings): MachineSettings {
  const { extraArgs = {}, disabled = [], ignoredChecks = [] } = before;
  const { id, storeToken, generation, formerControlPlanes } = now.cluster;
  const cluster = {
    ...before.cluster,
    storeToken,
    ...(id !== undefined && { id }),
    ...(generation !== undefined && { generation }),
    ...(formerControlPlanes !== undefined && { formerControlPlanes }),
  };
  return { ...now, extraArgs, disabled, ignoredChecks, cluster };
}
