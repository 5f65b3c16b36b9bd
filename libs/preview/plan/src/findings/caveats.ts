// What a simulation could not know. A caveat is given only if it bears on this change, so that people go on reading them.
import {
  builtinKinds,
  controllerOf,
  isTerminating,
  type JsonObject,
  localPath,
  objectKey,
  type Pod,
  resourceId,
  resources,
  volumeAnnotations,
} from "@keelson/api";
import { isActive, isReady } from "@keelson/controllers";
import { type Need, startNeedsOf } from "@keelson/findings";
import { isEvictedByDrain, isRendered } from "../cluster/scenario.ts";
import { groupOf, isBuiltIn, isListed } from "../cluster/snapshot.ts";
import { templateIdOf } from "../grading/moment.ts";
import { refOf } from "../names.ts";
import type { Caveat, ObjectRef } from "../report.ts";
import { canSchedule, missingControllers } from "../simulation/control-plane.ts";
import type { Simulation } from "../simulation/simulate.ts";
import { nameOf } from "../wording.ts";
import { autoscaling } from "./autoscaling.ts";
import { about, notKnown, when } from "./caveat-phrases.ts";
import { laterEffects } from "./later-effects.ts";
import { type Appearance, appearances } from "./objects.ts";
import { wasChanging } from "./pods.ts";
import { unaskedWrites } from "./unasked-writes.ts";
import { webhooksAbout } from "./webhooks.ts";
import { type Workload, workloadOf } from "./workloads.ts";

export type Evidence = {
  readonly simulation: Simulation;
  readonly workloads: readonly Workload[];
  /** What the change writes, and the workloads whose pods it changes. */
  readonly touched: readonly ObjectRef[];
  readonly hasPending: boolean;
};

type Facts = Evidence & {
  readonly newPods: readonly Pod[];
  readonly oldPods: readonly Pod[];
  readonly appeared: readonly Appearance[];
};

export function caveats(evidence: Evidence): readonly Caveat[] {
  const { before, after } = evidence.simulation;
  const [earlier, later] = [before, after].map(({ state }) =>
    [...state.of(resources.pods).values()].filter(isActive),
  ) as [Pod[], Pod[]];
  const facts = {
    ...evidence,
    newPods: without(later, earlier),
    oldPods: without(earlier, later),
    appeared: appearances(evidence.simulation),
  };
  return [limits, unlisted, unaskedWrites, operators, pods, autoscaling, nodes, laterEffects].flatMap((find) =>
    find(facts),
  );
}

function without(all: readonly Pod[], others: readonly Pod[]): readonly Pod[] {
  const uids = new Set(others.map(({ metadata }) => metadata.uid));
  return all.filter(({ metadata }) => !uids.has(metadata.uid));
}

function limits({ simulation: { before, after }, workloads }: Facts): readonly Caveat[] {
  const moving = workloads.filter(wasChanging);
  return [
    ...when(
      !before.isAtRest || !after.isAtRest,
      "incomplete",
      "The simulation reached its limit before the cluster came to rest.",
    ),
    ...about(
      moving.map(({ object }) => nameOf(object)),
      "unsettled",
      "These are changing already. The plan starts from where they come to rest",
    ),
  ];
}

/** Without these, a harm would go unnoticed. */
const essential = [
  "services",
  "resourcequotas",
  "limitranges",
  "poddisruptionbudgets.policy",
  "persistentvolumeclaims",
];

function unlisted({ simulation: { scenario, gaps }, newPods, oldPods, touched, appeared }: Facts): readonly Caveat[] {
  const { snapshot } = scenario;
  if (touched.length === 0) return [];
  const ids = [...snapshot.unlisted.keys()];
  const changesPods = newPods.length + oldPods.length > 0;
  const missing = missingControllers(snapshot).filter((name) =>
    touched.some(({ kind }) => kind.toLowerCase() === name),
  );
  const isBlind = newPods.length > 0 && (!canSchedule(snapshot) || snapshot.namespaces !== undefined);
  const groups = snapshot.discovery.unavailable.map(({ group, version }) => `${group}/${version}`);
  const deletes = appeared.some(({ action, type }) => action === "deleted" && type.kind !== "Pod");
  return [
    ...about(missing, "incomplete", "These controllers did not run, because their objects could not be listed"),
    ...when(
      isBlind,
      "incomplete",
      "Whether the new pods find room is unknown: that needs the lists of all nodes, pods and volumes.",
    ).map((caveat): Caveat => ({
      ...caveat,
      reason: "room-not-known",
      mayHide: gaps.length > 0 || oldPods.length > newPods.length ? "outage" : "degraded",
    })),
    ...about(
      changesPods || deletes ? ids.filter((id) => essential.includes(id)) : [],
      "incomplete",
      "These could not be listed, and may be harmed or in the way",
    ),
    ...about(snapshot.namespaces ?? [], "unlisted", "You may not list all pods, so only these namespaces were copied"),
    // A Secret that bears on the change has a caveat of its own.
    ...about(
      ids.filter((id) => id !== "secrets" || deletes),
      "unlisted",
      "These could not be listed, and were left out",
    ),
    ...about(deletes ? groups : [], "unlisted", "These APIs did not answer, and may have objects that are deleted too"),
  ];
}

function operators({ simulation, touched, appeared }: Facts): readonly Caveat[] {
  const { scenario, before } = simulation;
  const custom = new Set(scenario.snapshot.discovery.resources.filter((type) => !isBuiltIn(type)).map(resourceId));
  const deleted = appeared.filter(({ action }) => action === "deleted");
  const all = [...touched, ...deleted.map(({ type, object }) => refOf(type, object))];
  const owned = touched.filter(({ resource, namespace, name }) => {
    const object = scenario.snapshot.collections.get(resource)?.objects.get(objectKey(namespace, name));
    const owner = object && controllerOf(object);
    return owner !== undefined && !builtinKinds.groups.some(({ group }) => group === groupOf(owner.apiVersion));
  });
  const isHeld = ({ metadata }: Appearance["object"], one: string): boolean =>
    isTerminating({ metadata }) && !/^kubernetes\.io\/(pvc?|vac)-protection$|^keelson\.dev\//.test(one);
  const finalizers = deleted.flatMap(({ object }) =>
    (object.metadata.finalizers ?? []).filter((one) => isHeld(object, one)),
  );
  const provisioners = [...simulation.after.state.of(resources.persistentvolumes)]
    .filter(([name]) => !before.state.of(resources.persistentvolumes).has(name))
    .flatMap(([, { metadata }]) => metadata.annotations?.[volumeAnnotations.provisionedBy] ?? []);
  return [
    ...about(
      all.filter((ref) => custom.has(ref.resource) && !isRendered(scenario, ref)).map(nameOf),
      "operator",
      "Operators did not run, so what they do about these is unknown",
    ),
    ...about(owned.map(nameOf), "operator", "These belong to an operator, which may change them again"),
    ...notKnown(about(finalizers, "operator", "The deletion waits for finalizers whose controllers did not run")),
    ...about(
      provisioners.filter((name) => name !== localPath.provisioner),
      "provisioner",
      "These provisioners are assumed to create the volumes that are claimed",
    ),
  ];
}

function pods({ simulation, newPods, oldPods }: Facts): readonly Caveat[] {
  const { after, assumedFailing } = simulation;
  const failing = newPods.filter(({ metadata }) => assumedFailing.has(metadata.uid ?? ""));
  const schedulers = newPods
    .map(({ spec }) => spec?.schedulerName ?? "")
    .filter((name) => name !== "default-scheduler");
  const gates = newPods.flatMap(({ spec }) => (spec?.readinessGates ?? []).map(({ conditionType }) => conditionType));
  const asked = (operation: "CREATE" | "DELETE", all: readonly Pod[]) =>
    webhooksAbout(after.state, { type: resources.pods, operation }, all);
  // A webhook has admitted the pods of an old template before. One that fails open and only mutates rarely rejects.
  const tried = new Set([...simulation.before.state.of(resources.pods).values()].map(templateIdOf));
  const strict = asked(
    "CREATE",
    newPods.filter((pod) => !tried.has(templateIdOf(pod))),
  )
    .filter(({ failsClosed, configuration }) => failsClosed || configuration.resource.startsWith("validating"))
    .map(({ name }) => name);
  const webhooks = [...asked("CREATE", newPods), ...asked("DELETE", oldPods)]
    .map(({ name }) => name)
    .filter((name) => !strict.includes(name));
  const unkeyed = secretsWithUnknownKeys(simulation, newPods);
  return [
    ...when(
      newPods.length > failing.length,
      "containers",
      "New containers are assumed to start, pass their probes and keep running. Crashes and failed image pulls are not simulated.",
    ),
    ...about(
      failing.map((pod) => nameOf(workloadOf(simulation, resources.pods, pod))),
      "containers",
      "The pods of these are failing now, and their replacements are assumed to fail too",
    ),
    ...about(gates, "operator", "These readiness gates are assumed to open"),
    ...notKnown(about(schedulers, "scheduler", "The default scheduler stood in for")),
    ...notKnown(about(unkeyed, "unlisted", "New pods need these Secrets or their keys, which could not be read")),
    ...notKnown(about(strict, "webhook", "These webhooks were not asked about the new pods, and may reject them")),
    ...about(webhooks, "webhook", "These webhooks were not asked about the pods, and may change or reject them"),
  ];
}

/** A key that a ready pod has started with is taken to exist, unless the change writes its Secret. */
function secretsWithUnknownKeys({ copied, after, scenario }: Simulation, newPods: readonly Pod[]): readonly string[] {
  const secretNeedsOf = (pod: Pod) => startNeedsOf(pod as JsonObject).filter(({ ref }) => ref.resource === "secrets");
  const needs = newPods.flatMap(secretNeedsOf);
  if (needs.length === 0) return [];
  const needId = ({ ref, key }: Need): string => `${ref.namespace}/${ref.name}/${key}`;
  const namespaces = new Set(needs.map(({ ref }) => ref.namespace));
  const ready = [...copied.of(resources.pods).values()].filter(
    (pod) => namespaces.has(pod.metadata.namespace ?? "") && isReady(pod),
  );
  const met = new Set(ready.flatMap(secretNeedsOf).map(needId));
  const written = new Set(
    scenario.writes.flatMap(({ type, namespace, name }) => (type.kind === "Secret" ? objectKey(namespace, name) : [])),
  );
  return needs.flatMap((need) => {
    const { ref, key } = need;
    if (met.has(needId(need)) && !written.has(objectKey(ref.namespace, ref.name))) return [];
    const secret = after.state.of(resources.secrets).get(objectKey(ref.namespace, ref.name));
    const isUnknown =
      secret === undefined
        ? !isListed(scenario.snapshot, "secrets", ref.namespace)
        : key !== "" && secret.data === undefined;
    return isUnknown ? nameOf(refOf(resources.secrets, { metadata: ref })) : [];
  });
}

function nodes({ simulation: { scenario, before } }: Facts): readonly Caveat[] {
  const { drain, lostNodes, quorumLoss } = scenario;
  const isControlPlane = (name: string): boolean =>
    before.state.of(resources.nodes).get(name)?.metadata.labels?.["node-role.kubernetes.io/control-plane"] !==
    undefined;
  const evicted = drain
    ? [...before.state.of(resources.pods).values()].filter((pod) => isActive(pod) && isEvictedByDrain(pod, drain.nodes))
    : [];
  const names = (test: (pod: Pod) => boolean): readonly string[] =>
    evicted.filter(test).map((pod) => nameOf(refOf(resources.pods, pod)));
  return [
    ...about(
      quorumLoss === undefined ? [...lostNodes].filter(isControlPlane) : [],
      "control-plane",
      "The store keeps its quorum. Clients are assumed to reach another API server after the loss of",
    ),
    ...about(
      names((pod) => controllerOf(pod) === undefined),
      "drain",
      "The drain is assumed to have --force. Nothing brings back",
    ),
    ...about(
      names(({ spec }) => spec?.volumes?.some(({ emptyDir }) => emptyDir) === true),
      "drain",
      "The drain is assumed to have --delete-emptydir-data. That deletes the data of",
    ),
    ...when(
      drain?.isAuthorized === false,
      "webhook",
      "You may not evict these pods, so no webhook was asked about their eviction.",
    ),
  ];
}
