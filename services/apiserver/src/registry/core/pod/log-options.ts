// Validates the query of `pods/log` before a kubelet or the log store is asked.
import { type FailureStatus, invalid, Problems } from "@keelson/api";
import { first, type Query } from "@keelson/rest";

const minima = { limitBytes: 1, sinceSeconds: 1, tailLines: 0 };

export function checkLogOptions(query: Query, podName: string): FailureStatus | undefined {
  const problems = new Problems();
  for (const [name, least] of Object.entries(minima)) {
    const value = Number(first(query, name) || least);
    if (value < least) problems.at(name).invalid(value, `must be greater than ${least === 0 ? "or equal to " : ""}0`);
  }
  if (first(query, "sinceSeconds") !== "" && first(query, "sinceTime") !== "")
    problems.at("sinceTime").forbidden("at most one of `sinceTime` or `sinceSeconds` may be specified");
  // Upstream serves a single stream only with an alpha feature gate.
  if (first(query, "stream") !== "") problems.at("stream").forbidden("may not be specified");
  return problems.found.length === 0
    ? undefined
    : invalid({ group: "", kind: "PodLogOptions" }, podName, problems.found);
}
