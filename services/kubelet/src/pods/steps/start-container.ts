// Action: creates and starts a container with its environment, mounts and user, then runs its postStart hook.
import type { Container, LifecycleHandler } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import {
  needsImageUser,
  containerConfig,
  containerFailed,
  containerStarted,
  containerUser,
  environmentOf,
  isStatic,
  postStartBegan,
  postStartEnded,
  runningContainer,
  sandboxConfig,
  serviceVariables,
  startFailed,
  targetContainer,
  type PodAction,
  type References,
} from "@keelson/pods";
import { hookTimeoutMs } from "../../limits.ts";
import type { ExecutorHost, ExecutorWorld } from "../executor-world.ts";
import { runHook } from "../lifecycle-hooks.ts";
import { note, spanOf } from "../pod-events.ts";
import { fetchReferences } from "./references.ts";

export type Start = PodAction & { readonly kind: "start" };

export async function startContainer(world: ExecutorWorld, host: ExecutorHost, action: Start): Promise<void> {
  const { pod } = host;
  const { container, attempt, imageRef } = action;
  const fail = (reason: string, message: string): void => {
    note(world, host, "Warning", "Failed", `Error: ${message}`, container);
    host.setMemory(containerFailed(host.memory(), container.name, { reason, message, nowMs: world.clock.wallMs() }));
  };
  let references: References;
  try {
    references = await fetchReferences(world, pod, container);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return fail("CreateContainerConfigError", error.message);
  }
  const { hostIps, volumes } = world;
  const podIps = pod.spec?.hostNetwork === true ? hostIps : (host.runtimePod().sandboxes[0]?.ips ?? []);
  const environment = environmentOf({
    pod,
    container,
    references,
    services: serviceVariables(pod, isStatic(pod) ? [] : await world.services()),
    allocatable: world.allocatable(),
    hostIps,
    podIps,
  });
  if (!environment.ok) return fail("CreateContainerConfigError", environment.message);
  const { variables } = environment;
  const problem = await volumes.prepare(pod);
  if (problem !== undefined) return fail("CreateContainerConfigError", problem.message);
  const mounts = await volumes.mounts({ pod, container, attempt, variables, podIps });
  if (!mounts.ok) return fail("CreateContainerConfigError", mounts.message);
  const imageUser = needsImageUser(pod, container)
    ? await world.runtime.imageUser(imageRef)
    : { uid: undefined, username: "" };
  const user = containerUser(pod, container, imageUser);
  if (!user.ok) return fail("CreateContainerConfigError", user.message);
  const target = targetContainer(pod, container);
  const targetId = target === undefined ? undefined : runningContainer(host.runtimePod(), target)?.id;
  if (target !== undefined && targetId === undefined)
    return fail("CreateContainerError", `unable to find target container "${target}"`);
  const attemptOfSandbox = host.runtimePod().sandboxes[0]?.attempt ?? 0;
  const sandbox = sandboxConfig({ ...world.sandboxes, pod, attempt: attemptOfSandbox });
  const config = containerConfig({
    pod,
    container,
    attempt,
    imageRef,
    variables,
    mounts: mounts.mounts,
    memoryCapacityBytes: world.memoryCapacityBytes,
    imageUid: user.imageUid,
    imageUsername: user.imageUsername,
    targetId,
  });
  const span = spanOf(world, host, "start container", container);
  let created: string;
  try {
    created = await world.runtime.createContainer(action.sandboxId, config, sandbox);
  } catch (error) {
    span.end(error);
    return fail("CreateContainerError", messageOf(error));
  }
  note(world, host, "Normal", "Created", `Created container: ${container.name}`, container);
  try {
    await world.runtime.startContainer(created);
  } catch (error) {
    span.end(error);
    const message = messageOf(error);
    note(world, host, "Warning", "Failed", `Error: ${message}`, container);
    const failure = { reason: "RunContainerError", message, nowMs: world.clock.wallMs() };
    const replacedFinishedMs = action.replacesFinishedMs;
    return host.setMemory(startFailed(host.memory(), container.name, { ...failure, replacedFinishedMs }));
  }
  span.end();
  note(world, host, "Normal", "Started", `Started container ${container.name}`, container);
  host.setMemory(containerStarted(host.memory(), container.name, action.replacesFinishedMs));
  const hook = container.lifecycle?.postStart;
  if (hook === undefined) return;
  host.setMemory(postStartBegan(host.memory(), { id: created, name: container.name }));
  world.scope.run("post start", () => postStart(world, host, { container, hook, id: created }));
}

type Hooked = { readonly container: Container; readonly hook: LifecycleHandler; readonly id: string };

/** The plan stops a container whose hook has failed; the restart policy decides whether it runs again. */
async function postStart(world: ExecutorWorld, host: ExecutorHost, { container, hook, id }: Hooked): Promise<void> {
  const target = { pod: host.pod, runtime: host.runtimePod(), container, containerId: id };
  const problem = await runHook(world, target, hook, hookTimeoutMs);
  if (world.scope.stopped) return;
  if (problem !== undefined)
    note(world, host, "Warning", "FailedPostStartHook", `PostStartHook failed: ${problem}`, container);
  const outcome = problem === undefined ? "succeeded" : "failed";
  host.setMemory(postStartEnded(host.memory(), { id, name: container.name }, outcome));
  host.wake();
}
