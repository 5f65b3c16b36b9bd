// Why a Service has no ready endpoints.
import { hasLabels, type Labels } from "@keelson/api";
import { objectAt } from "../json.ts";
import { relatedObjectsMax } from "../limits.ts";
import { builtinRef } from "../object-ref.ts";
import { isPodHealthy, podProblems } from "./related.ts";
import { wait, type WaitRule, whoSet } from "./wait.ts";

export const serviceWaits: WaitRule = async (context, found) => {
  const { reader } = context;
  const selector = objectAt(found.object, "spec", "selector") as Labels;
  const allPods = builtinRef("pods", found.ref.namespace, "");
  if (Object.keys(selector).length === 0 || !(await reader.mayRead(allPods))) return [];
  const listed = await reader.list(allPods, relatedObjectsMax);
  const pods = listed.filter(({ object }) => hasLabels(objectAt(object, "metadata", "labels") as Labels, selector));
  // Pods beyond the limit may be ready.
  if (listed.length === relatedObjectsMax || pods.some(({ object }) => isPodHealthy(object))) return [];
  if (pods.length > 0) return [wait(found.ref, "has no ready pod", { waits: await podProblems(context, pods) })];
  return [wait(found.ref, "selects no pod", { change: await whoSet(reader, found, ["spec", "selector"]) })];
};
