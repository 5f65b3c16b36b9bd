// The status of a pod: how it starts, what an update keeps, and its validation. A delayed update must not revive a
// container that has terminated for good.
import type { Container, ContainerStatus, Pod, PodSpec, PodStatus } from "../../../gen/core-v1.ts";
import { ipProblems, ipWarnings } from "../../../validation/addresses.ts";
import { dnsSubdomainProblems, labelKeyProblems } from "../../../validation/names.ts";
import type { Problems } from "../../../validation/problems.ts";
import { validatePodAnnotations, validatePodAnnotationsUpdate } from "./annotations.ts";
import { computeQosClass } from "./qos.ts";
import { validateClaimStatuses, validateResourceHealth } from "./resource-status.ts";
import { validateId } from "./security-context.ts";
import { emptyPodSpec } from "./spec.ts";
import { allContainers } from "./well-known.ts";

const statusLists = [
  ["containerStatuses", "containers"],
  ["initContainerStatuses", "initContainers"],
  ["ephemeralContainerStatuses", "ephemeralContainers"],
] as const;

export function initialPodStatus(pod: Pod): PodStatus {
  const status = { phase: "Pending", qosClass: computeQosClass(pod) };
  if (pod.spec?.schedulingGates === undefined) return status;
  const gated = {
    type: "PodScheduled",
    status: "False",
    lastTransitionTime: pod.metadata.creationTimestamp,
    reason: "SchedulingGated",
    message: "Scheduling is blocked due to non-empty scheduling gates",
  };
  return { ...status, conditions: [gated] };
}

/** Keeps the fields that an older client leaves out because it does not know them. */
export function keepUnsentStatus(pod: Pod, { status: old = {} }: Pod): Pod {
  const status = { ...pod.status };
  if (old.qosClass !== undefined) status.qosClass ??= old.qosClass;
  if (old.observedGeneration !== undefined) status.observedGeneration ??= old.observedGeneration;
  // A client of an older release drops these, and the pod's claims would then never be released.
  if (old.resourceClaimStatuses !== undefined) status.resourceClaimStatuses ??= old.resourceClaimStatuses;
  if (old.extendedResourceClaimStatus !== undefined)
    status.extendedResourceClaimStatus ??= old.extendedResourceClaimStatus;
  const generations = new Map(old.conditions?.map(({ type, observedGeneration }) => [type, observedGeneration]));
  if (status.conditions !== undefined)
    status.conditions = status.conditions.map((condition) => {
      const observedGeneration = condition.observedGeneration ?? generations.get(condition.type);
      return observedGeneration === undefined ? condition : { ...condition, observedGeneration };
    });
  return { ...pod, status };
}

export function validatePodStatusUpdate(pod: Pod, old: Pod, problems: Problems): void {
  const { spec = emptyPodSpec, status: before = {} } = old;
  const { status = {} } = pod;
  const at = problems.at("status");
  validatePodAnnotationsUpdate(pod, old, problems);
  validatePodAnnotations(pod.metadata.annotations, spec, problems.at("metadata.annotations"));
  at.at("conditions").each(status.conditions, ({ observedGeneration, type }, conditionAt) => {
    validateGeneration(observedGeneration, conditionAt);
    conditionAt.at("Type").optionalText(type, labelKeyProblems);
  });
  at.at("nominatedNodeName").optionalText(status.nominatedNodeName, dnsSubdomainProblems);
  if (spec.nodeName !== undefined && ![undefined, before.nominatedNodeName].includes(status.nominatedNodeName))
    at.at("nominatedNodeName").forbidden("may not be set on pods that are already bound to a node");
  validateGeneration(status.observedGeneration, at);
  if (before.qosClass !== undefined) at.at("qosClass").immutable(status.qosClass, before.qosClass);
  for (const [field, list] of statusLists) {
    const ended = before[field]?.map(({ name, state }) => {
      const exitCode = state?.terminated?.exitCode;
      const mayRun = exitCode === undefined || (list !== "ephemeralContainers" && mayRestart(spec, name, exitCode));
      return mayRun ? undefined : name;
    });
    validateStaysTerminated(status[field], ended, at.at(field));
    at.at(field).each(status[field], (container, containerAt) => {
      validateUser(container, spec, containerAt.at("user.linux"));
      validateResourceHealth(container, { spec, list }, containerAt.at("allocatedResourcesStatus"));
    });
  }
  validateClaimStatuses(status, spec, at);
  validateAddresses(status.podIPs, at.at("podIPs"));
  const hostIp = status.hostIPs?.[0]?.ip;
  if (hostIp !== undefined && hostIp !== (status.hostIP ?? ""))
    at.at("hostIPs[0].ip").invalid(hostIp, "must be equal to `hostIP`");
  validateAddresses(status.hostIPs, at.at("hostIPs"));
}

function validateGeneration(generation = 0, problems: Problems): void {
  if (generation < 0) problems.at("observedGeneration").invalid(generation, "must be a non-negative integer");
}

function mayRestart(spec: PodSpec, name: string, exitCode: number): boolean {
  const containers = allContainers<Container>(spec);
  const restartsAll = ({ restartPolicyRules = [] }: Container): boolean =>
    restartPolicyRules.some(({ action }) => action === "RestartAllContainers");
  if (containers.some(restartsAll)) return true;
  const { restartPolicy = spec.restartPolicy, restartPolicyRules = [] } = containers.find((c) => c.name === name) ?? {};
  const hasRule = restartPolicyRules.some(
    ({ exitCodes }) => (exitCodes?.values ?? []).includes(exitCode) === (exitCodes?.operator === "In"),
  );
  return hasRule || (restartPolicy === "OnFailure" ? exitCode !== 0 : restartPolicy !== "Never");
}

/** `ended` has the names of the containers that have terminated for good, at their earlier positions. */
function validateStaysTerminated(
  statuses: readonly ContainerStatus[] | undefined,
  ended: readonly (string | undefined)[] | undefined,
  problems: Problems,
): void {
  problems.each(ended, (name, at) => {
    if (
      name !== undefined &&
      statuses?.some((status) => status.name === name && status.state?.terminated === undefined) === true
    )
      at.at("state").forbidden("may not be transitioned to non-terminated state");
  });
}

function validateUser({ user }: ContainerStatus, { os }: PodSpec, at: Problems): void {
  if (user?.linux === undefined) return;
  if (os?.name === "windows") return at.forbidden("cannot be set for a windows pod");
  // An image may name any unsigned 32-bit user, which a spec cannot.
  at.at("uid").between(user.linux.uid, 0, 0xffff_ffff);
  validateId(user.linux.gid, at.at("gid"));
  at.at("supplementalGroups").each(user.linux.supplementalGroups, validateId);
}

function validateAddresses(addresses: readonly { readonly ip: string }[] = [], problems: Problems): void {
  problems.each(addresses, ({ ip }, at) => at.optionalText(ip, ipProblems));
  if (addresses.length > 1 && new Set(addresses.map(({ ip }) => (ip.includes(".") ? 4 : 6))).size < addresses.length)
    problems.invalid(addresses, "may specify no more than one IP for each IP family");
}

export function podStatusWarnings({ status = {} }: Pod): string[] {
  return (["podIPs", "hostIPs"] as const).flatMap((field) =>
    (status[field] ?? []).flatMap(({ ip }, index) => ipWarnings(ip, `status.${field}[${index}].ip`)),
  );
}
