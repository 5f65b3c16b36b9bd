// Events that follow from a pod's status rather than from an action: back-offs, the stages of a resize, and a passed deadline.
import type { PodStatus } from "@keelson/api";
import { initContainers, isTerminalPhase, mainContainers, podLabel } from "@keelson/pods";
import type { ExecutorHost, ExecutorWorld } from "./executor-world.ts";
import { note } from "./pod-events.ts";

export class StatusEvents {
  readonly #world: Pick<ExecutorWorld, "events">;
  readonly #host: Pick<ExecutorHost, "pod" | "memory">;
  /** The back-off that was last reported, by container. */
  readonly #reported = new Map<string, string>();
  /** The status that was last computed, which the API server may not have yet. */
  #last: PodStatus | undefined;

  constructor(world: Pick<ExecutorWorld, "events">, host: Pick<ExecutorHost, "pod" | "memory">) {
    this.#world = world;
    this.#host = host;
  }

  /** Records one Event per back-off. */
  record(status: PodStatus, before: PodStatus | undefined): void {
    const [world, host] = [this.#world, this.#host];
    if (status.reason === "DeadlineExceeded" && before?.reason !== status.reason)
      note(world, host, "Normal", status.reason, status.message ?? "");
    this.#recordResize(status, this.#last ?? before);
    this.#last = status;
    for (const { name, state, restartCount } of [
      ...(status.initContainerStatuses ?? []),
      ...(status.containerStatuses ?? []),
    ]) {
      const reason = state?.waiting?.reason;
      if (reason !== "CrashLoopBackOff" && reason !== "ImagePullBackOff") continue;
      const pull = host.memory().images.get(name);
      const backOff = `${reason}/${restartCount}/${pull?.kind === "failed" ? pull.failures : 0}`;
      if (this.#reported.get(name) === backOff) continue;
      this.#reported.set(name, backOff);
      if (reason === "CrashLoopBackOff") {
        note(
          world,
          host,
          "Warning",
          "BackOff",
          `Back-off restarting failed container ${name} in pod ${podLabel(host.pod)}`,
          { name },
        );
        continue;
      }
      const image = [...initContainers(host.pod), ...mainContainers(host.pod)].find((one) => one.name === name)?.image;
      note(world, host, "Normal", "BackOff", `Back-off pulling image "${image}"`, { name });
      note(world, host, "Warning", "Failed", "Error: ImagePullBackOff", { name });
    }
  }

  #recordResize(status: PodStatus, before: PodStatus | undefined): void {
    const conditionOf = (of: PodStatus | undefined, type: string) => of?.conditions?.find((one) => one.type === type);
    const pending = conditionOf(status, "PodResizePending");
    if (pending !== undefined && pending.reason !== conditionOf(before, "PodResizePending")?.reason)
      note(
        this.#world,
        this.#host,
        "Warning",
        `Resize${pending.reason}`,
        `Pod resize ${pending.reason}: ${pending.message}`,
      );
    const isInProgress = conditionOf(status, "PodResizeInProgress") !== undefined;
    const wasInProgress = conditionOf(before, "PodResizeInProgress") !== undefined;
    if (isInProgress && !wasInProgress) note(this.#world, this.#host, "Normal", "ResizeStarted", "Pod resize started");
    if (wasInProgress && !isInProgress && !isTerminalPhase(status.phase))
      note(this.#world, this.#host, "Normal", "ResizeCompleted", "Pod resize completed");
  }
}
