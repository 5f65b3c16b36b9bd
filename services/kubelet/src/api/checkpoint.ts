// `POST /checkpoint/NAMESPACE/POD/CONTAINER`: has the runtime write an archive of a running container. The archive holds the container's
// memory, so only root may open its directory.
import { formatTime, type Pod } from "@keelson/api";
import { ephemeralContainers, initContainers, mainContainers, runningContainer, type RuntimePod } from "@keelson/pods";
import type { Clock, FileTree, HttpResponse } from "@keelson/ports";
import { describeFailure } from "../cri/rpc-errors.ts";
import type { RuntimeClient } from "../cri/runtime-client.ts";
import { checkpointSecondsMax } from "../limits.ts";
import { makeDirectories } from "../volumes/directories.ts";
import { fail, json } from "./responses.ts";

export type CheckpointWorld = {
  readonly clock: Pick<Clock, "wallMs">;
  readonly files: FileTree;
  readonly rootDir: string;
  readonly runtime: Pick<RuntimeClient, "checkpointContainer">;
  readonly runtimePod: (uid: string) => RuntimePod;
};

type Checkpoint = {
  readonly pod: Pod | undefined;
  readonly container: string;
  /** The query parameter, in seconds. */
  readonly timeout: string | undefined;
  readonly response: HttpResponse;
};

export async function serveCheckpoint(
  world: CheckpointWorld,
  { pod, container, timeout = "0", response }: Checkpoint,
): Promise<void> {
  if (pod === undefined) return fail(response, 404, "NotFound", "pod does not exist");
  if (
    ![...initContainers(pod), ...mainContainers(pod), ...ephemeralContainers(pod)].some(
      ({ name }) => name === container,
    )
  )
    return fail(response, 404, "NotFound", `container ${container} does not exist`);
  if (!/^\d+$/.test(timeout) || Number(timeout) > checkpointSecondsMax)
    return fail(response, 400, "BadRequest", `timeout must be a number of seconds, at most ${checkpointSecondsMax}`);
  const { name, namespace, uid = "" } = pod.metadata;
  const failed = (why: string): void =>
    fail(response, 500, "InternalError", `checkpointing of ${namespace}/${name}/${container} failed (${why})`);
  const running = runningContainer(world.runtimePod(uid), container);
  if (running === undefined) return failed("the container is not running");
  const directory = `${world.rootDir}/checkpoints`;
  const location = `${directory}/checkpoint-${name}_${namespace}-${container}-${formatTime(world.clock.wallMs())}.tar`;
  try {
    await makeDirectories(world.files, directory, 0o700);
    await world.runtime.checkpointContainer(running.id, { location, timeoutSeconds: Number(timeout) });
  } catch (error) {
    return failed(describeFailure(error));
  }
  json(response, 200, { items: [location] });
}
