// Facts about a pod's spec that planner, status and configuration share.
import { type Container, type ContainerRestartRule, isTerminating, type Pod } from "@keelson/api";
import { fnv32Text } from "@keelson/base";
import { gracePeriodDefaultSeconds } from "./limits.ts";

/** An init container that keeps running beside the others. */
export function isSidecar(container: Container): boolean {
  return container.restartPolicy === "Always";
}

export function initContainers(pod: Pod): readonly Container[] {
  return pod.spec?.initContainers ?? [];
}

export function mainContainers(pod: Pod): readonly Container[] {
  return pod.spec?.containers ?? [];
}

/** Debug containers added to a running pod. They are never restarted. */
export function ephemeralContainers(pod: Pod): readonly Container[] {
  return pod.spec?.ephemeralContainers?.map((container) => ({ ...container, name: container.name ?? "" })) ?? [];
}

/** The container whose PID namespace an ephemeral container joins. */
export function targetContainer(pod: Pod, { name }: Container): string | undefined {
  const own = pod.spec?.ephemeralContainers?.find((container) => container.name === name)?.targetContainerName;
  return own === "" ? undefined : own;
}

function restartPolicy(pod: Pod): string {
  return pod.spec?.restartPolicy ?? "Always";
}

/** Whether a container restarts after this exit code. The first matching restart rule decides, then its policy. */
export function restartsAfter(pod: Pod, container: Container, exitCode: number): boolean {
  const policy = policyOf(pod, container);
  return (
    matchingRule(container, exitCode) !== undefined || policy === "Always" || (policy === "OnFailure" && exitCode !== 0)
  );
}

/** The first of the container's restart rules that matches the exit code. */
export function matchingRule(container: Container, exitCode: number): ContainerRestartRule | undefined {
  return container.restartPolicyRules?.find(({ exitCodes }) => {
    const isNamed = exitCodes?.values?.includes(exitCode) === true;
    return exitCodes !== undefined && isNamed === (exitCodes.operator === "In");
  });
}

/** A container's restart policy: its own or the pod's. In an Always pod, init containers run until they succeed. */
export function policyOf(pod: Pod, container: Container): string {
  const own = restartPolicy(pod);
  if (pod.spec?.ephemeralContainers?.some(({ name }) => name === container.name) === true) return "Never";
  if (container.restartPolicy !== undefined) return container.restartPolicy;
  return initContainers(pod).includes(container) && own === "Always" ? "OnFailure" : own;
}

/** Whether the pod, or its Job, can only proceed once the container has exited. */
export function runsToCompletion(pod: Pod, container: Container): boolean {
  if (initContainers(pod).includes(container)) return !isSidecar(container);
  const isHook = hookAnnotations.some((key) => pod.metadata?.annotations?.[key] !== undefined);
  if (isHook && pod.spec?.restartPolicy !== "Always") return true;
  return pod.metadata?.ownerReferences?.some(({ kind }) => kind === "Job") === true;
}

/** Helm and Argo CD wait until a pod with one of these annotations has ended. */
const hookAnnotations = ["helm.sh/hook", "argocd.argoproj.io/hook"];

export function isTerminalPhase(phase: string | undefined): boolean {
  return phase === "Succeeded" || phase === "Failed";
}

/** Seconds between the stop signal and SIGKILL. */
export function graceSeconds(pod: Pod): number {
  const asked = isTerminating(pod) ? pod.metadata?.deletionGracePeriodSeconds : undefined;
  return Number(asked ?? pod.spec?.terminationGracePeriodSeconds ?? gracePeriodDefaultSeconds);
}

/** `name_namespace(uid)`, as kubelets name pods in messages. */
export function podLabel(pod: Pod): string {
  return `${pod.metadata?.name}_${pod.metadata?.namespace}(${pod.metadata?.uid})`;
}

/** A short hash of the fields whose change requires a restart: the image. */
export function specHash(container: Container): string {
  return fnv32Text(JSON.stringify([container.name, container.image])).toString(16);
}

/** `Always` for `latest` and for no tag, else `IfNotPresent`, when the pod does not say. */
export function pullPolicy(container: Container): string {
  if (container.imagePullPolicy !== undefined) return container.imagePullPolicy;
  const image = container.image ?? "";
  if (image.includes("@")) return "IfNotPresent";
  return /:[^/]*$/.test(image) && !image.endsWith(":latest") ? "IfNotPresent" : "Always";
}
