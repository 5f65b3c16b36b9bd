// `keelson upgrade` and `keelson reconfigure`: the machine restarts with another release or other settings. A control
// plane does so only while every other one is up.
import { isSuperseded, type MachineFacts, ownMember, type StoreFacts, votersDown } from "../facts.ts";
import { type Plan, reject, type Rejection, save, type Step } from "../plan.ts";
import { type MachineSettings, withoutOperation } from "../settings.ts";
import { areDown, inNoCluster, noQuorum, startOrRemove, superseded, unfinished } from "./rejections.ts";

export type RestartFacts = { readonly machine: MachineFacts; readonly store: StoreFacts };

const restart: readonly Step[] = [{ kind: "restart" }, { kind: "await-processes" }];

export function planUpgrade(facts: RestartFacts): Plan | Rejection {
  const { settings } = facts.machine;
  if (settings === undefined) return inNoCluster;
  if (settings.operation !== undefined) return unfinished(settings.operation);
  return obstacleToRestarting(settings, facts) ?? { steps: restart, notes: notesOf(facts) };
}

/** If the machine does not come up with what `change` makes of its settings, it goes back to the old ones. */
export function planReconfigure(
  facts: RestartFacts,
  change: (settings: MachineSettings) => MachineSettings,
): Plan | Rejection {
  const { settings } = facts.machine;
  if (settings === undefined) return inNoCluster;
  const { operation } = settings;
  if (operation !== undefined && operation.kind !== "reconfigure") return unfinished(operation);
  const obstacle = obstacleToRestarting(settings, facts);
  if (obstacle !== undefined) return obstacle;
  const previous = operation?.previous ?? withoutOperation(settings);
  const wanted = change(previous);
  const publishes =
    wanted.role === "control-plane" && JSON.stringify(wanted.cluster) !== JSON.stringify(previous.cluster);
  return {
    steps: [
      save(wanted, { kind: "reconfigure", run: "everything", previous }),
      ...restart,
      ...(publishes ? [{ kind: "publish-settings", settings: wanted } as const] : []),
      save(wanted),
    ],
    undo: [save(previous), ...restart],
    notes: notesOf(facts),
  };
}

function obstacleToRestarting(settings: MachineSettings, { machine, store }: RestartFacts): Rejection | undefined {
  if (settings.role === "worker") return undefined;
  if (isSuperseded(machine)) return superseded;
  // A member that is down already takes nothing from the quorum, and this may be its repair.
  if (ownMember(machine, store)?.isUp !== true) return undefined;
  const down = votersDown(store.members);
  const [first] = down;
  if (first !== undefined) return reject("machine.not-now", `${areDown(down)}: first ${startOrRemove(first)}`);
  return store.hasQuorum ? undefined : noQuorum(store);
}

function notesOf({ store }: RestartFacts): readonly string[] {
  const voters = store.members.filter(({ isLearner }) => !isLearner).length;
  return voters === 1 || voters === 2 ? ["with fewer than three control planes the API pauses during a restart"] : [];
}
