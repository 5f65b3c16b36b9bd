// Action: creates and starts a container with its environment, mounts and user, then runs its postStart hook.
import type { Container, LifecycleHandler } from "@keelson/api";
import { messageOf, messageOfAppError } from "@keelson/base";
import {
  needsImageUser,
  containerConfig,
  containerFailed,
  containerStarted,
  containerUser,
  environmentOf,
  extendedLimits,
  imageState,
  isStatic,
  podLogDirectory,
  postStartBegan,
  postStartEnded,
  runningContainer,
  sandboxConfig,
  securityProblem,
  serviceVariables,
  startFailed,
  targetContainer,
  volumeImages,
  withDevices,
  withMappedMounts,
  type ContainerConfigInput,
  type PodAction,
} from "@keelson/pods";
import { hookTimeoutMs } from "../../limits.ts";
import type { ExecutorHost, ExecutorWorld } from "../executor-world.ts";
import { runHook } from "../lifecycle-hooks.ts";
import { note, spanOf } from "../pod-events.ts";
import { fetchEnvFiles, fetchReferences } from "./references.ts";
import { limitPod } from "./resize-container.ts";
import { hostIdsOf } from "./run-sandbox.ts";

export type Start = PodAction & { readonly kind: "start" };

export async function startContainer(world: ExecutorWorld, host: ExecutorHost, action: Start): Promise<void> {
  const { pod } = host;
  const { container, attempt, imageRef } = action;
  const fail = (reason: string, message: string): void => {
    note(world, host, "Warning", "Failed", `Error: ${message}`, container);
    host.setMemory(containerFailed(host.memory(), container.name, { reason, message, nowMs: world.clock.monoMs() }));
  };
  const insecure = securityProblem(pod, container);
  if (insecure !== undefined) return fail("CreateContainerConfigError", insecure);
  const inputs = await variablesAndMounts(world, host, action).catch(messageOfAppError);
  if (typeof inputs === "string") return fail("CreateContainerConfigError", inputs);
  const devices =
    extendedLimits(container).length === 0
      ? []
      : await world.work.withoutPermit(() => world.devices.prepare(pod, container)).catch(messageOfAppError);
  if (typeof devices === "string") return fail("CreateContainerConfigError", devices);
  const claimed =
    container.resources?.claims === undefined && pod.status?.extendedResourceClaimStatus === undefined
      ? []
      : await world.work.withoutPermit(() => world.claims.cdiDevices(pod, container)).catch(messageOfAppError);
  if (typeof claimed === "string") return fail("CreateContainerConfigError", claimed);
  const imageUser = needsImageUser(pod, container)
    ? await world.runtime.imageUser(imageRef)
    : { uid: undefined, username: "" };
  const user = containerUser(pod, container, imageUser);
  if (!user.ok) return fail("CreateContainerConfigError", user.message);
  const target = targetContainer(pod, container);
  const targetId = target === undefined ? undefined : runningContainer(host.runtimePod(), target)?.id;
  if (target !== undefined && targetId === undefined)
    return fail("CreateContainerError", `unable to find target container "${target}"`);
  const hostIds = await hostIdsOf(world, pod).catch(messageOfAppError);
  if (typeof hostIds === "string") return fail("CreateContainerConfigError", hostIds);
  const cpus = await world.cpus?.assign(pod, container).catch(messageOfAppError);
  if (typeof cpus === "string") return fail("CreateContainerConfigError", cpus);
  const attemptOfSandbox = host.runtimePod().sandboxes[0]?.attempt ?? 0;
  const sandbox = sandboxConfig({ ...world.sandboxes, pod, attempt: attemptOfSandbox, hostIds });
  const config = containerConfig({
    pod,
    container,
    attempt,
    imageRef,
    ...inputs,
    memoryCapacityBytes: world.memoryCapacityBytes,
    cgroupOptions: await world.cgroups.containerOptions(),
    hasSeccompDefault: world.hasSeccompDefault,
    imageUid: user.imageUid,
    imageUsername: user.imageUsername,
    targetId,
    cpus,
    hostIds,
  });
  // The container may have been resized since its last run.
  if (attempt > 0) await limitPod(world, host);
  const span = spanOf(world, host, "start container", container);
  let created: string;
  try {
    await world.fence?.beforeStart(pod.metadata?.uid ?? "");
    await makeLogDirectory(world, host, container);
    created = await world.runtime.createContainer(
      action.sandboxId,
      withMappedMounts(withDevices({ ...config, CDIDevices: claimed.map((name) => ({ name })) }, devices), hostIds),
      sandbox,
    );
  } catch (error) {
    span.end(error);
    return fail("CreateContainerError", messageOf(error));
  }
  note(world, host, "Normal", "Created", "Container created", container);
  try {
    await world.runtime.startContainer(created);
  } catch (error) {
    span.end(error);
    const message = messageOf(error);
    note(world, host, "Warning", "Failed", `Error: ${message}`, container);
    const failure = { reason: "RunContainerError", message, nowMs: world.clock.monoMs() };
    const replacedFinishedMs = action.replacesFinishedMs;
    return host.setMemory(startFailed(host.memory(), container.name, { ...failure, replacedFinishedMs }));
  }
  span.end();
  note(world, host, "Normal", "Started", "Container started", container);
  host.setMemory(containerStarted(host.memory(), container.name, action.replacesFinishedMs));
  const hook = container.lifecycle?.postStart;
  if (hook === undefined) return;
  host.setMemory(postStartBegan(host.memory(), { id: created, name: container.name }));
  world.scope.run("post start", () => postStart(world, host, { container, hook, id: created }));
}

async function makeLogDirectory(world: ExecutorWorld, host: ExecutorHost, container: Container): Promise<void> {
  const { logRoot } = world.sandboxes;
  if (logRoot === "" || (await world.features()).needsLogDirectory !== true) return;
  const { namespace = "", name = "", uid = "" } = host.pod.metadata ?? {};
  await world.disk.makeDirectory(`${podLogDirectory(logRoot, { namespace, name, uid })}/${container.name}`);
}

/** A string says what is missing. Throws AppError if the API or a file cannot be read. */
async function variablesAndMounts(
  world: ExecutorWorld,
  host: ExecutorHost,
  { container, attempt }: Start,
): Promise<Pick<ContainerConfigInput, "variables" | "mounts" | "devices"> | string> {
  const { pod } = host;
  const { hostIps, volumes } = world;
  const references = await fetchReferences(world, pod, container);
  const problem = await volumes.prepare(pod);
  if (problem !== undefined) return problem.message;
  const podIps = pod.spec?.hostNetwork === true ? hostIps : (host.runtimePod().sandboxes[0]?.ips ?? []);
  const environment = environmentOf({
    pod,
    container,
    references,
    file: await fetchEnvFiles(world, pod, container),
    services: serviceVariables(pod, isStatic(pod) ? [] : await world.services()),
    allocatable: world.allocatable(),
    hostIps,
    podIps,
  });
  if (!environment.ok) return environment.message;
  const { variables } = environment;
  const images = new Map(
    volumeImages(pod, container).flatMap((volume) => {
      const pulled = imageState(host.memory(), volume);
      return pulled?.kind === "ready" ? [[volume.name, pulled.imageRef] as const] : [];
    }),
  );
  const features = await world.features();
  const mounts = await volumes.mounts({ pod, container, attempt, variables, podIps, images, features });
  return mounts.ok ? { variables, mounts: mounts.mounts, devices: mounts.devices } : mounts.message;
}

type Hooked = { readonly container: Container; readonly hook: LifecycleHandler; readonly id: string };

/** The plan stops a container whose hook has failed; the restart policy decides whether it runs again. */
async function postStart(world: ExecutorWorld, host: ExecutorHost, { container, hook, id }: Hooked): Promise<void> {
  const target = { pod: host.pod, runtime: host.runtimePod(), container, containerId: id };
  const isNeeded = (): boolean => host.runtimePod().containers.find((run) => run.id === id)?.phase !== "exited";
  const succeeded = await runHook(world, target, {
    name: "PostStart",
    handler: hook,
    timeoutMs: hookTimeoutMs,
    isNeeded,
  });
  if (world.scope.stopped) return;
  const outcome = succeeded ? "succeeded" : "failed";
  host.setMemory(postStartEnded(host.memory(), { id, name: container.name }, outcome));
  host.wake();
}
