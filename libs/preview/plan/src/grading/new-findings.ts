// Asks the model behind `keelson why` about the copy: what it finds during and after a change, less what it found before.
import { type JsonObject, listAt, resourceId, resources, stringAt } from "@keelson/api";
import {
  builtinRef,
  diagnose,
  type Input,
  type Finding,
  type Found,
  isProblem,
  type ObjectRef as ModelRef,
  type Reason,
  type Unknown,
  type Unreadable,
} from "@keelson/findings";
import { withField } from "@keelson/history";
import { unreduced } from "../cluster/reduce.ts";
import { uncopiedResources } from "../cluster/snapshot.ts";
import type { Workload } from "../findings/workloads.ts";
import { idOf, refOf } from "../names.ts";
import type { ObjectRef } from "../report.ts";
import type { State } from "../simulation/object-log.ts";
import type { Simulation } from "../simulation/simulate.ts";
import type { Difference } from "./rule.ts";

/** The object of such a finding does not suffer from it: it is missing, or stands in the way of another. */
export const onlyCauses: ReadonlySet<Reason> = new Set<Reason>([
  "NotFound",
  "KeyNotFound",
  "QuotaExceeded",
  "LimitRangeViolated",
  "PodSecurityViolated",
  "PolicyDenied",
  "WebhookDenied",
]);

/** Returns a difference for each new finding that is not just the cause of another about the same workload or object. */
export function newFindings(simulation: Simulation, workloads: ReadonlyMap<string, Workload>): readonly Difference[] {
  const { findings: after, doubts } = problemsIn(simulation, simulation.after.state);
  const during = simulation.during.map((state) => problemsIn(simulation, state).findings);
  // Most changes leave nothing wrong, and need no second look.
  const isPlain =
    doubts.size === 0 &&
    [after, ...during].every((found) => found.values().every((one) => isOfLostNode(simulation, one, found)));
  const { findings: before, doubts: earlierDoubts } = isPlain
    ? noProblems
    : problemsIn(simulation, simulation.before.state);
  const newDoubts = [...doubts]
    .filter(([id]) => !earlierDoubts.has(id))
    .map(([, { ref, text }]): Difference => ({ type: "doubt", ref: reportRef(simulation, ref), text }));
  const failingAnyway = new Set(
    [...workloads].flatMap(([id, workload]) =>
      workload.after.some(({ metadata }) => simulation.assumedFailing.has(metadata.uid ?? "")) ? id : [],
    ),
  );
  const isNew = (finding: Finding): boolean => {
    const earlier = before.get(finding.id);
    const isWorse = earlier === undefined || (earlier.severity !== "failing" && finding.severity === "failing");
    return isWorse && finding.severity !== "intended" && !failingAnyway.has(idOf(reportRef(simulation, finding.owner)));
  };
  const lasting = differencesIn(simulation, after, isNew, false);
  const gaps = new Set(simulation.gaps.map(({ service }) => idOf(refOf(resources.services, service))));
  // Pods come and go in every rollout. Of a passing state, only what follows from a Service without endpoints matters.
  const temporary = during
    .flatMap((found) =>
      differencesIn(simulation, found, (one) => isNew(one) && isProblem(one) && !after.has(one.id), true),
    )
    .filter(
      ({ ref, chain }) => !gaps.has(idOf(ref)) && chain.some((one) => gaps.has(idOf(reportRef(simulation, one.ref)))),
    );
  return [...lasting, ...temporary, ...newDoubts];
}

/** Returns whether a finding only says that a node is lost, or that a pod on it cannot be seen to stop. */
export function isOfLostNode(
  simulation: Simulation,
  { ref, reason, causes }: Finding,
  all: ReadonlyMap<string, Finding>,
): boolean {
  const isLost = (one: ModelRef | undefined): boolean =>
    one?.resource === "nodes" && simulation.scenario.lostNodes.has(one.name);
  return (
    isLost(ref) ||
    (ref.resource === "pods" && reason === "Terminating" && causes.some((id) => isLost(all.get(id)?.ref)))
  );
}

function differencesIn(
  simulation: Simulation,
  all: ReadonlyMap<string, Finding>,
  isNew: (finding: Finding) => boolean,
  isTemporary: boolean,
): readonly Difference<"finding">[] {
  const news = new Map([...all].filter(([, finding]) => isNew(finding)));
  const isToldByEffect = ({ effects, owner, reason }: Finding): boolean =>
    effects.some((id) => {
      const effect = news.get(id);
      return effect !== undefined && (onlyCauses.has(reason) || isSameObject(effect.owner, owner));
    });
  const chainOf = (finding: Finding): readonly Finding[] => {
    const cause = all.get(finding.causes.find((id) => news.has(id)) ?? finding.causes[0] ?? "");
    return cause === undefined ? [finding] : [finding, ...chainOf(cause)];
  };
  return [...news.values()]
    .filter((finding) => !isToldByEffect(finding))
    .map((finding) => ({
      type: "finding",
      ref: reportRef(simulation, finding.owner),
      finding,
      chain: chainOf(finding),
      isTemporary,
    }));
}

function isSameObject(a: ModelRef, b: ModelRef): boolean {
  return a.name === b.name && a.namespace === b.namespace && a.resource === b.resource && a.group === b.group;
}

/** Returns the report's reference to an object that the model names. */
export function reportRef({ scenario }: Simulation, ref: ModelRef): ObjectRef {
  const resource = resourceId(ref);
  const kind = scenario.snapshot.collections.get(resource)?.type.kind ?? resource;
  return { resource, kind, namespace: ref.namespace, name: ref.name };
}

type Problems = { readonly findings: ReadonlyMap<string, Finding>; readonly doubts: ReadonlyMap<string, Unknown> };

const noProblems: Problems = { findings: new Map(), doubts: new Map() };

/** Every state is judged at the same time, so that nothing is new only because the virtual clock has run. */
function problemsIn(simulation: Simulation, state: State): Problems {
  const { collections, unlisted, namespaces, secretNamespaces } = simulation.scenario.snapshot;
  const objects: Found[] = [];
  const unreadable: Unreadable[] = uncopiedResources.map(({ group, resource }) => ({
    read: { group, resource, namespace: "", name: "" },
    reason: "it is not copied",
  }));
  for (const [id, { type }] of collections) {
    const { group, resource } = type;
    const failure = unlisted.get(id);
    if (failure !== undefined)
      unreadable.push({ read: { group, resource, namespace: "", name: "" }, reason: failure.message });
    for (const object of state.of(type).values()) {
      const ref = { group, resource, namespace: object.metadata.namespace ?? "", name: object.metadata.name ?? "" };
      objects.push({
        ref,
        object: id === "services" ? withAddress(object as JsonObject) : unreduced(id, object as JsonObject),
      });
      if (id === "secrets" && !("data" in object)) unreadable.push({ read: ref, reason: "its keys were not read" });
    }
  }
  const isPartial = namespaces !== undefined || secretNamespaces.length > 0;
  const reads = [...collections].flatMap(([id, { type }]) => {
    const own =
      id === "secrets" && unlisted.has(id)
        ? secretNamespaces
        : unlisted.has(id)
          ? []
          : (type.namespaced && namespaces) || [""];
    return own.map((namespace) => ({ group: type.group, resource: type.resource, namespace, name: "" }));
  });
  const knownServices = [...simulation.before.state.of(resources.services).values()].map(({ metadata }) =>
    builtinRef("services", metadata.namespace ?? "", metadata.name ?? ""),
  );
  const input: Input = {
    objects,
    reads: isPartial ? reads : "everything",
    unreadable,
    knownServices,
    hasHistory: true,
    nowMs: simulation.endMs,
  };
  const { findings, unknown } = diagnose(input, { type: "all" });
  // What could not be read has a caveat of its own.
  const doubts = unknown.filter(({ reason }) => reason === "NotUnderstood");
  return {
    findings: new Map(findings.map((finding) => [finding.id, finding])),
    doubts: new Map(doubts.map((doubt) => [`${doubt.ref.namespace} ${doubt.text}`, doubt])),
  };
}

/** No cloud gives out addresses in a copy, so every load balancer is assumed to have one. */
function withAddress(service: JsonObject): JsonObject {
  const path = ["status", "loadBalancer", "ingress"];
  const isWaiting = stringAt(service, "spec", "type") === "LoadBalancer" && listAt(service, ...path).length === 0;
  return isWaiting ? withField(service, path, [{ hostname: "assumed.invalid" }]) : service;
}
