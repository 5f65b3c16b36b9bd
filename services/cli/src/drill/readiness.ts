// Decides from a survey whether a cluster can afford to lose a leader. A drill asks before each kill and after it.
import { type ElectedKind, electedKinds, type ProcessSurvey } from "@keelson/machine";
import { leaderAmong, processLabel } from "./control-plane.ts";
import { storeMembersMin } from "./limits.ts";

/**
 * Returns the reasons not to kill a leader of these components now. Every store member must have reached `revisionMin`: one that is cut off from its
 * peers still answers, and its supervisor takes it for ready until the next probe.
 */
export function obstaclesIn(
  survey: ProcessSurvey,
  components: readonly ElectedKind[],
  revisionMin = 0,
): readonly string[] {
  if (survey.problems.length > 0) return survey.problems;
  const members = survey.processes.filter(({ kind }) => kind === "store").length;
  if (components.includes("store") && members < storeMembersMin)
    return [`the store needs ${storeMembersMin} members to survive the loss of one, and has ${members}`];
  const unhealthy = survey.processes.flatMap((one) => {
    const isElected = electedKinds.some((kind) => kind === one.kind);
    if (!isElected && one.kind !== "apiserver") return [];
    if (one.pid === undefined) return [`${processLabel(one)} is down`];
    if (!one.ready || (isElected && one.role === "")) return [`${processLabel(one)} is not ready`];
    const isBehind = one.kind === "store" && (one.revision ?? 0) < revisionMin;
    return isBehind ? [`${processLabel(one)} has not reached revision ${revisionMin}`] : [];
  });
  const leaderless = electedKinds.filter((kind) => leaderAmong(survey, kind) === undefined);
  return [...unhealthy, ...leaderless.map((kind) => `no single ${kind} leads`)];
}
