// Grades what `keelson why` would newly find. The model says what is wrong; these rules only say how much that matters.
import { objectKey, objectsAt, textAt } from "@keelson/api";
import { isReady } from "@keelson/controllers";
import { type Finding, isProblem, type Reason } from "@keelson/findings";
import { withoutPreemption } from "../../findings/pods.ts";
import type { Moment } from "../moment.ts";
import { isOfLostNode, onlyCauses } from "../new-findings.ts";
import type { Context, Difference, NewFinding, Rule } from "../rule.ts";

/** With these, a workload's pods may be ready and still fail their requests. */
const failingCalls: ReadonlySet<Reason> = new Set<Reason>([
  "AddressMismatch",
  "CallsBrokenService",
  "DnsFailure",
  "NoOperator",
  "PermissionDenied",
  "TrafficDenied",
]);

/** These carry requests for others. */
const frontKinds = /^(?:Service|Ingress|Gateway|[A-Z]+Route)$/;
/** These carry requests of the API server, so even a new one breaks what worked. */
const extensionKinds = /^(?:\w+WebhookConfiguration|APIService|CustomResourceDefinition)$/;

/** Returns a finding in words, with its root cause. */
export function findingText({ finding, chain }: NewFinding): string {
  const root = chain.at(-1) ?? finding;
  const words = root.detail || (chain.find(({ reason }) => reason === "Unschedulable")?.detail ?? "");
  const detail = words === "" ? "" : `: ${withoutPreemption(words)}`;
  const summary =
    finding.ref.resource === "pods" && finding.owner.resource !== "pods"
      ? `has a pod that ${finding.summary}`
      : finding.summary;
  if (root === finding) return summary + detail;
  // The names of new pods are random.
  const isOwn = root.owner.name === finding.owner.name && root.owner.resource === finding.owner.resource;
  const subject = root.ref.resource === "pods" ? `a pod${isOwn ? "" : ` of ${root.owner.name}`}` : root.object;
  return `${summary}, because ${subject} ${root.summary}${detail}`;
}

/** The loss of a node is the question that the plan was asked. The rules of nodes and pods grade it. */
function isPremise({ ref, finding, chain }: Difference<"finding">, { simulation }: Context): boolean {
  const all = new Map(chain.map((one) => [one.id, one]));
  return ref.kind === "DaemonSet"
    ? chain.some((one) => isOfLostNode(simulation, one, all))
    : isOfLostNode(simulation, finding, all);
}

/** A Service still answers where it did, if the trouble is with a new port, or with stray pods beside its own. */
function leavesServiceWorking({ ref, reason, field, facts }: Finding, before: Moment): boolean {
  if (reason !== "PortNotServed" && reason !== "ProtocolMismatch") return false;
  const ports = objectsAt(before.get("services", ref.namespace, ref.name), "spec", "ports");
  return field?.path === "spec.selector" || !ports.some((port) => textAt(port, "port") === facts.port);
}

function stopsWorking({ ref, finding, chain }: Difference<"finding">, { before, workloadOf }: Context): boolean {
  if (finding.severity !== "failing" || chain.some((one) => leavesServiceWorking(one, before))) return false;
  if (extensionKinds.test(ref.kind)) return true;
  if (
    before.state.of({ group: finding.owner.group, kind: ref.kind }).get(objectKey(ref.namespace, ref.name)) ===
    undefined
  )
    return false;
  const workload = workloadOf(ref);
  if (frontKinds.test(ref.kind)) return true;
  if (chain.some(({ reason }) => failingCalls.has(reason))) return true;
  return workload !== undefined && workload.before.some(isReady) && !workload.after.some(isReady);
}

/** An operator may add the pods of a new Service, and until then nothing that worked has stopped. */
export function isNewEmptyService({ ref, finding }: Difference<"finding">, { before }: Context): boolean {
  return finding.reason === "SelectsNoPod" && before.get(ref.resource, ref.namespace, ref.name) === undefined;
}

/** A further cause of what was failing already is left to be not known, and so is what still makes progress at rest. */
function isLasting(difference: Difference<"finding">, context: Context): boolean {
  if (onlyCauses.has(difference.finding.reason) && difference.finding.effects.length > 0) return false;
  return (
    isProblem(difference.finding) &&
    !difference.isTemporary &&
    !isPremise(difference, context) &&
    !isNewEmptyService(difference, context)
  );
}

/** The rules about new findings. */
export const findingRules: readonly Rule[] = [
  {
    name: "stops-working",
    grade: "outage",
    type: "finding",
    claim: (one, context) => isLasting(one, context) && stopsWorking(one, context) && findingText(one),
  },
  {
    name: "new-problem",
    grade: "degraded",
    type: "finding",
    claim: (one, context) => isLasting(one, context) && !stopsWorking(one, context) && findingText(one),
  },
  {
    name: "interrupted",
    grade: "brief-gap",
    type: "finding",
    claim: (one) => one.isTemporary && `until new pods are ready, ${one.finding.summary}`,
  },
  {
    name: "on-lost-node",
    grade: "harmless",
    isProof: true,
    type: "finding",
    claim: (one, context) =>
      isPremise(one, context) && (one.ref.kind === "Node" ? "is lost" : "has pods on the lost nodes"),
  },
  {
    name: "service-without-pods",
    grade: "unknown",
    type: "finding",
    claim: (one, context) => isNewEmptyService(one, context) && `is new, and ${findingText(one)}`,
  },
];
