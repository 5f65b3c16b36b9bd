// Action: sets up the pod's volumes, then its sandbox, which holds its network and outlives its containers.
import { resourceClaimsOf, resources, type Pod } from "@keelson/api";
import { AppError } from "@keelson/base";
import {
  dnsWarning,
  featureVerdict,
  hostnameProblem,
  initContainers,
  mainContainers,
  markedFailed,
  podRejected,
  sandboxConfig,
  sandboxFailed,
  sandboxStarted,
  sysctlVerdict,
  type IdRange,
  type Verdict,
} from "@keelson/pods";
import { describeFailure } from "../../cri/rpc-errors.ts";
import { failureText } from "../../plugins/plugin-registry.ts";
import type { ExecutorHost, ExecutorWorld } from "../executor-world.ts";
import { note, spanOf } from "../pod-events.ts";

export async function runSandbox(world: ExecutorWorld, host: ExecutorHost, attempt: number): Promise<void> {
  const { pod } = host;
  // Checked for every sandbox, so that it also holds after the allow-list has shrunk.
  const forbidden = await nodeVerdict(world, pod);
  if (forbidden !== undefined) {
    note(world, host, "Warning", forbidden.reason, forbidden.told ?? forbidden.message);
    return host.setMemory(markedFailed(host.memory(), forbidden));
  }
  if (attempt > 0)
    note(world, host, "Normal", "SandboxChanged", "Pod sandbox changed, it will be killed and re-created.");
  const lack = await userNamespaceProblem(world, pod);
  const unsupported = world.unsupportedReason(pod, lack === undefined);
  if (unsupported !== undefined) {
    const refusal = lack === undefined ? unsupported : `${unsupported}: ${lack}`;
    note(world, host, "Warning", "Failed", `Error: ${refusal}`);
    const failure = { reason: "CreateContainerConfigError", message: refusal, nowMs: world.clock.monoMs() };
    return host.setMemory(podRejected(host.memory(), [...initContainers(pod), ...mainContainers(pod)], failure));
  }
  const problem = await world.metrics.timeVolumes(world.volumes.prepare(pod));
  if (problem !== undefined) {
    const { message } = problem;
    if (problem.isPending !== true) note(world, host, "Warning", "FailedMount", message);
    return host.setMemory(
      sandboxFailed(host.memory(), { reason: "FailedMount", message, nowMs: world.clock.monoMs() }),
    );
  }
  const unprepared =
    resourceClaimsOf(pod).length === 0
      ? undefined
      : await world.work.withoutPermit(() => world.claims.prepare(pod)).then(() => undefined, failureText);
  if (unprepared !== undefined) {
    const [reason, message] = ["FailedPrepareDynamicResources", `Failed to prepare dynamic resources: ${unprepared}`];
    note(world, host, "Warning", reason, message);
    return host.setMemory(sandboxFailed(host.memory(), { reason, message, nowMs: world.clock.monoMs() }));
  }
  const span = spanOf(world, host, "run pod sandbox");
  try {
    const nodeDns = await world.nodeDns();
    const { dns } = world.sandboxes;
    const warning = dnsWarning(pod, { ...dns, node: nodeDns });
    if (warning !== undefined) note(world, host, "Warning", "DNSConfigForming", warning);
    const tooLong = hostnameProblem(pod, dns.domain);
    if (tooLong !== undefined) throw new AppError("kubelet.hostname", tooLong);
    const handler = await runtimeHandler(world, pod);
    const hostIds = await hostIdsOf(world, pod);
    await world.runtime.runSandbox(sandboxConfig({ ...world.sandboxes, nodeDns, pod, attempt, hostIds }), handler);
    await world.metrics.time(world.metrics.cgroups, world.cgroups.set(pod), { operation_type: "create" });
    host.setMemory(sandboxStarted(host.memory()));
    span.end();
  } catch (error) {
    span.end(error);
    const message = describeFailure(error);
    note(world, host, "Warning", "FailedCreatePodSandBox", `Failed to create pod sandbox: ${message}`);
    host.setMemory(
      sandboxFailed(host.memory(), { reason: "CreatePodSandboxError", message, nowMs: world.clock.monoMs() }),
    );
  }
}

/** Why the node's settings or features do not allow the pod. Rejects if the runtime is down. */
export async function nodeVerdict(world: ExecutorWorld, pod: Pod): Promise<Verdict | undefined> {
  return (
    sysctlVerdict(pod, world.allowedUnsafeSysctls) ??
    featureVerdict(pod, await world.features()) ??
    (await world.cpus?.verdict(pod))
  );
}

/** Undefined for a pod without a user namespace. Throws AppError if it cannot have one. */
export async function hostIdsOf(world: ExecutorWorld, { metadata, spec }: Pod): Promise<IdRange | undefined> {
  return spec?.hostUsers === false ? await world.hostIds(metadata?.uid ?? "") : undefined;
}

/** A runtime that does not report user namespaces might ignore the request for one. */
async function userNamespaceProblem(world: ExecutorWorld, pod: Pod): Promise<string | undefined> {
  if (pod.spec?.hostUsers !== false) return undefined;
  const { userNamespaceHandlers = [] } = await world.features();
  try {
    const handler = await runtimeHandler(world, pod);
    if (userNamespaceHandlers.includes(handler)) return undefined;
    const which = handler === "" ? "its container runtime" : `the runtime handler ${handler}`;
    return `${which} does not report user namespaces, as containerd 2.0 with runc 1.2 does`;
  } catch (error) {
    if (error instanceof AppError) return error.message;
    throw error;
  }
}

/** The handler of the pod's RuntimeClass; empty if it has none. */
async function runtimeHandler({ client }: ExecutorWorld, { spec }: Pod): Promise<string> {
  const name = spec?.runtimeClassName ?? "";
  if (name === "") return "";
  const found = await client.get(resources.runtimeclasses, name);
  if (found.ok) return found.object.handler;
  throw new AppError("kubelet.runtime-class", `failed to get sandbox runtime: ${found.status.message}`);
}
