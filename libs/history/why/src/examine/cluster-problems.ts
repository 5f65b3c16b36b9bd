// Reads the list of a Keelson cluster's own problems for an examination. Other clusters have none.
import { builtinRef, type Scope, type Unknown } from "@keelson/findings";
import type { ClusterProblem, ProblemList } from "@keelson/findings/problems";
import { historyPath } from "@keelson/history/client";
import type { Requests } from "./requests.ts";

/** The cluster's own problems, and what is not known of them. */
export type ClusterState = {
  readonly problems: readonly ClusterProblem[];
  readonly unknown: readonly Unknown[];
  /** Without one, every read of an object would only run into its time limit. */
  readonly hasQuorum: boolean;
};

/** That of a cluster without a list, of a user who may not read it, and of a saved state. */
export const unlistedCluster: ClusterState = { problems: [], unknown: [], hasQuorum: true };

export async function readClusterState(requests: Requests): Promise<ClusterState> {
  const answer = await requests.json(historyPath("problems", {}));
  if (!answer.ok && (answer.status === 403 || answer.status === 404)) return unlistedCluster;
  const unread = { problems: [], unknown: [`the cluster's own problems cannot be read`] };
  const { problems = [], unknown = [] } = answer.ok ? (answer.body as Partial<ProblemList>) : unread;
  return {
    problems,
    unknown: unknown.map((text) => ({ reason: "Unreadable", ref: builtinRef("nodes", "", ""), text })),
    hasQuorum: !problems.some(({ check }) => check === "Quorum"),
  };
}

/** Whether a problem of the cluster is also one of the scope. */
export function isInScope({ machines }: ClusterProblem, scope: Scope): boolean {
  if (scope.type === "all") return true;
  return scope.type === "object" && scope.ref.resource === "nodes" && machines.includes(scope.ref.name);
}
