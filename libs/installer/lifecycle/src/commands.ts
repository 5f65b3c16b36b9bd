// The lifecycle commands. Each takes the cluster lock where it needs it, observes, plans, and runs the plan.
import { AppError } from "@keelson/base";
import { isSuperseded, type MachineFacts, type StoreFacts } from "./facts.ts";
import { joinLockWaitMs, leaveLockWaitMs, lockPollMs } from "./limits.ts";
import type { Plan, Rejection } from "./plan.ts";
import { planJoin } from "./plans/join.ts";
import { type LeaveFacts, mayHoldLastCopy, planLeave, planRemoval, planReset } from "./plans/leave.ts";
import { lockLost } from "./plans/rejections.ts";
import { changedSettings, planReconfigure, planUpgrade } from "./plans/restart.ts";
import { planRestore, type RestoreSource } from "./plans/restore.ts";
import type { LifecyclePorts, LockAttempt } from "./ports.ts";
import type { Release } from "./release.ts";
import { runPlan } from "./run-plan.ts";
import { clusterIdOf, hasStoreMember, type MachineSettings } from "./settings.ts";

export async function join(ports: LifecyclePorts, wanted: MachineSettings): Promise<void> {
  const machine = await ports.machine();
  await ports.preflight(wanted, machine.settings !== undefined);
  await runLocked(ports, { settings: wanted, waitMs: joinLockWaitMs }, async (store) => {
    const node = wanted.role === "worker" || store.hasQuorum ? await ports.node(wanted.name) : undefined;
    return planJoin({ machine, wanted, node, store, peerUrlOf: ports.peerUrlOf });
  });
}

/** Without a name, this machine leaves. */
export async function leave(ports: LifecyclePorts, name?: string): Promise<void> {
  const machine = await observeMachine(ports);
  const isSelf = [undefined, machine.settings?.name, machine.settings?.address].includes(name);
  await runLocked(ports, { settings: lockerOf(machine), waitMs: leaveLockWaitMs }, async (store) => {
    if (name === undefined || isSelf) return planLeave(await leaveFacts(ports, machine, store));
    const known = store.members.find((member) => member.address === name && member.name !== "")?.name ?? name;
    return planRemoval(await leaveFacts(ports, machine, store, known), known);
  });
}

/**
 * `beforeLastCopy` is called before the first step if the machine may hold the last copy of the whole cluster, or of the writes
 * that a restore elsewhere has left behind. It throws to stop the reset.
 */
export async function reset(
  ports: LifecyclePorts,
  force: boolean,
  beforeLastCopy: (of: "cluster" | "lost-writes") => Promise<void>,
): Promise<void> {
  const machine = await observeMachine(ports);
  await runLocked(ports, { settings: lockerOf(machine), waitMs: leaveLockWaitMs }, async (store) => {
    const facts = await leaveFacts(ports, machine, store);
    const plan = planReset(facts, force);
    if ("reason" in plan) return plan;
    if (mayHoldLastCopy(facts)) await beforeLastCopy("cluster");
    else if (isSuperseded(machine) && machine.memberId !== undefined) await beforeLastCopy("lost-writes");
    return plan;
  });
}

/** `installed`: given where a rollout has selected another release, which it replaces. */
export async function upgrade(ports: LifecyclePorts, installed?: Release): Promise<void> {
  const machine = await observeMachine(ports);
  await runLocked(ports, { settings: lockerOf(machine), waitMs: 0 }, (store) =>
    Promise.resolve(planUpgrade({ machine, store }, installed)),
  );
}

export async function reconfigure(
  ports: LifecyclePorts,
  change: (settings: MachineSettings) => MachineSettings,
): Promise<void> {
  const machine = await observeMachine(ports);
  if (machine.settings !== undefined) await ports.preflight(changedSettings(machine.settings, change), true);
  await runLocked(ports, { settings: lockerOf(machine), waitMs: 0 }, (store) =>
    Promise.resolve(planReconfigure({ machine, store }, change)),
  );
}

/** Needs no lock: it is rejected while any other control plane runs. */
export async function restore(ports: LifecyclePorts, source: RestoreSource): Promise<void> {
  const known = await ports.machine();
  // The store knows members that this machine has never seen as API servers.
  const members = known.settings?.role === "control-plane" && !isSuperseded(known) ? await ports.members() : [];
  const others = members.map(({ address }) => address).filter((address) => address !== known.settings?.address);
  const machine = { ...known, otherControlPlanes: [...new Set([...known.otherControlPlanes, ...others])] };
  const origin = source.kind === "backup" ? source.origin : undefined;
  const survey = await ports.survey([...machine.otherControlPlanes, ...(origin?.controlPlanes ?? [])]);
  const { peerUrlOf } = ports;
  const plan = planRestore({
    machine,
    source,
    members,
    ...survey,
    nowMs: ports.wallMs(),
    newToken: ports.newToken(),
    peerUrlOf,
  });
  const staging = "reason" in plan ? undefined : plan.prepare?.find((step) => step.kind === "stage-store");
  if (staging !== undefined && machine.settings === undefined) await ports.preflight(staging.settings, false);
  // After an interrupted takeover the replica does not run, and the machine's settings are a control plane's.
  if (!("reason" in plan) && source.kind === "own-data" && machine.settings?.isStandby === true)
    await ports.preflight(source.change?.(machine.settings) ?? machine.settings, true);
  await runPlan(ports, plan);
}

/** A machine whose service is stopped may have missed a restore, so this also asks the machines within reach. */
async function observeMachine(ports: LifecyclePorts): Promise<MachineFacts> {
  const machine = await ports.machine();
  const { settings, isRunning, otherControlPlanes } = machine;
  if (isRunning || settings === undefined || !hasStoreMember(settings) || isSuperseded(machine)) return machine;
  const { generations } = await ports.survey([...otherControlPlanes, ...(settings.cluster.formerControlPlanes ?? [])]);
  const informed = generations
    .filter(({ cluster }) => cluster === clusterIdOf(settings.cluster))
    .map((newestGeneration) => ({ ...machine, newestGeneration }));
  return informed.find(isSuperseded) ?? machine;
}

/** `name`: of the Node in question; this machine's by default. */
async function leaveFacts(
  ports: LifecyclePorts,
  machine: MachineFacts,
  store: StoreFacts,
  name = machine.settings?.name,
): Promise<LeaveFacts> {
  const facts = { machine, store, node: undefined, nodeDeletionProblem: undefined };
  // A store-only machine has no Node, and no access to the API.
  if (name === undefined || !store.hasQuorum || machine.settings?.role === "store") return facts;
  try {
    const node = await ports.node(name);
    return { ...facts, node, nodeDeletionProblem: node && (await ports.nodeDeletionProblem(name)) };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    // A member can be removed while no API server answers, which may be what repairs them.
    ports.say(`the Node ${name} stays, since the API does not answer: ${error.message}`);
    return facts;
  }
}

/** A superseded machine still has the keys, but the store that they open is no longer its own. */
function lockerOf(machine: MachineFacts): MachineSettings | undefined {
  return isSuperseded(machine) ? undefined : machine.settings;
}

type Locker = { readonly settings: MachineSettings | undefined; readonly waitMs: number };

/** A machine without a store member takes no lock. */
export async function runLocked(
  ports: LifecyclePorts,
  { settings, waitMs }: Locker,
  plan: (store: StoreFacts) => Promise<Plan | Rejection>,
): Promise<void> {
  if (settings === undefined || !hasStoreMember(settings))
    return runPlan(ports, await plan({ hasQuorum: false, members: [] }));
  const holder = `${settings.name} (${settings.address})`;
  const request = { holder, waitMs, activity: "joining, leaving or restarting" };
  let lock = await awaitLock(ports, request);
  // The members are observed under the lock, because the previous holder may have changed them.
  const decide = async (hasQuorum: boolean): Promise<Plan | Rejection> =>
    plan({ hasQuorum, members: await ports.members() });
  // Since the plan was made, the lock may have expired, a member may have failed, or the quorum may have returned.
  const beforeRestart = async (): Promise<void> => {
    if (lock.kind !== "acquired") lock = await awaitLock(ports, request);
    if (lock.kind !== "acquired") return;
    const state = (await lock.check?.()) ?? "held";
    if (state === "lost") throw lockLost();
    const again = await decide(state === "held");
    if ("reason" in again) throw new AppError(again.code, again.reason);
  };
  try {
    await runPlan(ports, await decide(lock.kind === "acquired"), beforeRestart);
  } finally {
    if (lock.kind === "acquired") await lock.release();
  }
}

/** `activity`: what a holder of this lock is doing. */
type LockRequest = { readonly holder: string; readonly waitMs: number; readonly activity: string };

export async function awaitLock(
  ports: Pick<LifecyclePorts, "tryLock" | "sleep" | "say">,
  { holder, waitMs, activity }: LockRequest,
): Promise<LockAttempt> {
  for (let waitedMs = 0; ; waitedMs += lockPollMs) {
    const attempt = await ports.tryLock(holder);
    if (attempt.kind !== "held") return attempt;
    const busy = `${attempt.holder} is ${activity}`;
    if (waitedMs >= waitMs) throw new AppError("machine.not-now", `${busy}: try again when it has finished`);
    if (waitedMs === 0) ports.say(`waiting, since ${busy}`);
    await ports.sleep(lockPollMs);
  }
}
