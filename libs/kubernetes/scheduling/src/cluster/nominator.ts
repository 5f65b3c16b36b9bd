// Tracks pods that are nominated to a node while their preemption victims terminate, so that lower-priority pods do not
// take the freed resources.
import type { ObjectKey } from "@keelson/api";
import type { PodInfo } from "./pod-info.ts";

export class Nominator {
  readonly #nodes = new Map<ObjectKey, string>();
  readonly #waiting = new Map<string, Map<ObjectKey, PodInfo>>();
  readonly #onChange: (node: string) => void;
  #stating = 0;

  /** `onChange` is called when the set of pods nominated to a node changes. */
  constructor(onChange: (node: string) => void) {
    this.#onChange = onChange;
  }

  get size(): number {
    return this.#nodes.size;
  }

  /** Whether any nominated pod has affinity or anti-affinity terms. */
  get anyStated(): boolean {
    return this.#stating > 0;
  }

  promise(info: PodInfo, node: string): void {
    this.withdraw(info.key);
    if (info.stated.length > 0) this.#stating++;
    this.#nodes.set(info.key, node);
    const waiting = this.#waiting.get(node) ?? new Map<ObjectKey, PodInfo>();
    this.#waiting.set(node, waiting.set(info.key, info));
    this.#onChange(node);
  }

  /** Removes a pod's nomination and returns the node that it was for. */
  withdraw(key: ObjectKey): string | undefined {
    const node = this.#nodes.get(key);
    if (node === undefined) return undefined;
    this.#nodes.delete(key);
    const waiting = this.#waiting.get(node);
    if ((waiting?.get(key)?.stated.length ?? 0) > 0) this.#stating--;
    waiting?.delete(key);
    if (waiting?.size === 0) this.#waiting.delete(node);
    this.#onChange(node);
    return node;
  }

  /** The pod's nominated node. */
  nodeOf(key: ObjectKey): string | undefined {
    return this.#nodes.get(key);
  }

  /** The other pods nominated to `node` whose priority is at least that of the given pod. */
  before({ key, priority }: Pick<PodInfo, "key" | "priority">, node: string): readonly PodInfo[] {
    const waiting = this.#waiting.get(node);
    if (waiting === undefined) return noPods;
    return [...waiting.values()].filter((other) => other.key !== key && other.priority >= priority);
  }
}

const noPods: readonly PodInfo[] = [];
