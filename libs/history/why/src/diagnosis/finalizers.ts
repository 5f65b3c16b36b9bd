// Why a finalizer is not removed. If a controller added it, the question is what became of that controller.
import { isTerminating, type JsonObject, listAt, objectAt } from "@keelson/api";
import { accountOf, replicasOf } from "@keelson/findings";
import { builtinRef, type Found, type ObjectRef } from "@keelson/history";
import { isDeletion } from "./edits.ts";
import { type Dependency, stepsOf } from "./steps.ts";
import { findCause, requestOf, type DiagnosisContext } from "./counterfactual.ts";
import { causedBy, noVerdict, type Verdict } from "./verdict.ts";
import type { WhatIf } from "./what-if.ts";
import { isScale } from "./workload.ts";

const controllerResources = ["deployments.apps", "statefulsets.apps"];

export type FinalizerCase = {
  readonly verdict: Verdict;
  /** The workloads that run as the ServiceAccount which added the finalizer. */
  readonly controllers: readonly Found[];
};

export async function whyFinalizerStays(
  context: DiagnosisContext,
  ref: ObjectRef,
  finalizer: string,
): Promise<FinalizerCase> {
  const has = (object: JsonObject | undefined): boolean => listAt(object, "metadata", "finalizers").includes(finalizer);
  const lead = { weight: 5, reason: "configuration", text: `it added the finalizer ${finalizer}` } as const;
  const [step] = await stepsOf(context.reader, [
    { ref, weigh: (_, { before, after }) => (has(after) && !has(before) ? lead : undefined) },
  ]);
  // The cluster's own finalizers are added to everything of a kind, also on a user's request.
  if (step === undefined || step.change.row.isByComponent || builtIn.test(finalizer))
    return { verdict: noVerdict, controllers: [] };
  const [, namespace, name = ""] = /^system:serviceaccount:([^:]+):(.+)$/.exec(step.change.row.user) ?? [];
  if (namespace === undefined)
    return {
      verdict: causedBy(await requestOf(context.reader, step), { kind: "field", text: lead.text }),
      controllers: [],
    };
  const account = builtinRef("serviceaccounts", namespace, name);
  const controllers = await controllersOf(context.present, account);
  if (controllers.length > 0) return { verdict: noVerdict, controllers };
  const verdict = await findCause(context, {
    healthy: undefined,
    dependencies: controllerResources.map((resource) => stopping(resource, account)),
    passes: async (state) => (await controllersOf(state, account)).length > 0,
    kind: "reference",
    outcome: "the controller that added the finalizer still runs",
  });
  return { verdict, controllers };
}

const builtIn = /^(?:kubernetes\.io\/|orphan$|foregroundDeletion$)/;

async function controllersOf(state: WhatIf, account: ObjectRef): Promise<readonly Found[]> {
  const lists = await Promise.all(controllerResources.map((resource) => state.list(resource, account.namespace)));
  return lists
    .flat()
    .filter(({ object }) => runsAs(object, account) && !isTerminating(object) && replicasOf(object) > 0);
}

function runsAs(workload: JsonObject | undefined, account: ObjectRef): boolean {
  return accountOf(objectAt(workload, "spec", "template")).name === account.name;
}

function stopping(resource: string, account: ObjectRef): Dependency {
  const lead = { weight: 6, reason: "scale", text: "it stopped the controller" } as const;
  return {
    ref: builtinRef(resource, account.namespace, ""),
    weigh: (edit, { before }) => ((isDeletion(edit) || isScale(edit)) && runsAs(before, account) ? lead : undefined),
  };
}
