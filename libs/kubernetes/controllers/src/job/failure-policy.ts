// Evaluates a Job's podFailurePolicy against a failed pod's exit codes and conditions. The first matching rule applies,
// as upstream.
import type { Job, Pod, PodFailurePolicyRule } from "@keelson/api";

export type FailurePolicyResult =
  /** Counts towards backoffLimit. */
  | { readonly action: "Count" }
  /** Counts as a failure, and the index is not retried. */
  | { readonly action: "FailIndex" }
  /** Does not count as a failure. */
  | { readonly action: "Ignore" }
  | { readonly action: "FailJob"; readonly message: string };

export function matchFailurePolicy(job: Job, pod: Pod): FailurePolicyResult {
  for (const [index, rule] of (job.spec?.podFailurePolicy?.rules ?? []).entries()) {
    const finding = findingOf(rule, pod);
    if (finding === undefined) continue;
    if (rule.action === "Ignore" || rule.action === "FailIndex") return { action: rule.action };
    if (rule.action !== "FailJob") return { action: "Count" };
    return { action: "FailJob", message: `${finding} matching FailJob rule at index ${index}` };
  }
  return { action: "Count" };
}

/** Whether the Job replaces a pod only after it has fully terminated. */
export function waitsForTermination({ spec }: Job): boolean {
  return spec?.podReplacementPolicy === "Failed" || spec?.podFailurePolicy !== undefined;
}

/** Describes how the pod matches the rule; undefined if it does not. */
function findingOf({ onExitCodes, onPodConditions = [] }: PodFailurePolicyRule, pod: Pod): string | undefined {
  const { containerStatuses = [], initContainerStatuses = [], conditions = [] } = pod.status ?? {};
  const name = `${pod.metadata.namespace ?? ""}/${pod.metadata.name ?? ""}`;
  if (onExitCodes !== undefined) {
    const { containerName, operator, values } = onExitCodes;
    const isMeant = (code: number): boolean => code !== 0 && values.includes(code) === (operator === "In");
    const container = [...containerStatuses, ...initContainerStatuses].find(
      (one) =>
        (containerName ?? one.name) === one.name &&
        one.state?.terminated !== undefined &&
        isMeant(one.state.terminated.exitCode),
    );
    const code = container?.state?.terminated?.exitCode;
    return container && `Container ${container.name} for pod ${name} failed with exit code ${code}`;
  }
  const condition = conditions.find((one) =>
    onPodConditions.some((pattern) => pattern.type === one.type && pattern.status === one.status),
  );
  return condition && `Pod ${name} has condition ${condition.type}`;
}
