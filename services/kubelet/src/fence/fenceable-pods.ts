// Decides which of the pods that ask for a fence can have one, and tells the others why not.
import { asksForFence, fenceObstacle, type Pod } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { EventRecorder } from "@keelson/control";
import { isStatic, isTerminalPhase } from "@keelson/pods";
import { note } from "../pods/pod-events.ts";
import { type FenceApiWorld, readStorage } from "./fence-api.ts";
import { declareRetryMs, examineEveryMs } from "./limits.ts";

export type FenceablePodsWorld = FenceApiWorld & {
  readonly events: EventRecorder;
  readonly pods: () => readonly Pod[];
  /** Why no pod of this node can have a fence, if none can. */
  readonly nodeObstacle: () => string | undefined;
};

type Examined = {
  /** Undefined until the pod's volumes could be read. */
  readonly isFenceable: boolean | undefined;
  readonly againAtMs: number;
};

export class FenceablePods {
  readonly #world: FenceablePodsWorld;
  readonly #examined = new Map<string, Examined>();
  #nodeObstacle: string | undefined;

  constructor(world: FenceablePodsWorld) {
    this.#world = world;
  }

  get asking(): readonly Pod[] {
    return this.#world
      .pods()
      .filter((pod) => asksForFence(pod) && !isStatic(pod) && !isTerminalPhase(pod.status?.phase));
  }

  /** Sorted. A pod that has not been examined yet is among them if it is in `declared`, as after a restart. */
  uids(declared: readonly string[]): readonly string[] {
    const uids = this.asking.map(({ metadata }) => metadata.uid ?? "");
    return uids.filter((uid) => this.#examined.get(uid)?.isFenceable ?? declared.includes(uid)).sort();
  }

  /** Examines the pods that are due. */
  async examine(): Promise<void> {
    const { clock } = this.#world;
    const asking = new Map(this.asking.map((pod) => [pod.metadata.uid ?? "", pod]));
    for (const uid of this.#examined.keys()) if (!asking.has(uid)) this.#examined.delete(uid);
    const obstacleBefore = this.#nodeObstacle;
    this.#nodeObstacle = this.#world.nodeObstacle();
    const isDue = (uid: string): boolean =>
      this.#nodeObstacle !== obstacleBefore || (this.#examined.get(uid)?.againAtMs ?? 0) <= clock.monoMs();
    const due = [...asking].filter(([uid]) => isDue(uid));
    await Promise.all(due.map(async ([uid, pod]) => this.#examined.set(uid, await this.#examine(pod, uid))));
  }

  async #examine(pod: Pod, uid: string): Promise<Examined> {
    const { clock } = this.#world;
    const before = this.#examined.get(uid)?.isFenceable;
    try {
      const obstacle = this.#nodeObstacle ?? fenceObstacle(pod, await readStorage(this.#world, pod));
      if (obstacle !== undefined && before !== false)
        note(this.#world, { pod }, "Warning", "NotFenced", `The pod does not fail over, because ${obstacle}`);
      return { isFenceable: obstacle === undefined, againAtMs: clock.monoMs() + examineEveryMs };
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return {
        isFenceable: before,
        againAtMs: clock.monoMs() + (before === undefined ? declareRetryMs : examineEveryMs),
      };
    }
  }
}
