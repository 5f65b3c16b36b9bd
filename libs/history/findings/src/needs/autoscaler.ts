// A HorizontalPodAutoscaler needs its target, requests to measure against, and an API that serves its metrics.
import {
  childAt,
  conditionOf,
  type JsonObject,
  numberAt,
  objectAt,
  objectsAt,
  parseApiVersion,
  textAt,
} from "@keelson/api";
import type { Cluster } from "../cluster/cluster.ts";
import { builtinRef, type Found, type ObjectRef } from "../cluster/object-ref.ts";
import { timeAt } from "../cluster/times.ts";
import { samplePodOf, templateField, templatePathOf } from "../cluster/workloads.ts";
import { type Context, ifMissing, type Problem, problemsAt, type Rule } from "../rule.ts";
import { troubleOf } from "./conditions.ts";

const metricApis: ReadonlyMap<string, string> = new Map([
  ["Resource", "v1beta1.metrics.k8s.io"],
  ["ContainerResource", "v1beta1.metrics.k8s.io"],
  ["Pods", "v1beta1.custom.metrics.k8s.io"],
  ["Object", "v1beta1.custom.metrics.k8s.io"],
  ["External", "v1beta1.external.metrics.k8s.io"],
]);

/** The problems of an autoscaler. */
export const autoscalerProblems: Rule = (context, autoscaler) => {
  const { ref, object } = autoscaler;
  // Scaling a workload to zero is the way to switch its autoscaler off.
  if (textAt(conditionOf(object, "ScalingActive"), "reason") === "ScalingDisabled") return [];
  const trouble = troubleOf(object);
  const causes = obstaclesOf(context, autoscaler, trouble !== undefined);
  if (trouble !== undefined) return [{ ref, reason: "ConditionUnmet", ...trouble, causes }];
  if (causes.length > 0) return [{ ref, reason: "CannotScale", summary: "cannot scale its target", causes }];
  const limited = conditionOf(object, "ScalingLimited");
  const replicasMax = numberAt(object, "spec", "maxReplicas") ?? 0;
  const isCapped = textAt(limited, "status") === "True" && textAt(limited, "reason") === "TooManyReplicas";
  if (!isCapped || replicasMax === (numberAt(object, "spec", "minReplicas") ?? 1)) return [];
  const field = { ref, path: "spec.maxReplicas", value: String(replicasMax) };
  const summary = `wants more replicas than its maximum of ${replicasMax}`;
  return [
    {
      ref,
      reason: "AtMaxReplicas",
      summary,
      severity: "latent",
      field,
      sinceMs: timeAt(limited, "lastTransitionTime"),
    },
  ];
};

/** The workload that an autoscaler scales. It is undefined if that kind is not served. */
export function scaleTargetOf(cluster: Cluster, { ref, object }: Found): ObjectRef | undefined {
  const at = (field: string): string => textAt(object, "spec", "scaleTargetRef", field);
  const group = parseApiVersion(at("apiVersion"))?.group ?? "";
  return cluster.refOfKind({ group, kind: at("kind"), namespace: ref.namespace, name: at("name") });
}

/** The APIServices that serve an autoscaler's metrics. */
export function metricApisOf({ object }: Found): readonly ObjectRef[] {
  const names = objectsAt(object, "spec", "metrics").flatMap((metric) => metricApis.get(textAt(metric, "type")) ?? []);
  return [...new Set(names)].map((name) => builtinRef("apiservices.apiregistration.k8s.io", "", name));
}

function obstaclesOf(context: Context, autoscaler: Found, isFailing: boolean): readonly Problem[] {
  const { cluster } = context;
  const targetRef = scaleTargetOf(cluster, autoscaler);
  if (targetRef === undefined) return [];
  const target = cluster.get(targetRef);
  const field = { ref: autoscaler.ref, path: "spec.scaleTargetRef.name", value: targetRef.name };
  if (target === undefined) return ifMissing(context, targetRef, { field });
  const obstacles = [
    ...(templatePathOf(targetRef) === undefined ? [] : missingRequests(context, autoscaler, target)),
    // An API server may serve the metrics itself, without an APIService.
    ...metricApisOf(autoscaler).flatMap((api) => [
      ...(isFailing ? ifMissing(context, api) : []),
      ...problemsAt(context, api),
    ]),
  ];
  // Pods that do not run have no metrics.
  const own = isFailing ? context.examine(target) : [];
  return own.length > 0 ? [...obstacles, ...own] : obstacles;
}

/** A utilization is a share of the requests, so each container that is measured must have one. */
function missingRequests({ cluster }: Context, { object }: Found, target: Found): readonly Problem[] {
  const pod = samplePodOf(cluster, target);
  return objectsAt(object, "spec", "metrics").flatMap((metric): readonly Problem[] => {
    const source = childAt(metric, "resource") ?? childAt(metric, "containerResource");
    const resource = textAt(source, "name");
    const isSet = (holder: JsonObject): boolean =>
      ["requests", "limits"].some((kind) => textAt(holder, "resources", kind, resource) !== "");
    if (textAt(source, "target", "type") !== "Utilization" || isSet(objectAt(pod, "spec"))) return [];
    const lacking = objectsAt(pod, "spec", "containers")
      .filter((one) => ["", textAt(one, "name")].includes(textAt(source, "container")))
      .find((one) => !isSet(one));
    if (lacking === undefined) return [];
    const container = textAt(lacking, "name");
    const summary = `has no ${resource} request for container ${container}, which its autoscaler needs`;
    const field = templateField(target, `containers[${container}].resources.requests.${resource}`, "");
    return [{ ref: target.ref, reason: "SettingInvalid", part: `${resource} request`, summary, field }];
  });
}
