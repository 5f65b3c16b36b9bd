// The counterfactual tests for a Service that leads nowhere. Pods come and go, so its selector is tried on the
// workloads' templates.
import { controllerReference, isTerminating, type JsonValue, listAt, textAt } from "@keelson/api";
import { hasTargetPort, isFinished, replicasOf, selects, templateOf } from "@keelson/findings";
import { builtinRef, type Found, keyOfRef, type ObjectRef } from "@keelson/history";
import { isCreation, isDeletion, touches } from "./edits.ts";
import { serversMax, findingsPerObjectMax } from "./limits.ts";
import type { Dependency, Lead } from "./steps.ts";
import { findCause, type DiagnosisContext, type Test } from "./counterfactual.ts";
import { noVerdict, type Verdict } from "./verdict.ts";
import type { ExplainedFinding } from "./explained-finding.ts";
import type { WhatIf } from "./what-if.ts";
import { createdMs, inTemplate, workloadOf } from "./workload.ts";

const backendResources = ["deployments.apps", "statefulsets.apps", "daemonsets.apps", "pods"];

/** The workloads that want pods which the Service selects, and the selected pods that no controller would replace. */
export async function backendsOf(state: WhatIf, ref: ObjectRef): Promise<readonly Found[]> {
  const service = await state.get(ref);
  const lists = await Promise.all(backendResources.map((resource) => state.list(resource, ref.namespace)));
  return lists.flat().filter((found) => {
    const isOwnedPod = found.ref.resource === "pods" && controllerReference(found.object) !== undefined;
    const isWanted = !isOwnedPod && !isTerminating(found.object) && replicasOf(found.object) > 0;
    return isWanted && selects(service, templateOf(found));
  });
}

/** The pods that a Service selects and that have not finished. */
export async function selectedPods(state: WhatIf, { ref, object }: Found): Promise<readonly Found[]> {
  const pods = await state.list("pods", ref.namespace);
  return pods.filter((pod) => selects(object, pod.object) && !isFinished(pod.object));
}

/** The newest pod of each workload that a Service selects. The workload with the oldest pod comes first. */
export async function serversBehind(state: WhatIf, service: Found): Promise<readonly Found[]> {
  const pods = (await selectedPods(state, service)).toSorted((a, b) => createdMs(a) - createdMs(b));
  return [...new Map(pods.map((pod) => [keyOfRef(workloadOf(pod)), pod])).values().take(serversMax)];
}

/** The Service's selector and ports, and the labels, ports, replicas and existence of the namespace's workloads. */
export function backendDependencies(ref: ObjectRef): readonly Dependency[] {
  const own: Lead = { weight: 6, reason: "service", text: "it changed where the Service leads" };
  const other: Lead = { weight: 4, reason: "template", text: "it changed the pods behind the Service" };
  return [
    {
      ref,
      weigh: (edit) => {
        if (isCreation(edit)) return { ...own, weight: 3, text: "it created the Service", isOrigin: true };
        return touches(edit, "spec.selector", "spec.ports") ? own : undefined;
      },
    },
    ...backendResources.map((resource): Dependency => {
      const all = builtinRef(resource, ref.namespace, "");
      return {
        ref: all,
        weigh: (edit, { before, after }) => {
          if (resource === "pods" && controllerReference(before ?? after) !== undefined) return undefined;
          if (isDeletion(edit) || (touches(edit, "spec.replicas") && edit.after === 0)) return other;
          // Later edits are taken back first, and must lead to the value that an earlier one set.
          if (edit.path.length > 0 && touches(edit, "spec.replicas") && edit.before === 0)
            return { ...other, weight: 1 };
          const path = inTemplate(all, edit)?.path ?? [];
          return path[1] === "labels" || path[3] === "ports" ? other : undefined;
        },
      };
    }),
  ];
}

export function whySelectsNothing(context: DiagnosisContext, ref: ObjectRef): Promise<Verdict> {
  const passes: Test = async (state) => (await backendsOf(state, ref)).length > 0;
  return tryService(context, ref, { passes, outcome: "the selector matches a workload" });
}

export function whyPortLeadsNowhere(context: DiagnosisContext, ref: ObjectRef, port: JsonValue): Promise<Verdict> {
  const passes: Test = async (state) => {
    const ports = listAt(await state.get(ref), "spec", "ports");
    const then = ports.find((one) => textAt(one, "port") === textAt(port, "port"));
    return then === undefined || (await backendsOf(state, ref)).some((one) => hasTargetPort(templateOf(one), then));
  };
  return tryService(context, ref, { passes, outcome: "the Service sends to a port of its pods" });
}

/**
 * A container may listen on a port that it does not declare, so the model says nothing of a Service that sends to such a
 * number. It is worth a word if the two once agreed, which only the history knows.
 */
export async function portOnceServed(
  context: DiagnosisContext,
  ref: ObjectRef,
): Promise<(Verdict & Pick<ExplainedFinding, "summary" | "sinceMs">) | undefined> {
  const service = (await context.present.get(ref)) ?? {};
  const pods = await selectedPods(context.present, { ref, object: service });
  const isUnserved = (port: JsonValue): boolean => !pods.some(({ object }) => hasTargetPort(object, port));
  for (const port of pods.length === 0
    ? []
    : listAt(service, "spec", "ports").filter(isUnserved).slice(0, findingsPerObjectMax)) {
    const verdict = await whyPortLeadsNowhere(context, ref, port);
    const change = verdict.change ?? verdict.suspects[0]?.change;
    if (change === undefined || change.fields.length === 0) continue;
    const suspects = [{ change, reason: "service", text: "before it, the ports agreed", isWeak: false } as const];
    const summary = `sends to the port ${textAt(port, "targetPort")}, which its pods do not declare`;
    return { ...noVerdict, suspects, summary, sinceMs: change.atMs };
  }
  return undefined;
}

function tryService(
  context: DiagnosisContext,
  ref: ObjectRef,
  test: { passes: Test; outcome: string },
): Promise<Verdict> {
  return findCause(context, {
    healthy: undefined,
    dependencies: backendDependencies(ref),
    passes: async (state) => (await state.get(ref)) === undefined || test.passes(state),
    kind: "selector",
    outcome: test.outcome,
  });
}
