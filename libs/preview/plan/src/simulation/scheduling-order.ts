// Controllers race each other, so the pods of several workloads reach a real scheduler in any order. On a nearly full cluster, that
// order decides whether they all fit. Only the scheduler sees the pods late, so their admission keeps the order of the files.
import { type Change, changed, controllerOf, type ObjectKey, type Pod, resources } from "@keelson/api";
import type { Prng } from "@keelson/base";
import { schedulingDelayMsMax } from "../limits.ts";
import type { Copy } from "./copy.ts";

type PodHandler = (change: Change<Pod>) => void;

export class SchedulingOrder {
  readonly #copy: Copy;
  /** By the UID of a controller, or of a pod that has none: until when its new pods are delayed. */
  readonly #delayedUntilMs = new Map<string | undefined, number>();
  readonly #undelivered = new Map<ObjectKey, Change<Pod>[]>();
  #prng: Prng | undefined;

  constructor(copy: Copy) {
    this.#copy = copy;
  }

  /** From now on, the first pods that each controller creates are delayed by a random time. */
  shuffle(): void {
    this.#prng = this.#copy.prng.fork("scheduling order");
  }

  /** Like `onChange` of the pod informer. The changes of one pod stay in order. */
  follow(handler: PodHandler): void {
    const { informers, scope } = this.#copy;
    informers.of<Pod>(resources.pods).onChange((change) => {
      const earlier = this.#undelivered.get(change.key);
      if (earlier !== undefined) return void earlier.push(change);
      const delayMs = this.#delayOf(change);
      if (delayMs === 0) return handler(change);
      const changes = [change];
      this.#undelivered.set(change.key, changes);
      scope.run("delay pod", async () => {
        await scope.sleep(delayMs);
        this.#undelivered.delete(change.key);
        for (const one of changes) handler(one);
      });
    });
  }

  #delayOf(change: Change<Pod>): number {
    const prng = this.#prng;
    const pod = changed(change);
    if (prng === undefined || change.kind !== "added" || (pod.spec?.nodeName ?? "") !== "") return 0;
    const nowMs = this.#copy.clock.monoMs();
    const owner = controllerOf(pod)?.uid ?? pod.metadata.uid;
    const untilMs = this.#delayedUntilMs.get(owner) ?? nowMs + prng.below(schedulingDelayMsMax.workload);
    this.#delayedUntilMs.set(owner, untilMs);
    return nowMs > untilMs ? 0 : untilMs - nowMs + prng.below(schedulingDelayMsMax.pod);
  }
}
