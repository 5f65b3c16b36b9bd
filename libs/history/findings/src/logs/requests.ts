// Chooses the logs that are worth a second run of the model.
import { fieldAt, numberAt, objectsAt, textAt } from "@keelson/api";
import { Cluster } from "../cluster/cluster.ts";
import { type Found, isResource, type ObjectRef } from "../cluster/object-ref.ts";
import { containerStatusesOf, isFinished, isPodHealthy } from "../cluster/pods.ts";
import { backendsOfRoute } from "../cluster/routes.ts";
import { podsOf, templatePathOf, topWorkloadsIn } from "../cluster/workloads.ts";
import type { Diagnosis, Finding } from "../finding.ts";
import type { Input, LogRequest, Scope } from "../input.ts";
import { logBytesMax, logLinesMax, logsMax } from "../limits.ts";
import { callsOf } from "../needs/calls.ts";
import { readyWorkloadsBehind } from "../needs/traffic.ts";

/**
 * The logs to read after a run without them, the most useful first: those of failing containers, of the workloads that
 * findings name, and then one of each ready workload that the scope has or calls. Their number and size are bounded.
 */
export function logsWorthReading(input: Input, scope: Scope, diagnosis: Diagnosis): readonly LogRequest[] {
  return wantedLogs(input, scope, { diagnosis, tried: [] }).slice(0, logsMax);
}

/** All the logs that are worth reading and were not `tried`, in that order. A caller must report those that it leaves out. */
export function wantedLogs(
  input: Input,
  scope: Scope,
  { diagnosis: { findings }, tried }: { readonly diagnosis: Diagnosis; readonly tried: readonly LogRequest[] },
): readonly LogRequest[] {
  // A call that fails for no visible reason is compared with those of the other workloads.
  const compared = findings.filter(({ reason }) => reason === "CallsFail");
  if (tried.length > 0 && compared.length === 0) return [];
  const cluster = new Cluster(input);
  const named = findings.flatMap(({ ref }) => workloadsAt(cluster, ref));
  const namespace = scope.type === "namespace" ? scope.namespace : "";
  const workloads = new Set([
    ...named,
    ...(scope.type === "object" ? workloadsAt(cluster, scope.ref) : topWorkloadsIn(cluster, namespace)),
    ...compared.flatMap(({ ref }) => topWorkloadsIn(cluster, ref.namespace)),
  ]);
  const requests = findings.flatMap((finding) => failureLogs(cluster, finding));
  for (const workload of workloads) {
    requests.push(...readyLogs(cluster, workload));
    if (scope.type === "all") continue;
    for (const { service } of callsOf({ cluster }, workload))
      for (const callee of readyWorkloadsBehind({ cluster }, cluster.peek(service))) workloads.add(callee);
  }
  const keyOf = (one: LogRequest): string => [one.namespace, one.pod, one.container, one.isPrevious].join();
  const distinct = new Map(requests.map((one) => [keyOf(one), one]));
  for (const one of tried) distinct.delete(keyOf(one));
  return [...distinct.values()];
}

/** The workloads that an object is, or leads to. */
function workloadsAt(cluster: Cluster, ref: ObjectRef): readonly Found[] {
  const found = cluster.peek(ref);
  if (found === undefined) return [];
  if (templatePathOf(ref) !== undefined) return [ref.resource === "pods" ? found : cluster.workloadOf(found)];
  const services = isResource(ref, "services")
    ? [found]
    : backendsOfRoute(found).map(({ service }) => cluster.peek(service));
  return services.flatMap((service) => readyWorkloadsBehind({ cluster }, service));
}

function failureLogs(cluster: Cluster, { ref, facts: { container, failure } }: Finding): readonly LogRequest[] {
  const status = containerStatusesOf(cluster.peek(ref)?.object).find((one) => textAt(one, "name") === container);
  if (container === undefined || failure === undefined || status === undefined) return [];
  const hasPrevious = fieldAt(status, "lastState", "terminated") !== undefined;
  return [...(hasPrevious ? [request(ref, container, true)] : []), request(ref, container, false)];
}

/** The log of the main container of one ready pod. That is the one which kubectl shows by default. */
function readyLogs(cluster: Cluster, workload: Found): readonly LogRequest[] {
  const restartsOf = ({ object }: Found): number => numberAt(containerStatusesOf(object).at(-1), "restartCount") ?? 0;
  const [pod] = podsOf(cluster, workload)
    .filter(({ object }) => isPodHealthy(object) && !isFinished(object))
    .sort((a, b) => restartsOf(b) - restartsOf(a));
  if (pod === undefined) return [];
  const chosen = textAt(pod.object, "metadata", "annotations", "kubectl.kubernetes.io/default-container");
  return [request(pod.ref, chosen || textAt(objectsAt(pod.object, "spec", "containers")[0], "name"), false)];
}

function request({ namespace, name }: ObjectRef, container: string, isPrevious: boolean): LogRequest {
  return { namespace, pod: name, container, isPrevious, tailLines: logLinesMax, limitBytes: logBytesMax };
}
