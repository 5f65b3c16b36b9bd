// The problems that `keelson status` shows: the cluster's list, and what only this machine can know of itself.
import { AppError } from "@keelson/base";
import type { ClusterProblem, ProblemList } from "@keelson/findings/problems";
import type { MachineStatus, Problem } from "@keelson/machine";
import { askControl, layoutOf } from "@keelson/supervisor";
import { askQuickly } from "./history/retention.ts";

/** One that this command has found by itself has only the fields of `Problem`. */
export type ShownProblem = Problem & Partial<ClusterProblem>;

/** The contract of `problems`, `suspected` and `unknown` in `keelson status --json`. */
export type StatusProblems = Omit<ProblemList, "problems"> & { readonly problems: readonly ShownProblem[] };

const unlisted: ProblemList = {
  problems: [],
  suspected: [],
  unknown: ["the list of the cluster's problems cannot be read from here; a control plane has it"],
};

/** Asks the supervisor of `dataDir`, which needs no API server, and otherwise the API. */
export async function readProblemList(
  dataDir: string | undefined,
  kubeconfigs: readonly string[],
): Promise<ProblemList> {
  const own =
    dataDir === undefined
      ? undefined
      : await askControl(layoutOf(dataDir).controlSocket, "GET", "/problems").catch((error: unknown) => {
          if (!(error instanceof AppError)) throw error;
          return undefined;
        });
  if (own !== undefined) return own as ProblemList;
  return (kubeconfigs.length === 0 ? undefined : await askQuickly<ProblemList>(kubeconfigs, "problems")) ?? unlisted;
}

/** A machine's own findings are newer and more exact than what the list has of them, so they take its place. */
export function withOwnProblems(
  list: ProblemList,
  machine: string | undefined,
  own: readonly Problem[],
): StatusProblems {
  const isSame = (listed: ClusterProblem, { check, message }: Problem): boolean =>
    listed.check === check && (listed.object === "" || listed.object === machine || listed.message === message);
  const current = own.map((problem) => ({ ...list.problems.find((listed) => isSame(listed, problem)), ...problem }));
  const others = list.problems.filter((listed) => !own.some((problem) => isSame(listed, problem)));
  return { ...list, problems: [...current, ...others] };
}

/** What `status --all` shows. */
export type MachineProblems = {
  readonly shown: StatusProblems;
  /** Each also has the problems of the list that are about it. */
  readonly machines: readonly MachineStatus[];
  /** The problems of the list that no machine's report has. */
  readonly unattributed: readonly ClusterProblem[];
};

/** This command asks each machine, and so may know more than the list does yet. */
export function withMachineProblems(list: ProblemList, machines: readonly MachineStatus[]): MachineProblems {
  const isReported = ({ check, machines: involved }: ClusterProblem, by: MachineStatus): boolean =>
    involved.includes(by.name) && (by.problems ?? []).some((problem) => problem.check === check);
  const unattributed = list.problems.filter((problem) => !machines.some((machine) => isReported(problem, machine)));
  const unlistedProblems = machines.flatMap(({ name, report, problems = [] }) =>
    (report === "current" ? problems : [])
      .filter(({ check }) => !list.problems.some((listed) => listed.check === check))
      .map((problem) => ({ ...problem, object: name, message: `${name}: ${problem.message}` })),
  );
  const silent = machines
    .filter(({ name, report }) => report === "silent" && !list.problems.some(({ object }) => object === name))
    .map(({ name }) => `${name} does not answer`);
  return {
    shown: { ...list, problems: [...list.problems, ...unlistedProblems], suspected: [...list.suspected, ...silent] },
    machines: machines.map((machine) => ({
      ...machine,
      problems: [...(machine.problems ?? []), ...unattributed.filter(({ object }) => object === machine.name)],
    })),
    unattributed,
  };
}

/** The exit code of `--check`, as that of `keelson why --exit-code`. */
export function checkCode({ problems, suspected, unknown }: StatusProblems): number {
  return problems.length > 0 ? 2 : suspected.length + unknown.length > 0 ? 3 : 0;
}
