// Problems of the whole cluster that a machine's own store member can show without the API: a lost quorum, a standby
// that is behind, and a rollout that was interrupted.
import { setTimeout as sleep } from "node:timers/promises";
import { text, utf8 } from "@keelson/base";
import { commandOf, describeChange, type Rollout, undoCommandOf } from "@keelson/lifecycle";
import type { RpcChannel } from "@keelson/ports";
import { accepts } from "@keelson/supervisor";
import { etcdserverpb, storepb } from "@keelson/wire";
import type { MachineFiles } from "../files.ts";
import { machinePorts } from "../listeners.ts";
import type { Problem } from "../problem.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { rolloutKey, rolloutLockKey } from "../store/rollout-keys.ts";
import { addressOf, isCallFailure, storeAccess, withChannel } from "../store/store-access.ts";

const { Cluster, KV, Maintenance } = etcdserverpb;

/** `keelson status` must answer soon, also when the member does not. */
const quickCall = { timeoutMs: 3_000 } as const;
/** A member without a leader is asked again for about as long as an election takes. */
const election = { attempts: 6, everyMs: 500 } as const;
/** A standby that is further behind than this has a problem. */
export const standbyLagSecondsMax = 30;

type Machine = { readonly files: MachineFiles; readonly settings: MachineSettings };

export function quorumProblems(machine: Machine): Promise<readonly Problem[]> {
  return askOwnMember(machine, async (channel) => {
    for (let attempt = 0; attempt < election.attempts; attempt++) {
      if ((await channel.unary(Maintenance.Status, {}, quickCall)).leader !== 0n) return [];
      await sleep(election.everyMs);
    }
    const { members } = await channel.unary(Cluster.MemberList, {}, quickCall);
    const voters = members.filter(({ isLearner }) => !isLearner);
    const listening = await Promise.all(
      voters.map((voter) => accepts({ host: addressOf(voter), port: machinePorts.storePeer })),
    );
    const silent = voters.filter((_, i) => listening[i] !== true).map((voter) => voter.name || addressOf(voter));
    return [quorumProblem(machine.settings, silent)];
  });
}

/** The message has no figure that changes, since each change of a machine's report is a write. */
export async function lagProblems(machine: Machine): Promise<readonly Problem[]> {
  if (machine.settings.isStandby !== true) return [];
  return askOwnMember(machine, async (channel) => {
    const { hasCaughtUp, lagMs } = await channel.unary(storepb.Replicas.Status, {}, quickCall);
    if (hasCaughtUp && lagMs <= standbyLagSecondsMax * 1000) return [];
    const message = `this standby may lack more than the last ${standbyLagSecondsMax} seconds of writes`;
    const remedy = `Check the link to the control planes (TCP port ${machinePorts.storePeer}) and its bandwidth. keelson status on the standby shows the lag.`;
    return [{ check: "StandbyLag", message, remedy }];
  });
}

/** A rollout counts also while its lock is held, as it still is just after an interruption. */
export function rolloutProblems(machine: Machine): Promise<readonly Problem[]> {
  return askOwnMember(machine, (channel) => unfinishedRollout(channel, true));
}

/** The problem of a rollout that nothing carries on, or with `isUnderWayReported` of any. */
export async function unfinishedRollout(channel: RpcChannel, isUnderWayReported: boolean): Promise<readonly Problem[]> {
  // Both keys are read at one revision. Otherwise a rollout that ends between the reads would look interrupted.
  const success = [rolloutKey, rolloutLockKey].map((key) => ({ requestRange: { key: utf8(key), serializable: true } }));
  const { responses } = await channel.unary(KV.Txn, { success }, quickCall);
  const [stored, holder] = responses.map(({ responseRange }) => responseRange?.kvs[0]?.value);
  if (stored === undefined || (holder !== undefined && !isUnderWayReported)) return [];
  return [rolloutProblem(JSON.parse(text(stored)) as Rollout, holder && text(holder))];
}

/** A member that does not answer shows among the processes, so it is no problem of its own here. */
async function askOwnMember(
  { files, settings }: Machine,
  ask: (channel: RpcChannel) => Promise<readonly Problem[]>,
): Promise<readonly Problem[]> {
  if (settings.role === "worker") return [];
  try {
    return await withChannel(settings.address, storeAccess(files, []).tls, ask);
  } catch (error) {
    // An interrupted join or reset may have left the settings without the certificates.
    if (isCallFailure(error) || (error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}

function quorumProblem({ role, isStandby = false }: MachineSettings, silent: readonly string[]): Problem {
  const cause =
    silent.length === 0
      ? "all members accept connections, but elect no leader"
      : `no answer from ${silent.toSorted().join(", ")}`;
  const command = isStandby ? "keelson takeover" : "keelson restore --force-new-cluster";
  const forGood =
    role === "store"
      ? "If a control plane is left, run keelson restore --force-new-cluster there. If all are lost for good, this machine may have the newest data. Save them before you stop it and restore on another machine:\n    keelson backup FILE"
      : `If they are lost for good, go on with this machine's data:\n    ${command}`;
  return {
    check: "Quorum",
    message: `the store has no quorum, or this machine is cut off from it, so writes fail: ${cause}`,
    remedy: `Start the other machines with a store member, or repair the network (TCP port ${machinePorts.storePeer}). ${forGood}`,
  };
}

function rolloutProblem({ change, direction, begun, finishedBy }: Rollout, holder: string | undefined): Problem {
  const command = commandOf(change);
  const what = direction === "back" ? `the rollback of ${describeChange(change)}` : describeChange(change);
  const state =
    holder === undefined
      ? `is unfinished, and ${finishedBy === undefined ? "nothing carries it on" : `ends once ${finishedBy} has rebooted`}`
      : `is under way on ${holder}, or was interrupted in the last 30 seconds`;
  const again =
    direction === "back"
      ? "finish the rollback"
      : `run the same ${command} again, or ${change.kind === "reboot" ? "cancel it" : "take it back"}`;
  return {
    check: "Rollout",
    message: `${what} ${state}; it has reached ${begun.length} of the machines, last ${begun.at(-1)?.name ?? "none"}`,
    remedy: `${holder === undefined ? "On" : "If it was interrupted, then on"} any control plane, ${again}:\n    ${undoCommandOf(change)}`,
  };
}
