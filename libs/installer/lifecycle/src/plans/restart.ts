// `keelson upgrade`, `reconfigure` and `reboot`: the machine restarts, perhaps with another release or other settings. A
// control plane does so only while every other one is up.
import { AppError } from "@keelson/base";
import { isSuperseded, type MachineFacts, ownMember, type StoreFacts, votersDown } from "../facts.ts";
import { type Plan, reject, type Rejection, save, type Step } from "../plan.ts";
import type { Release } from "../release.ts";
import { hasStoreMember, type MachineSettings, withoutOperation } from "../settings.ts";
import { areDown, inNoCluster, noQuorum, startOrRemove, superseded, tooFewVoters, unfinished } from "./rejections.ts";

export type RestartFacts = { readonly machine: MachineFacts; readonly store: StoreFacts };

const restart: readonly Step[] = [{ kind: "restart" }, { kind: "await-processes" }];

/** `installed`: given where a rollout has selected another release, which it replaces. */
export function planUpgrade(facts: RestartFacts, installed?: Release): Plan | Rejection {
  const { settings } = facts.machine;
  if (settings === undefined) return inNoCluster;
  if (settings.operation !== undefined) return unfinished(settings.operation);
  const select: readonly Step[] = installed === undefined ? [] : [{ kind: "select-release", current: installed }];
  return obstacleToRestarting(settings, facts) ?? { steps: [...select, ...restart], notes: notesOf(facts) };
}

/** The release `candidate` becomes the machine's own only after its processes have been ready for `minReadyMs`. */
export function planCandidate(
  facts: RestartFacts,
  { current, candidate }: { readonly current: Release; readonly candidate: Release },
  minReadyMs: number,
): Plan | Rejection {
  const plan = planUpgrade(facts);
  if ("reason" in plan) return plan;
  return {
    steps: [
      { kind: "select-release", current, candidate },
      ...restart,
      { kind: "hold-steady", ms: minReadyMs },
      { kind: "select-release", current: candidate },
    ],
    undo: [{ kind: "select-release", current }, ...restart],
    cancel: [{ kind: "select-release", current }],
  };
}

/**
 * If the machine does not come up with what `change` makes of its settings, it goes back to the old ones. Processes that
 * were failing already are no reason to go back: the old settings may be what is wrong.
 */
export function planReconfigure(
  facts: RestartFacts,
  change: (settings: MachineSettings) => MachineSettings,
  minReadyMs = 0,
): Plan | Rejection {
  const { settings } = facts.machine;
  if (settings === undefined) return inNoCluster;
  const { operation } = settings;
  if (operation !== undefined && operation.kind !== "reconfigure") return unfinished(operation);
  // A store without quorum has nothing to lose, and a setting may be the cause.
  const obstacle =
    facts.store.hasQuorum || isSuperseded(facts.machine) ? obstacleToRestarting(settings, facts) : undefined;
  if (obstacle !== undefined) return obstacle;
  const previous = operation?.previous ?? withoutOperation(settings);
  const wanted = changedSettings(settings, change);
  const publishes =
    wanted.role === "control-plane" && JSON.stringify(wanted.cluster) !== JSON.stringify(previous.cluster);
  const formerFloatingIp = previous.cluster.floatingIp;
  const former = formerFloatingIp !== undefined &&
    formerFloatingIp !== wanted.cluster.floatingIp && { formerFloatingIp };
  const publish = publishes ? [{ kind: "publish-settings", settings: wanted, ...former } as const] : [];
  const { failing = [] } = facts.machine;
  const awaitWorking: Step = { kind: "await-processes", except: failing };
  const inProgress = { kind: "reconfigure", run: "everything", previous } as const;
  const isRepair = failing.length > 0;
  return {
    steps: [
      save(wanted, inProgress),
      { kind: "install-files" },
      { kind: "restart" },
      awaitWorking,
      ...(minReadyMs > 0 ? [{ kind: "hold-steady", ms: minReadyMs, except: failing } as const] : []),
      ...(isRepair ? [] : publish),
      save(wanted),
    ],
    // Until the restart, the agent runs with the new settings whatever the file says.
    undo: [save(previous, inProgress), { kind: "put-back-files" }, { kind: "restart" }, save(previous), awaitWorking],
    // An interrupted attempt may have restarted with its files, so they stay.
    cancel: operation === undefined ? [{ kind: "put-back-files" }, save(settings)] : [save(settings)],
    finish: isRepair ? [{ kind: "await-processes" }, ...publish] : [],
    notes: notesOf(facts),
  };
}

/** A reboot repairs no setting and takes minutes, so unlike a restart it is never allowed to cost the quorum. */
export function planReboot(
  { machine, store }: RestartFacts,
  step: Extract<Step, { kind: "reboot" }>,
): Plan | Rejection {
  const { settings } = machine;
  if (settings === undefined) return inNoCluster;
  if (settings.operation !== undefined) return unfinished(settings.operation);
  if (!hasStoreMember(settings)) return { steps: [step] };
  if (isSuperseded(machine)) return superseded;
  if (!store.hasQuorum) return noQuorum(store);
  const own = ownMember(machine, store);
  if (own?.isLearner === true) return { steps: [step] };
  const down = votersDown(store.members).filter((member) => member !== own);
  const [first] = down;
  if (first !== undefined) return reject("machine.not-now", `${areDown(down)}: first ${startOrRemove(first)}`);
  return tooFewVoters(store.members) ?? { steps: [step] };
}

/** After an interrupted `reconfigure`, a command can either repeat it or take back what it has set. */
export function changedSettings(
  settings: MachineSettings,
  change: (settings: MachineSettings) => MachineSettings,
): MachineSettings {
  const { operation } = settings;
  if (operation?.kind !== "reconfigure" || operation.previous === undefined) return change(withoutOperation(settings));
  try {
    return change(operation.previous);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return change(withoutOperation(settings));
  }
}

function obstacleToRestarting(settings: MachineSettings, { machine, store }: RestartFacts): Rejection | undefined {
  if (settings.role === "worker") return undefined;
  if (isSuperseded(machine)) return superseded;
  if (ownMember(machine, store)?.isReplica === true) return undefined;
  // A member that is down already takes nothing from the quorum, and this may be its repair.
  if (ownMember(machine, store)?.isUp !== true) return undefined;
  const down = votersDown(store.members);
  const [first] = down;
  if (first !== undefined) return reject("machine.not-now", `${areDown(down)}: first ${startOrRemove(first)}`);
  return store.hasQuorum ? undefined : noQuorum(store);
}

function notesOf({ machine, store }: RestartFacts): readonly string[] {
  if (machine.settings?.isStandby === true) return [];
  const voters = store.members.filter(({ isLearner }) => !isLearner).length;
  return voters === 1 || voters === 2 ? ["with fewer than three control planes the API pauses during a restart"] : [];
}
