// The restart rule `RestartAllContainers`: all containers of a pod start again, init containers first, in the same sandbox.
// It is derived from the runtime's state alone, so a kubelet that restarts meanwhile carries on.
//
// The *trigger* is the last run whose exit matched such a rule. The restart has begun once the pod's first container has a
// run that was created after that exit. All earlier runs are *superseded*, and are presented to the planner like the runs
// of a lost sandbox, which it already starts again in order and with the usual backoff.
import { type Container, isTerminating, type Pod } from "@keelson/api";
import type { PodMemory } from "./memory.ts";
import { initContainers, isTerminalPhase, mainContainers, matchingRule, restartsAfter } from "./pod-spec.ts";
import { currentSandbox, newestContainer, type RuntimeContainer, type RuntimePod } from "./runtime-view.ts";

type Known = { readonly pod: Pod; readonly runtime: RuntimePod; readonly memory: PodMemory };

export type RestartOfAll = {
  /** The IDs of the superseded runs. */
  readonly superseded: ReadonlySet<string>;
  /** The runs from which all this is derived, and which must therefore not be removed. */
  readonly evidence: readonly RuntimeContainer[];
  readonly hasBegun: boolean;
};

/** Returns `known` as the planner should see it, with the latest restart of all containers if there has been one. */
export function withRestartOfAll<T extends Known>(known: T): T & { readonly restartOfAll?: RestartOfAll } {
  const restartOfAll = restartOf(known);
  if (restartOfAll === undefined) return known;
  const { runtime, memory } = known;
  const { superseded } = restartOfAll;
  const containers = runtime.containers.map((run) => (superseded.has(run.id) ? { ...run, sandboxId: "" } : run));
  // The trigger ended by itself, so that its exit counts towards its backoff.
  const stopped = [...superseded].filter((id) => id !== restartOfAll.evidence[0]?.id);
  const restarting = new Set([...memory.restarting, ...stopped]);
  return { ...known, runtime: { ...runtime, containers }, memory: { ...memory, restarting }, restartOfAll };
}

function restartOf({ pod, runtime, memory }: Known): RestartOfAll | undefined {
  const specs = [...initContainers(pod), ...mainContainers(pod)];
  if (!specs.some(({ restartPolicyRules }) => restartPolicyRules !== undefined)) return undefined;
  if (isTerminating(pod) || isTerminalPhase(pod.status?.phase) || memory.verdict !== undefined) return undefined;
  const sandboxId = currentSandbox(runtime)?.id;
  const runs = runtime.containers
    .filter((run) => run.sandboxId === sandboxId && specs.some(({ name }) => name === run.name))
    .sort((a, b) => a.createdMs - b.createdMs);
  const isTrigger = ({ name, phase, exitCode }: RuntimeContainer): boolean =>
    phase === "exited" &&
    specs.some((spec) => spec.name === name && matchingRule(spec, exitCode)?.action === "RestartAllContainers");
  const triggers = runs.filter(isTrigger).sort((a, b) => b.finishedMs - a.finishedMs);
  // The sidecars of a pod that has finished are stopped, and their exit codes must not start it again.
  const final = finalRuns(pod, runtime);
  const isInTime = ({ finishedMs }: RuntimeContainer): boolean => final.some((run) => finishedMs < run.finishedMs);
  const earlier = restartAfter(triggers.find(isInTime), runs, specs[0]?.name);
  const hasFinished = final.length > 0 && !final.some(({ id }) => earlier?.superseded.has(id));
  return hasFinished ? earlier : restartAfter(triggers[0], runs, specs[0]?.name);
}

/** The runs that end the pod unless they are superseded: a failed init container, or all main containers. Otherwise none. */
function finalRuns(pod: Pod, runtime: RuntimePod): readonly RuntimeContainer[] {
  const finalRun = (container: Container): readonly RuntimeContainer[] => {
    const run = newestContainer(runtime, container.name);
    return run?.phase === "exited" && !restartsAfter(pod, container, run.exitCode) ? [run] : [];
  };
  const failedInit = initContainers(pod)
    .flatMap(finalRun)
    .filter(({ exitCode }) => exitCode !== 0);
  if (failedInit.length > 0) return failedInit;
  const main = mainContainers(pod).flatMap(finalRun);
  return main.length === mainContainers(pod).length ? main : [];
}

/** `runs` are in the order of their creation. */
function restartAfter(
  trigger: RuntimeContainer | undefined,
  runs: readonly RuntimeContainer[],
  firstContainer: string | undefined,
): RestartOfAll | undefined {
  if (trigger === undefined) return undefined;
  const first = runs.find(
    ({ name, createdMs }) =>
      name === firstContainer && createdMs >= trigger.finishedMs && createdMs > trigger.createdMs,
  );
  const superseded = runs.filter(({ createdMs }) => first === undefined || createdMs < first.createdMs);
  return {
    superseded: new Set(superseded.map(({ id }) => id)),
    evidence: first === undefined ? [trigger] : [trigger, first],
    hasBegun: first !== undefined,
  };
}
