// The pods of each node, so that what a kubelet asks costs its own pods and not those of the cluster.
import { AppError, compareBytes } from "@keelson/base";
import { child, textAt } from "@keelson/rest";
import type { CachedObject } from "./cached-object.ts";

/** Empty while it has none; undefined when its value cannot be read, or is no pod. */
export function nodeOf(pod: CachedObject): string | undefined {
  try {
    const { outline } = pod;
    return outline.kind === "Pod" && outline.apiVersion === "v1"
      ? textAt(child(outline, "spec"), "nodeName")
      : undefined;
  } catch (error) {
    if (error instanceof AppError) return undefined;
    throw error;
  }
}

export class PodsByNode {
  readonly #pods = new Map<string | undefined, Set<CachedObject>>();

  add(pod: CachedObject): void {
    const node = nodeOf(pod);
    const pods = this.#pods.get(node);
    if (pods === undefined) this.#pods.set(node, new Set([pod]));
    else pods.add(pod);
  }

  delete(pod: CachedObject): void {
    const node = nodeOf(pod);
    const pods = this.#pods.get(node);
    if (pods?.delete(pod) === true && pods.size === 0) this.#pods.delete(node);
  }

  /** In key order. Those whose node is not known are among them: the caller looks for itself. */
  on(node: string): CachedObject[] {
    const pods = [...(this.#pods.get(node) ?? []), ...(this.#pods.get(undefined) ?? [])];
    return pods.sort((a, b) => compareBytes(a.key, b.key));
  }
}
