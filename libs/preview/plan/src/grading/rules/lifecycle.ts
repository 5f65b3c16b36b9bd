// Grades the creation and deletion of workloads. The model finds those who name what goes away. These rules are about the others: the
// Services that select a new workload by accident, and all that depends on an old one without saying so.
import { controllerOf, hasLabels, type Pod, resourceId, type ResourceType } from "@keelson/api";
import { isActive, isReady } from "@keelson/controllers";
import { isBuiltIn } from "../../cluster/snapshot.ts";
import { assumptions } from "../assumptions.ts";
import { templateOf } from "../moment.ts";
import type { Context, Difference, Rule } from "../rule.ts";
import { abandonedClaim, controls, instructingTypes, rightsOf, servicesOf, useText } from "../users.ts";
import { splitImage } from "./containers.ts";
import { servesApiServer } from "./services.ts";
import { isNodeAgent, workloadKinds as kinds } from "./workloads.ts";

type Deletion = Difference<"deleted">;

function podOf({ resourceType, object }: Difference<"created" | "deleted">): Pod {
  return templateOf(resourceType, object);
}

function runsSameProgram(a: Pod, b: Pod): boolean {
  const [ours = [], theirs = []] = [a, b].map(({ spec }) =>
    spec?.containers.map(({ image = "" }) => splitImage(image).repository),
  );
  return ours.some((repository) => theirs.includes(repository));
}

/** Returns an older Service that selects the new pods as well as others. A canary does that on purpose, with the same program. */
function joining(difference: Difference<"created">, { before, after, workloadOf }: Context) {
  const pod = podOf(difference);
  const own = new Set(workloadOf(difference.ref)?.after.map(({ metadata }) => metadata.uid));
  const others = after.pods(difference.ref.namespace).filter(({ metadata }) => !own.has(metadata.uid));
  for (const { metadata, spec } of servicesOf(before, pod)) {
    const servers = others.filter((other) => hasLabels(other.metadata.labels, spec?.selector ?? {}));
    const isStranger = difference.ref.kind.endsWith("Job") || !servers.some((server) => runsSameProgram(server, pod));
    if (servers.length > 0) return { service: metadata.name, isStranger };
  }
  return undefined;
}

function wasRunning({ ref }: Deletion, { workloadOf }: Context): boolean {
  return workloadOf(ref)?.before.some((pod) => isActive(pod) && isReady(pod)) === true;
}

/** A workload that goes with its owner is part of that. One that goes with its namespace was not asked for by name. */
function isSweptAway(deletion: Deletion, context: Context): boolean {
  const hasOwner = (deletion.object.metadata.ownerReferences ?? []).length > 0;
  return !deletion.isDirect && !hasOwner && wasRunning(deletion, context);
}

/**
 * A wrong path or a rendering that failed looks just like this: the input lacks all that ran in a namespace. So does the
 * undo of the wrong revision.
 */
function isPrunedWithAll(deletion: Deletion, context: Context): boolean {
  return (
    (deletion.isPruned === true || deletion.isUndo === true) &&
    wasRunning(deletion, context) &&
    context.after.pods(deletion.ref.namespace).length === 0
  );
}

/** Returns whether a new workload in the namespace runs the same program, as after a change of name. */
function hasSuccessor(deletion: Deletion, { before, after }: Context): boolean {
  const { resource, namespace } = deletion.ref;
  return after
    .list(resource, namespace)
    .filter(({ metadata }) => before.get(resource, namespace, metadata.name ?? "") === undefined)
    .some((workload) => runsSameProgram(templateOf(deletion.resourceType, workload), podOf(deletion)));
}

/** A renamed StatefulSet keeps its old claims, and starts on empty ones. */
function claimLeftBySuccessor(deletion: Deletion, context: Context): string | undefined {
  const claim = abandonedClaim(context.workloadOf(deletion.ref)?.before ?? [], context);
  return claim !== undefined && hasSuccessor(deletion, context) ? claim : undefined;
}

/** Returns a resource whose objects stay, while their only controller goes. */
function resourceLeftBehind(deletion: Deletion, context: Context): string | undefined {
  if (!wasRunning(deletion, context)) return undefined;
  const { before, after } = context;
  const rights = rightsOf(before, podOf(deletion), deletion.ref.namespace);
  const hasController = (type: ResourceType): boolean =>
    after.pods().some((pod) => controls(rightsOf(after, pod, pod.metadata.namespace ?? ""), type));
  const type = after
    .types()
    .filter((one) => (!isBuiltIn(one) || one.kind === "Ingress") && controls(rights, one))
    .find((one) => after.list(resourceId(one)).length > 0 && !hasController(one));
  return type && resourceId(type);
}

/** Returns why others may miss a deleted workload without naming it. */
function whyMissed(deletion: Deletion, context: Context): string | undefined {
  const { before, after } = context;
  const { kind, namespace } = deletion.ref;
  const pod = podOf(deletion);
  const isReplaced = controllerOf(deletion.object) !== undefined && deletion.isDirect;
  const use = isReplaced ? undefined : after.usersOf(deletion.ref).find(({ why }) => why === "refers-to");
  if (use !== undefined) return useText(use);
  if (isReplaced || (kind !== "CronJob" && !wasRunning(deletion, context))) return undefined;
  if (isNodeAgent(pod)) return "has control of its nodes, whose other pods may depend on it";
  const claim = claimLeftBySuccessor(deletion, context);
  if (claim !== undefined) return `leaves its data in persistentvolumeclaim/${claim}`;
  if (hasSuccessor(deletion, context)) return undefined;
  const watched = instructingTypes(after, rightsOf(before, pod, namespace)).find(
    (type) => after.list(resourceId(type)).length > 0,
  );
  if (watched !== undefined) return `may act on the ${resourceId(watched)} that remain`;
  if (deletion.isPruned === true) return "nothing in the input takes its place";
  const isForApiServer = servicesOf(before, pod).some(({ metadata }) =>
    servesApiServer(before, { namespace, name: metadata.name ?? "" }),
  );
  return isForApiServer || after.pods(namespace).length === 0
    ? undefined
    : "the pods that remain in its namespace may depend on its work";
}

/** The rules about workloads that come and go. */
export const lifecycleRules: readonly Rule[] = [
  {
    name: "workload-created",
    grade: "harmless",
    assumption: assumptions.quietNewcomer,
    type: "created",
    kinds: kinds.filter((kind) => kind !== "CronJob"),
    claim: (one, context) => !isNodeAgent(podOf(one)) && joining(one, context) === undefined && "is created",
  },
  {
    name: "service-shared",
    grade: "degraded",
    type: "created",
    kinds,
    claim: (one, context) => {
      const { service, isStranger = false } = joining(one, context) ?? {};
      return isStranger && `runs another program than the pods of service/${service}, and gets a share of its requests`;
    },
  },
  {
    name: "workload-may-interfere",
    grade: "unknown",
    type: "created",
    kinds,
    claim: (one, context) => {
      const service = joining(one, context)?.service;
      if (service !== undefined) return `is created, and gets a share of the requests to service/${service}`;
      if (isNodeAgent(podOf(one))) return "is created, and has control of its nodes";
      return one.ref.kind === "CronJob" && "is created, and its Jobs were not simulated";
    },
  },
  {
    name: "workload-swept-away",
    grade: "outage",
    type: "deleted",
    kinds,
    claim: (one, context) => isSweptAway(one, context) && "is running, and is deleted with its namespace",
  },
  {
    name: "workload-pruned",
    grade: "outage",
    type: "deleted",
    kinds,
    claim: (one, context) =>
      isPrunedWithAll(one, context) &&
      `is running, and is deleted ${one.isUndo === true ? "by the undo" : "because the input lacks it"}. No pod is left in its namespace`,
  },
  {
    name: "controller-removed",
    grade: "outage",
    type: "deleted",
    kinds,
    claim: (one, context) => {
      const resource =
        isSweptAway(one, context) || isPrunedWithAll(one, context) ? undefined : resourceLeftBehind(one, context);
      return resource !== undefined && `is the only controller of the ${resource} that remain`;
    },
  },
  {
    name: "workload-starts-empty",
    grade: "outage",
    type: "deleted",
    kinds,
    claim: (one, context) => {
      const claim = claimLeftBySuccessor(one, context);
      return (
        claim !== undefined &&
        `has a successor under another name, which starts without the data in persistentvolumeclaim/${claim}`
      );
    },
  },
  {
    name: "workload-removed",
    grade: "harmless",
    assumption: assumptions.noOutsideDependents,
    type: "deleted",
    kinds,
    claim: (one, context) =>
      !isSweptAway(one, context) &&
      !isPrunedWithAll(one, context) &&
      whyMissed(one, context) === undefined &&
      resourceLeftBehind(one, context) === undefined &&
      claimLeftBySuccessor(one, context) === undefined &&
      "is deleted",
  },
  {
    name: "workload-may-be-missed",
    grade: "unknown",
    type: "deleted",
    kinds,
    claim: (one, context) => {
      const reason = whyMissed(one, context);
      return reason !== undefined && `is deleted, and ${reason}`;
    },
  },
];
