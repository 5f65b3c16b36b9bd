// Grades the fields of workloads, other than those of their containers.
import {
  fieldAt,
  type JsonObject,
  type KubeObject,
  listAt,
  numberAt,
  objectsAt,
  type Pod,
  scaledValue,
  stringAt,
  stringsAt,
} from "@keelson/api";
import { isActive, isReady } from "@keelson/controllers";
import { containersOf } from "@keelson/findings";
import { delaySecondsMax } from "../../limits.ts";
import { assumptions } from "../assumptions.ts";
import { templateOf } from "../moment.ts";
import type { Context, Difference, Rule } from "../rule.ts";
import { abandonedClaim } from "../users.ts";

/** The kinds that have a pod template, and Pod. */
export const workloadKinds = [
  "Deployment",
  "StatefulSet",
  "DaemonSet",
  "ReplicaSet",
  "ReplicationController",
  "Job",
  "CronJob",
  "Pod",
];

/** Returns whether a pod can change its node, as network and storage plugins do. Other pods may depend on it without naming it. */
export function isNodeAgent(pod: Pod): boolean {
  const hostPaths = new Set((pod.spec?.volumes ?? []).flatMap(({ name, hostPath }) => (hostPath ? name : [])));
  return containersOf(pod as JsonObject).some(
    (container) =>
      fieldAt(container, "securityContext", "privileged") === true ||
      stringsAt(container, "securityContext", "capabilities", "add").some((one) =>
        /^(?:NET|SYS)_ADMIN$|^ALL$/.test(one),
      ) ||
      objectsAt(container, "volumeMounts").some(
        (mount) => hostPaths.has(stringAt(mount, "name")) && mount["readOnly"] !== true,
      ),
  );
}

/** Returns whether the simulation has tried a workload's new template: all of its pods are new and ready, or it wants none. */
export function isRolledOut({ ref, after }: Difference<"field">, { workloadOf }: Context): boolean {
  if (numberAt(after, "spec", "replicas") === 0) return true;
  const { before: earlier = [], after: later = [] } = workloadOf(ref) ?? {};
  const old = new Set(earlier.map(({ metadata }) => metadata.uid));
  const active = later.filter(isActive);
  return active.length > 0 && active.every((pod) => isReady(pod) && !old.has(pod.metadata.uid));
}

/** Returns how many pods a rollout may stop at once. */
function unavailableIn(workload: KubeObject): number {
  const replicas = numberAt(workload, "spec", "replicas") ?? 100;
  const strategy = fieldAt(workload, "spec", "strategy") ?? fieldAt(workload, "spec", "updateStrategy");
  if (stringAt(strategy, "type") === "Recreate") return replicas;
  return (
    scaledValue((fieldAt(strategy, "rollingUpdate", "maxUnavailable") ?? 1) as string | number, replicas, "down") ?? 1
  );
}

function stopsAllAtOnce({ before, after }: Difference<"field">): boolean {
  return (
    unavailableIn(after) > unavailableIn(before) && unavailableIn(after) >= (numberAt(after, "spec", "replicas") ?? 100)
  );
}

function holdsBackRollouts(workload: KubeObject): boolean {
  const strategy = fieldAt(workload, "spec", "updateStrategy");
  return stringAt(strategy, "type") === "OnDelete" || (numberAt(strategy, "rollingUpdate", "partition") ?? 0) > 0;
}

function spreadRules(pod: Pod): number {
  const apart = fieldAt(pod, "spec", "affinity", "podAntiAffinity");
  const terms = ["required", "preferred"].flatMap((how) =>
    listAt(apart, `${how}DuringSchedulingIgnoredDuringExecution`),
  );
  return terms.length + listAt(pod, "spec", "topologySpreadConstraints").length;
}

function endsSpreading({ resourceType, before, after }: Difference<"field">): boolean {
  return spreadRules(templateOf(resourceType, before)) > 0 && spreadRules(templateOf(resourceType, after)) === 0;
}

const strategyFields = /^spec\.(?:strategy|updateStrategy)\b/;

/** The rules about workloads. */
export const workloadRules: readonly Rule[] = [
  {
    name: "claim-abandoned",
    grade: "outage",
    type: "field",
    kinds: workloadKinds,
    pattern: /^pod\.spec\.(?:volumes\b|(?:initC|c)ontainers(?:\[\])?(?:$|\.volume(?:Mounts|Devices)\b))/,
    claim: ({ ref, resourceType, before }, context) => {
      const pods = [templateOf(resourceType, before), ...(context.workloadOf(ref)?.before ?? [])];
      const claim = abandonedClaim(pods, context);
      return (
        claim !== undefined &&
        `goes on without the data in persistentvolumeclaim/${claim}, which no pod mounts any more`
      );
    },
  },
  {
    name: "scaled-up",
    grade: "harmless",
    assumption: assumptions.moreReplicas,
    type: "field",
    kinds: workloadKinds,
    pattern: /^spec\.replicas$/,
    claim: ({ from, to }) => Number(to) > Number(from) && `is scaled from ${Number(from)} to ${Number(to)}`,
  },
  {
    name: "rollout-paced",
    grade: "harmless",
    assumption: assumptions.rolloutLimits,
    type: "field",
    kinds: workloadKinds,
    pattern: /^spec\.(?:revisionHistoryLimit|progressDeadlineSeconds|minReadySeconds|\w+JobsHistoryLimit)$/,
    claim: ({ pattern, to = 0 }) =>
      (pattern !== "spec.minReadySeconds" || Number(to) <= delaySecondsMax) &&
      "changes the pace or the history of its rollouts",
  },
  {
    name: "rollout-stops-all",
    grade: "degraded",
    type: "field",
    kinds: workloadKinds,
    pattern: strategyFields,
    claim: (one) => stopsAllAtOnce(one) && "will stop all of its pods at once in a rollout",
  },
  {
    name: "rollout-as-careful",
    grade: "harmless",
    assumption: assumptions.sideBySide,
    type: "field",
    kinds: workloadKinds,
    pattern: strategyFields,
    claim: ({ before, after }) =>
      unavailableIn(after) <= unavailableIn(before) &&
      !holdsBackRollouts(after) &&
      "stops no more pods at once than before",
  },
  {
    name: "spreading-removed",
    grade: "degraded",
    type: "field",
    kinds: workloadKinds,
    pattern: /^pod\.spec\.(?:affinity|topologySpreadConstraints)\b/,
    claim: (one) => endsSpreading(one) && "no longer keeps its pods apart",
  },
  {
    name: "placement-changed",
    grade: "harmless",
    assumption: assumptions.anyNode,
    type: "field",
    kinds: workloadKinds,
    pattern: /^pod\.spec\.(?:nodeSelector|affinity|tolerations|topologySpreadConstraints)\b/,
    claim: (one, context) =>
      !endsSpreading(one) && isRolledOut(one, context) && "is placed differently, and all pods find room",
  },
  {
    name: "grace-period-longer",
    grade: "harmless",
    isProof: true,
    type: "field",
    kinds: workloadKinds,
    pattern: /^pod\.spec\.terminationGracePeriodSeconds$/,
    claim: ({ from, to }) =>
      Number(to) > Number(from) && Number(to) <= delaySecondsMax && "gives its pods more time to stop",
  },
];
