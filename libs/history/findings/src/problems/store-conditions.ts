// What the states of the store's members say: who is down, and whether the quorum is lost or has no margin.
import { holdMs, probeGapMs } from "./limits.ts";
import type { Condition } from "./problem.ts";

/**
 * A voter as one machine sees it.
 *
 * - `up`: it answers, and has a leader. `leaderless`: it answers.
 * - `stalled`: it accepts connections. `absent`: only its machine does. `unreachable`: not even that.
 */
export type VoterState = {
  readonly name: string;
  readonly state: "up" | "leaderless" | "stalled" | "absent" | "unreachable";
  /** The time since it was last up. */
  readonly downMs: number;
  /** Whether it has been unreachable in that time, while the observer saw a quorum and so was not cut off itself. */
  readonly wasUnreachable?: boolean;
};

/** What a person can do, which differs between machines and a local cluster. */
export type StoreRemedies = {
  readonly machineDown: (name: string) => string;
  readonly memberDown: (name: string) => string;
  readonly quorum: string;
  readonly twoVoters: string;
};

/** The store as one observer sees it. */
export type StoreFacts = {
  /** Undefined if the observer cannot be cut off from the members, as in a local cluster. */
  readonly observer: string | undefined;
  readonly voters: readonly VoterState[];
  /** The machines that have the problem MachineDown. One that boots keeps it until its member is up. */
  readonly downMachines: ReadonlySet<string>;
  readonly remedies: StoreRemedies;
};

/** Whether some member has a leader. */
export function hasQuorum(voters: readonly VoterState[]): boolean {
  return voters.some(({ state }) => state === "up");
}

/** Without a quorum there is only that condition: an observer that is cut off must not declare the others down. */
export function storeConditions(facts: StoreFacts): readonly Condition[] {
  const { voters } = facts;
  if (!hasQuorum(voters)) return [lostQuorum(facts)];
  const down = voters.filter(({ state }) => state !== "up");
  return [...down.map((voter) => downVoter(voter, facts)), ...missingMargin(down, facts)];
}

function lostQuorum({ observer, voters, remedies }: StoreFacts): Condition {
  const silent = namesOf(voters.filter(({ state }) => state !== "leaderless"));
  const cause = silent.length === 0 ? "its members elect no leader" : `no answer from ${silent.join(", ")}`;
  const mayBeCutOff = observer !== undefined && voters.some(({ state }) => state === "unreachable");
  const lastedMs = Math.min(...voters.map(({ downMs }) => downMs));
  const mayBeBusy = voters.some(({ state }) => state === "stalled");
  return {
    check: "Quorum",
    object: "",
    message: `the store has no quorum${mayBeCutOff ? `, or ${observer} is cut off from it` : ""}, so writes fail: ${cause}`,
    remedy: remedies.quorum,
    machines: silent,
    holdMs: mayBeBusy ? holdMs.stalledMember : remainingHold(holdMs.quorum, lastedMs),
    lastedMs,
  };
}

function downVoter(voter: VoterState, { downMachines, remedies }: StoreFacts): Condition {
  const { name, state, downMs, wasUnreachable = false } = voter;
  const common = { object: name, machines: [name], holdMs: holdOf(voter), lastedMs: downMs };
  if (state === "unreachable" || wasUnreachable || downMachines.has(name))
    return { ...common, check: "MachineDown", message: machineDownMessage(name), remedy: remedies.machineDown(name) };
  const how = state === "leaderless" ? "is cut off from the other members" : "does not answer";
  return {
    ...common,
    check: "MemberDown",
    message: `the store member ${name} ${how}`,
    remedy: remedies.memberDown(name),
  };
}

/** The same text whether its store member or its kubelet was missed first. */
export function machineDownMessage(name: string): string {
  return `the machine ${name} is down or cut off`;
}

/** A single voter never had a margin, and its owner knows that. */
function missingMargin(down: readonly VoterState[], { voters, remedies }: StoreFacts): readonly Condition[] {
  const up = voters.length - down.length;
  if (voters.length < 2 || up > Math.floor(voters.length / 2) + 1) return [];
  const common = { check: "QuorumAtRisk", object: "", machines: namesOf(down) };
  if (down.length === 0) {
    const message = "the store tolerates no failure: it has two voters, and needs both";
    return [{ ...common, message, remedy: remedies.twoVoters, holdMs: holdMs.twoVoters }];
  }
  return [
    {
      ...common,
      message: `the store tolerates no further failure: ${up} of ${voters.length} voters are up`,
      remedy: `Bring back or replace ${common.machines.join(", ")}. Until then, do not restart another member.`,
      holdMs: Math.max(...down.map(holdOf)),
      lastedMs: Math.min(...down.map(({ downMs }) => downMs)),
    },
  ];
}

function holdOf({ state, downMs, wasUnreachable = false }: VoterState): number {
  if (wasUnreachable) return remainingHold(holdMs.absentMember, downMs);
  return state === "stalled" || state === "leaderless" ? holdMs.stalledMember : holdMs.absentMember;
}

/** Probes of a silent machine take seconds to fail. That time counts, or a quick reboot would go unreported. */
function remainingHold(wholeMs: number, downMs: number): number {
  return downMs - probeGapMs >= wholeMs ? holdMs.confirmation : wholeMs;
}

function namesOf(voters: readonly VoterState[]): readonly string[] {
  return voters.map(({ name }) => name).toSorted();
}
