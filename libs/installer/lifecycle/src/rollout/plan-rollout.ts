// The plans of a rollout and of its rollback. Machines say themselves whether they have the change, so a command that is
// typed again plans only what is left.
import { type Member, votersDown } from "../facts.ts";
import { namedMachinesMax } from "../limits.ts";
import { reject, type Rejection } from "../plan.ts";
import { areDown, tooFewVoters } from "../plans/rejections.ts";
import { isEarlierVersion } from "../release.ts";
import type { MachineState, Rollout, Target } from "./rollout.ts";

export type ListedMachine = Target & {
  readonly hasStoreMember: boolean;
  readonly isStoreLeader: boolean;
  /** What to tell the operator if it does not answer. */
  readonly remedy: string;
};

/** `state`: or why the machine does not answer. */
export type Observed<Machine> = Machine & { readonly state: MachineState | string };

export type RolloutFacts = {
  /** The stored one, or a new one that has begun no machine. */
  readonly rollout: Rollout;
  /** Without those that are skipped. */
  readonly machines: readonly Observed<ListedMachine>[];
  readonly members: readonly Member[];
};

export type RolloutOptions = {
  readonly drains: boolean;
  readonly allowsDowngrade: boolean;
  /** Of the machine on which the coordinator runs. */
  readonly ownName: string;
};

/** Steps that need no decision while they run. */
export type ClusterStep =
  /** Sends and unpacks the package, or checks the settings. It restarts nothing. */
  | { readonly kind: "prepare"; readonly machine: Target }
  | { readonly kind: "back-up" }
  | { readonly kind: "save-rollout"; readonly rollout: Rollout }
  | { readonly kind: "end-rollout" }
  /** Cordons the Node and evicts its pods. */
  | { readonly kind: "drain"; readonly machine: Target }
  /** Only if a rollout has cordoned it. */
  | { readonly kind: "uncordon"; readonly machine: Target };

export type RolloutStep =
  | ClusterStep
  /** `changed`: names of those that have the change, which is to blame if their processes fail. */
  | { readonly kind: "await-healthy"; readonly machines: readonly Target[]; readonly changed: readonly string[] }
  /** Waits until the machine is healthy, and still is after the request's `minReadyMs`. */
  | { readonly kind: "await-steady"; readonly machine: Target }
  /** Gives the machine its request, and waits for the result. `place` counts from 1 to `of`. */
  | { readonly kind: "apply"; readonly machine: Target; readonly place: number; readonly of: number };

type Answering = ListedMachine & { readonly state: MachineState };

export function planRollout(facts: RolloutFacts, options: RolloutOptions): readonly RolloutStep[] | Rejection {
  const { rollout } = facts;
  const silent = facts.machines.flatMap(({ name, state, remedy }) =>
    typeof state === "string" ? `${name}: ${state}. ${remedy}` : [],
  );
  if (silent.length > 0) return cannotTakePart(silent);
  const machines = facts.machines.filter((one): one is Answering => typeof one.state !== "string");
  const last = rollout.begun.at(-1);
  const isReboot = rollout.change.kind === "reboot";
  // The coordinator ends with its machine.
  const rank = (machine: ListedMachine): number =>
    isReboot && machine.name === options.ownName ? lastRank : rankOf(machine, last);
  const pending = machines
    .filter(({ state }) => !state.isDone)
    .toSorted((a, b) => rank(a) - rank(b) || (a.name < b.name ? -1 : 1));
  const obstacle = obstacleTo(facts, pending, options);
  if (obstacle !== undefined) return obstacle;
  if (last === undefined && pending.length === 0) return [];

  const begun = new Set(rollout.begun.map(({ name }) => name));
  const unhealthy = machines.filter(({ name, state }) => state.failing.length > 0 && !begun.has(name));
  const steps: RolloutStep[] = [
    { kind: "await-healthy", machines: unhealthy.map(targetOf), changed: [] },
    ...pending.map((machine) => ({ kind: "prepare", machine: targetOf(machine) }) as const),
  ];
  if (last === undefined && !isReboot) steps.push({ kind: "back-up" });
  if (last !== undefined && last.name !== pending[0]?.name) {
    if (isReboot && machines.some(({ name }) => name === last.name))
      steps.push({ kind: "await-steady", machine: last });
    if (last.hasNode) steps.push({ kind: "uncordon", machine: last });
  }
  return [...steps, ...changeInTurn(rollout, { machines, pending }, options), { kind: "end-rollout" }];
}

const lastRank = 4;

/** An interrupted machine first, then the store's members with its leader last, so that it changes only once. */
function rankOf({ name, hasStoreMember, isStoreLeader }: ListedMachine, last: Target | undefined): number {
  if (name === last?.name) return 0;
  return hasStoreMember ? (isStoreLeader ? 2 : 1) : 3;
}

function obstacleTo(
  { rollout: { change, begun }, members }: RolloutFacts,
  pending: readonly Answering[],
  { allowsDowngrade }: RolloutOptions,
): Rejection | undefined {
  const down = votersDown(members).filter(({ name }) => !begun.some((one) => one.name === name));
  if (down.length > 0 && pending.some(({ hasStoreMember }) => hasStoreMember))
    return reject("machine.not-now", `${areDown(down)}, and a store member is only restarted while all others are up`);
  const isVoter = ({ name }: Target): boolean => members.some((one) => one.name === name && !one.isLearner);
  if (change.kind === "reboot" && pending.some(isVoter)) return tooFewVoters(members);
  if (change.kind !== "upgrade") return undefined;
  const foreign = pending.filter(({ state }) => !Object.hasOwn(change.digests, state.architecture));
  if (foreign.length > 0)
    return cannotTakePart(foreign.map(({ name, state }) => `${name}: add a --package for ${state.architecture}`));
  const later = pending.find(({ state }) => isEarlierVersion(change.version, state.version));
  if (later === undefined || allowsDowngrade) return undefined;
  const text = `${later.name} runs ${later.state.version}, which is later than ${change.version}`;
  return reject("rollout.downgrade", `${text}: read the release's notes on rolling back, then add --allow-downgrade`);
}

/** Before each machine and after the last one, the store's machines and the one before it must be healthy. */
function changeInTurn(
  rollout: Rollout,
  { machines, pending }: { readonly machines: readonly Answering[]; readonly pending: readonly Answering[] },
  { drains, ownName }: RolloutOptions,
): readonly RolloutStep[] {
  const steps: RolloutStep[] = [];
  const withMembers = machines.filter(({ hasStoreMember }) => hasStoreMember);
  const isReboot = rollout.change.kind === "reboot";
  let { begun } = rollout;
  const awaitHealthy = (candidates: readonly Target[]): RolloutStep => ({
    kind: "await-healthy",
    machines: candidates.map(targetOf),
    changed: candidates.flatMap(({ name }) => (begun.some((one) => one.name === name) ? name : [])),
  });
  for (const [i, next] of pending.entries()) {
    const machine = targetOf(next);
    const isResumed = machine.name === begun.at(-1)?.name;
    const previous = pending[i - 1];
    const watched = previous === undefined || previous.hasStoreMember ? withMembers : [...withMembers, previous];
    steps.push(awaitHealthy(watched.filter(({ name }) => name !== machine.name)));
    begun = [...begun.filter(({ name }) => name !== machine.name), machine];
    const finishedBy = isReboot && machine.name === ownName ? ownName : undefined;
    steps.push({ kind: "save-rollout", rollout: { ...rollout, begun, finishedBy } });
    if (machine.hasNode && drains) steps.push({ kind: "drain", machine });
    steps.push({ kind: "apply", machine, place: machines.length - pending.length + i + 1, of: machines.length });
    // After a restart, the machine's job has watched it.
    if (isReboot) steps.push({ kind: "await-steady", machine });
    if (machine.hasNode && (drains || isResumed)) steps.push({ kind: "uncordon", machine });
  }
  return [...steps, awaitHealthy(machines)];
}

/**
 * `machines`: those of `rollout.begun` that are not skipped. It waits for no health and drains nothing, since the change may
 * have broken both. Each machine still guards the store's quorum, so those that are failing go first. A reboot is only ended.
 */
export function planRollback(rollout: Rollout, machines: readonly Observed<Target>[]): readonly RolloutStep[] {
  const rankOfState = ({ state }: Observed<Target>): number =>
    typeof state === "string" ? 2 : state.failing.length > 0 ? 0 : 1;
  const pending = machines
    .filter(({ state }) => rollout.change.kind !== "reboot" && (typeof state === "string" || !state.isDone))
    .toReversed()
    .toSorted((a, b) => rankOfState(a) - rankOfState(b));
  const last = rollout.begun.at(-1);
  return [
    ...pending.map((one, i) => ({ kind: "apply", machine: targetOf(one), place: i + 1, of: pending.length }) as const),
    ...(last?.hasNode === true ? [{ kind: "uncordon", machine: last } as const] : []),
    { kind: "end-rollout" },
  ];
}

function cannotTakePart(lines: readonly string[]): Rejection {
  const more = lines.length - namedMachinesMax;
  const listed = [...lines.slice(0, namedMachinesMax), ...(more > 0 ? [`and ${more} more`] : [])];
  const head = "nothing was changed, because these machines cannot take part. --skip NAME leaves one out";
  return reject("rollout.unreachable", [`${head}:`, ...listed].join("\n  "));
}

function targetOf({ name, address, hasNode }: Target): Target {
  return { name, address, hasNode };
}
