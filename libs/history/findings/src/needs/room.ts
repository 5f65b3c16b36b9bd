// A pod needs room on the nodes that are open to it: resources, host ports, and the right neighbors. The scheduler's
// message says which ran out, so the pods of other namespaces need not be read.
import {
  compareQuantity,
  formatQuantity,
  formatSelector,
  type JsonObject,
  type KubeObject,
  type LabelSelector,
  objectAt,
  objectsAt,
  quantityOf,
  selectorOf,
  textAt,
  zeroQuantity,
} from "@keelson/api";
import { usageOf } from "@keelson/admission";
import { counted } from "@keelson/base";
import type { Found } from "../cluster/object-ref.ts";
import { containerPath, containersOf, declaredPortsOf } from "../cluster/pods.ts";
import { templateField } from "../cluster/workloads.ts";
import type { Reason } from "../reasons.ts";
import type { Problem } from "../rule.ts";
import { listed } from "../text.ts";

/** A pod, the nodes that are open to it, and the scheduler's message. */
export type Attempt = { readonly pod: JsonObject; readonly nodes: readonly Found[]; readonly message: string };

const required = "requiredDuringSchedulingIgnoredDuringExecution";

/** What a workload's pod lacks on the nodes that came closest to fitting. */
export function roomProblems(workload: Found, attempt: Attempt): readonly Problem[] {
  const [message = ""] = attempt.message.split(/preemption:/i);
  const lacking = [...message.matchAll(/Insufficient ([\w./-]*\w)/g)].map(([, resource = ""]) => resource);
  const shortages = lacking.map((resource) => shortageOf(workload, attempt, resource));
  const oversized = shortages.filter(({ isOversized }) => isOversized);
  if (oversized.length > 0) return oversized.map(({ problem }) => problem);
  // The filters about neighbors run last, so a node that one of them rejected had room for everything else.
  const conflict = neighborProblem(workload, { ...attempt, message });
  if (conflict !== undefined) return [conflict];
  if (shortages.length > 0) return shortages.map(({ problem }) => problem);
  const { ref } = workload;
  if (message.includes("Too many pods")) {
    const summary = "finds every node that it can use at its limit of pods";
    return [{ ref, reason: "InsufficientResource", part: "pods", summary, next: ["describe", "nodes"] }];
  }
  if (!message.includes("free ports")) return [];
  const ports = listed(declaredPortsOf(attempt.pod).flatMap((port) => textAt(port, "hostPort") || []));
  const summary = `asks for the host port ${ports}, which is taken on every node that it can use`;
  return [{ ref, reason: "HostPortConflict", summary, field: templateField(workload, "containers", ports) }];
}

const reasonsByResource: ReadonlyMap<string, Reason> = new Map([
  ["cpu", "InsufficientCpu"],
  ["memory", "InsufficientMemory"],
]);

function shortageOf(workload: Found, { pod, nodes }: Attempt, resource: string) {
  const usage = usageOf({ group: "", resource: "pods" }, pod as KubeObject, 0);
  const request = usage.get(`requests.${resource}`) ?? zeroQuantity;
  const amountAt = (object: JsonObject, ...path: string[]) => quantityOf(textAt(object, ...path, resource) || "0");
  const [largest = zeroQuantity] = nodes
    .map((node) => amountAt(node.object, "status", "allocatable"))
    .sort((a, b) => compareQuantity(b, a));
  const [greediest] = containersOf(pod).toSorted((a, b) =>
    compareQuantity(amountAt(b, "resources", "requests"), amountAt(a, "resources", "requests")),
  );
  const isOversized = compareQuantity(request, largest) > 0;
  const path = `${containerPath(pod, textAt(greediest, "name"))}.resources.requests.${resource}`;
  const limit = isOversized
    ? `and the largest node that it can use has ${formatQuantity(largest)}`
    : `which is not free on the ${counted(nodes.length, "node")} that it can use`;
  const problem: Problem = {
    ref: workload.ref,
    reason: reasonsByResource.get(resource) ?? "InsufficientResource",
    part: resource,
    summary: `requests ${formatQuantity(request)} of ${resource} for each pod, ${limit}`,
    field: templateField(workload, path, textAt(greediest, "resources", "requests", resource)),
    next: ["describe", "nodes"],
  };
  return { isOversized, problem };
}

function neighborProblem(workload: Found, { pod, message }: Attempt): Problem | undefined {
  const problem = (reason: Reason, path: string, describe: (rule: string) => string): Problem => {
    const rules = objectsAt(pod, "spec", ...path.split("."))
      .filter((rule) => textAt(rule, "whenUnsatisfiable") !== "ScheduleAnyway")
      .map((rule) => {
        const selector = formatSelector(selectorOf(objectAt(rule, "labelSelector") as LabelSelector));
        return `${selector} by ${textAt(rule, "topologyKey")}`;
      });
    const field = templateField(workload, path, listed(rules));
    return { ref: workload.ref, reason, summary: describe(field.value), field, next: ["get", "pods", "-o", "wide"] };
  };
  if (message.includes("match pod anti-affinity"))
    return problem(
      "PodAntiAffinityConflict",
      `affinity.podAntiAffinity.${required}`,
      (rule) => `must keep away from pods with ${rule}, and no node is left`,
    );
  if (message.includes("existing pods anti-affinity")) {
    const summary = "has labels that the anti-affinity of running pods keeps off every node";
    return { ref: workload.ref, reason: "PodAntiAffinityConflict", summary };
  }
  if (message.includes("match pod affinity"))
    return problem(
      "PodAffinityConflict",
      `affinity.podAffinity.${required}`,
      (rule) => `must run beside pods with ${rule}, and no node that it can use has one`,
    );
  if (!message.includes("topology spread")) return undefined;
  const obstacle = message.includes("missing required label") ? "nodes lack that label" : "no node keeps the balance";
  return problem(
    "TopologySpreadConflict",
    "topologySpreadConstraints",
    (rule) => `must spread pods with ${rule}, and ${obstacle}`,
  );
}
